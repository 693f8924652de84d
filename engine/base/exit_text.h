/* The text of the event `child_exited` tells readers, who have no spec, whether the end is normal.
 * Any thread. */
#ifndef PH_ENGINE_BASE_EXIT_TEXT_H
#define PH_ENGINE_BASE_EXIT_TEXT_H

#include <stdbool.h>
#include <string.h>

/* Its last words, where `exit_ok=` decides. */
#define PH_EXIT_ALLOWED " (allowed by exit_ok=)"
#define PH_EXIT_NOT_ALLOWED " (not allowed by exit_ok=)"

static inline bool ph_exit_text_is_normal(const char *text)
{
    static const char zero[] = "exited with code 0";
    bool is_zero = strncmp(text, zero, sizeof zero - 1) == 0;
    const char *note = is_zero ? PH_EXIT_NOT_ALLOWED : PH_EXIT_ALLOWED;
    size_t length = strlen(text), note_length = strlen(note);
    return is_zero != (length > note_length && strcmp(text + length - note_length, note) == 0);
}

#endif
