/* A key is the code point of a character, or one of these. */
#ifndef PH_TUI_TERMINAL_KEY_H
#define PH_TUI_TERMINAL_KEY_H

enum ph_key {
    PH_KEY_NONE = -1,
    PH_KEY_BASE = 0x200000,
    PH_KEY_UP,
    PH_KEY_DOWN,
    PH_KEY_LEFT,
    PH_KEY_RIGHT,
    PH_KEY_PAGE_UP,
    PH_KEY_PAGE_DOWN,
    PH_KEY_HOME,
    PH_KEY_END,
    PH_KEY_DELETE,
    PH_KEY_BACKSPACE,
    PH_KEY_F1,
    PH_KEY_F10 = PH_KEY_F1 + 9,
    PH_KEY_PASTE_BEGIN,
    PH_KEY_PASTE_END,
    PH_KEY_CLICK = 0x400000, /* and above: see PH_CLICK */
    PH_KEY_ENTER = '\r',
    PH_KEY_ESCAPE = 27,
    PH_KEY_TAB = '\t',
};

/* A click of the mouse. Row and column count from 0, and are less than PH_CLICK_MAX. */
enum { PH_CLICK_MAX = 1024 };
#define PH_CLICK(row, col) (PH_KEY_CLICK + (row)*PH_CLICK_MAX + (col))

#define PH_CTRL(letter) ((letter)&0x1f)

#endif
