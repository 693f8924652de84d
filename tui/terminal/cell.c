/* Draws text, lines, bars and graphs into a grid of cells (cell.h). */
#include "tui/terminal/cell.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <wchar.h>
#include <wctype.h>

#include "engine/base/alloc.h"
#include "engine/base/base.h"

enum { MARK_CUT = 0x2026 /* … */, ESCAPE_MAX = 16 };

static int bounded(int size)
{
    return size < 0 ? 0 : size > PH_GRID_MAX ? PH_GRID_MAX : size;
}

void ph_grid_init(struct ph_grid *grid, int rows, int cols, bool ascii)
{
    *grid = (struct ph_grid){
        .rows = bounded(rows), .cols = bounded(cols), .stride = bounded(cols), .ascii = ascii};
    grid->cells = ph_alloc(((size_t)grid->rows * (size_t)grid->cols + 1) * sizeof *grid->cells);
    ph_grid_fill(grid, 0, 0, grid->rows, grid->cols, 0);
}

void ph_grid_fini(struct ph_grid *grid)
{
    ph_free(grid->cells);
    *grid = (struct ph_grid){0};
}

struct ph_grid ph_grid_part(const struct ph_grid *grid, int row, int col, int rows, int cols)
{
    struct ph_grid part = *grid;
    rows = row < 0 ? bounded(rows) + row : rows;
    cols = col < 0 ? bounded(cols) + col : cols;
    row = row < 0 ? 0 : row > grid->rows ? grid->rows : row;
    col = col < 0 ? 0 : col > grid->cols ? grid->cols : col;
    part.rows = bounded(rows) < grid->rows - row ? bounded(rows) : grid->rows - row;
    part.cols = bounded(cols) < grid->cols - col ? bounded(cols) : grid->cols - col;
    part.cells = grid->cells + (ptrdiff_t)row * grid->stride + col;
    return part;
}

struct ph_grid ph_grid_cut(struct ph_grid *grid, int rows)
{
    struct ph_grid top = ph_grid_part(grid, 0, 0, rows, grid->cols);
    *grid = ph_grid_part(grid, top.rows, 0, grid->rows, grid->cols);
    return top;
}

static struct ph_cell *cell_at(const struct ph_grid *grid, int row, int col)
{
    if (row < 0 || col < 0 || row >= grid->rows || col >= grid->cols)
        return NULL;
    return grid->cells + (ptrdiff_t)row * grid->stride + col;
}

/* Clears the other half of a wide character when one half is overwritten. */
static void break_wide(struct ph_grid *grid, int row, int col)
{
    struct ph_cell *cell = cell_at(grid, row, col);
    struct ph_cell *left = cell_at(grid, row, col - 1);
    struct ph_cell *right = cell_at(grid, row, col + 1);
    if (cell && cell->rune == 0 && left)
        *left = (struct ph_cell){.rune = ' ', .style = left->style};
    if (cell && right && right->rune == 0)
        right->rune = ' ';
}

static void set_cell(struct ph_grid *grid, int row, int col, uint16_t style, uint32_t rune)
{
    struct ph_cell *cell = cell_at(grid, row, col);
    if (!cell)
        return;
    break_wide(grid, row, col);
    *cell = (struct ph_cell){.rune = rune, .style = style};
}

/* Does the character change the text around it, or show nothing? */
static bool is_sly(uint32_t rune)
{
    return (rune >= 0x202a && rune <= 0x202e) || (rune >= 0x2066 && rune <= 0x2069) ||
           (rune >= 0x200b && rune <= 0x200f) || rune == 0x061c || rune == 0xfeff ||
           rune == 0x2028 || rune == 0x2029 || rune == 0x00ad;
}

/* How one character of a text is drawn: as itself, or as an ASCII escape. */
struct piece {
    uint32_t rune; /* 0: draw `escape` instead */
    int width;
    uint16_t marks[PH_CELL_MARKS];
    char escape[ESCAPE_MAX];
};

/* Does it draw something onto the character before it? What is invisible could make two ids look
 * alike. */
static bool is_mark(uint32_t rune)
{
    bool selector = (rune >= 0xfe00 && rune <= 0xfe0f) || (rune >= 0x180b && rune <= 0x180f);
    return rune >= 0x300 && rune <= UINT16_MAX && rune != 0x034f && !selector &&
           wcwidth((wchar_t)rune) == 0 && iswctype(rune, wctype("combining"));
}

/* Adds the marks at the front of the text to a piece. Returns their bytes. The request for a
 * symbol's emoji is dropped, since terminals disagree about the width of that. */
static size_t take_marks(const char *text, size_t length, struct piece *piece)
{
    enum { AS_EMOJI = 0xfe0f, FIRST_SYMBOL = 0x2000 };
    size_t at = 0;
    for (int count = 0; count < PH_CELL_MARKS && at < length && text[at] & 0x80; count++) {
        uint32_t rune = 0;
        size_t bytes = ph_utf8_next(text + at, length - at, &rune);
        if (bytes && rune == AS_EMOJI && !count && piece->rune >= FIRST_SYMBOL)
            return bytes;
        if (!bytes || !is_mark(rune))
            break;
        piece->marks[count] = (uint16_t)rune;
        at += bytes;
    }
    return at;
}

static size_t next_piece(const struct ph_grid *grid, const char *text, size_t length,
                         struct piece *piece)
{
    uint32_t rune = 0;
    size_t bytes = ph_utf8_next(text, length, &rune);
    piece->rune = 0;
    if (!bytes || rune < 0x20 || (rune >= 0x7f && rune < 0xa0)) {
        piece->width = snprintf(piece->escape, sizeof piece->escape, "\\x%02X",
                                bytes ? (unsigned)rune : (unsigned char)*text);
        return bytes ? bytes : 1;
    }
    if (is_sly(rune)) {
        piece->width = snprintf(piece->escape, sizeof piece->escape, "\\u{%04X}", (unsigned)rune);
        return bytes;
    }
    int width = rune < 0x80 ? 1 : grid->ascii ? -1 : wcwidth((wchar_t)rune);
    piece->rune = width > 0 ? rune : '?';
    piece->width = width > 0 ? width : 1;
    memset(piece->marks, 0, sizeof piece->marks);
    bool bears = width > 0 && rune != ' ' && !grid->ascii;
    return bytes + (bears ? take_marks(text + bytes, length - bytes, piece) : 0);
}

static void set_piece(struct ph_grid *grid, int row, int col, uint16_t style,
                      const struct piece *piece)
{
    if (!piece->rune) {
        for (int i = 0; i < piece->width; i++)
            set_cell(grid, row, col + i, style, (unsigned char)piece->escape[i]);
        return;
    }
    if (piece->width == 2 && !cell_at(grid, row, col + 1)) {
        set_cell(grid, row, col, style, ' ');
        return;
    }
    set_cell(grid, row, col, style, piece->rune);
    if (piece->width == 2)
        set_cell(grid, row, col + 1, style, ' ');
    if (cell_at(grid, row, col))
        memcpy(cell_at(grid, row, col)->marks, piece->marks, sizeof piece->marks);
    if (piece->width == 2 && cell_at(grid, row, col))
        cell_at(grid, row, col + 1)->rune = 0;
}

int ph_grid_width(const struct ph_grid *grid, const char *text)
{
    struct piece piece;
    size_t length = strlen(text);
    int width = 0;
    for (size_t at = 0; at < length && width <= PH_GRID_MAX;) {
        at += next_piece(grid, text + at, length - at, &piece);
        width += piece.width;
    }
    return width;
}

int ph_grid_put(struct ph_grid *grid, int row, int col, int width, uint16_t style, const char *text)
{
    if (width <= 0)
        return 0;
    bool cut = ph_grid_width(grid, text) > width;
    int room = cut ? width - 1 : width;
    size_t length = strlen(text);
    int used = 0;
    for (size_t at = 0; at < length;) {
        struct piece piece;
        at += next_piece(grid, text + at, length - at, &piece);
        if (used + piece.width > room)
            break;
        set_piece(grid, row, col + used, style, &piece);
        used += piece.width;
    }
    if (!cut)
        return used;
    while (used < room)
        set_cell(grid, row, col + used++, style, ' ');
    ph_grid_rune(grid, row, col + used, style, MARK_CUT, '~');
    return width;
}

size_t ph_grid_fit(const struct ph_grid *grid, const char *text, int width)
{
    size_t at = 0;
    while (text[at]) {
        struct piece piece;
        size_t bytes =
            next_piece(grid, text + at, strnlen(text + at, 4 + 4 * PH_CELL_MARKS), &piece);
        if ((width -= piece.width) < 0)
            break;
        at += bytes;
    }
    return at;
}

/* The bytes of one wrapped row. It ends behind a blank, unless that would leave it half empty. */
static size_t row_length(const struct ph_grid *grid, const char *text, int width)
{
    size_t length = ph_grid_fit(grid, text, width);
    const char *blank = text[length] ? memrchr(text, ' ', length) : NULL;
    return blank && blank > text + length / 2 ? (size_t)(blank + 1 - text) : length;
}

int ph_grid_wrap(struct ph_grid *grid, int row, int col, uint16_t style, const char *text)
{
    int first = row, width = grid->cols - col;
    for (size_t length; row + 1 < grid->rows && text[length = row_length(grid, text, width)];
         text += length) {
        char *part = ph_copy_text(text, length);
        ph_grid_put(grid, row++, col, width, style, part);
        ph_free(part);
    }
    ph_grid_put(grid, row, col, width, style, text);
    return row + 1 - first;
}

int ph_grid_wrapped_rows(const struct ph_grid *grid, int col, const char *text)
{
    int rows = 1;
    while (rows < grid->rows && *(text += row_length(grid, text, grid->cols - col)))
        rows++;
    return rows;
}

int ph_grid_printf(struct ph_grid *grid, int row, int col, int width, uint16_t style,
                   const char *format, ...)
{
    char text[2048];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    return ph_grid_put(grid, row, col, width, style, text);
}

void ph_grid_put_right(struct ph_grid *grid, int row, int col, int width, uint16_t style,
                       const char *text)
{
    int blank = width - ph_grid_width(grid, text);
    if (blank < 0)
        blank = 0;
    ph_grid_put(grid, row, col + blank, width - blank, style, text);
}

void ph_grid_rune(struct ph_grid *grid, int row, int col, uint16_t style, uint32_t rune, char ascii)
{
    set_cell(grid, row, col, style, grid->ascii ? (unsigned char)ascii : rune);
}

void ph_grid_fill(struct ph_grid *grid, int row, int col, int rows, int cols, uint16_t style)
{
    struct ph_grid part = ph_grid_part(grid, row, col, rows, cols);
    for (int y = 0; y < part.rows; y++) {
        for (int x = 0; x < part.cols; x++)
            part.cells[(ptrdiff_t)y * part.stride + x] =
                (struct ph_cell){.rune = ' ', .style = style};
    }
}

void ph_grid_mark(struct ph_grid *grid, int row, int col, int cols, uint16_t flags)
{
    struct ph_grid part = ph_grid_part(grid, row, col, 1, cols);
    for (int x = 0; x < part.cols && part.rows; x++)
        part.cells[x].style |= flags;
}

void ph_grid_rule(struct ph_grid *grid, int row, uint16_t style, const char *heading)
{
    for (int x = 0; x < grid->cols; x++)
        ph_grid_rune(grid, row, x, style, 0x2500, '-');
    if (heading && *heading) {
        int used = ph_grid_put(grid, row, 3, grid->cols - 6, style, heading);
        ph_grid_rune(grid, row, 2, style, ' ', ' ');
        ph_grid_rune(grid, row, 3 + used, style, ' ', ' ');
    }
}

static void draw_edges(struct ph_grid *grid, uint16_t style)
{
    int bottom = grid->rows - 1, right = grid->cols - 1;
    for (int x = 0; x <= right; x++) {
        ph_grid_rune(grid, 0, x, style, 0x2500, '-');
        ph_grid_rune(grid, bottom, x, style, 0x2500, '-');
    }
    for (int y = 0; y <= bottom; y++) {
        ph_grid_rune(grid, y, 0, style, 0x2502, '|');
        ph_grid_rune(grid, y, right, style, 0x2502, '|');
    }
    ph_grid_rune(grid, 0, 0, style, 0x250c, '+');
    ph_grid_rune(grid, 0, right, style, 0x2510, '+');
    ph_grid_rune(grid, bottom, 0, style, 0x2514, '+');
    ph_grid_rune(grid, bottom, right, style, 0x2518, '+');
}

void ph_grid_box(struct ph_grid *grid, uint16_t style, const char *heading)
{
    if (grid->rows < 2 || grid->cols < 2)
        return;
    ph_grid_fill(grid, 0, 0, grid->rows, grid->cols, style);
    draw_edges(grid, style);
    if (heading && *heading)
        ph_grid_printf(grid, 0, 2, grid->cols - 4, style, " %s ", heading);
}

/* Scales part / whole to `steps` without overflow. Anything above 0 is at least one step. */
static int scaled(struct ph_share share, int steps)
{
    if (!share.whole || !share.part || steps <= 0)
        return 0;
    if (share.part >= share.whole)
        return steps;
    int filled = (int)((double)share.part / (double)share.whole * steps + 0.5);
    return filled ? filled : 1;
}

void ph_grid_bar(struct ph_grid *grid, int row, int col, int width, uint16_t style,
                 struct ph_share share)
{
    if (width < 3)
        return;
    int filled = scaled(share, width - 2);
    ph_grid_rune(grid, row, col, style, '[', '[');
    for (int x = 0; x < width - 2; x++)
        ph_grid_rune(grid, row, col + 1 + x, style, x < filled ? 0x2588 : 0xb7,
                     x < filled ? '#' : '.');
    ph_grid_rune(grid, row, col + width - 1, style, ']', ']');
}

void ph_grid_column(struct ph_grid *grid, int col, uint16_t style, struct ph_share share)
{
    static const char dots[] = " .:";
    int levels = grid->ascii ? 2 : 8;
    int filled = scaled(share, grid->rows * levels);
    for (int y = grid->rows - 1; y >= 0 && filled > 0; y--, filled -= levels) {
        int level = filled < levels ? filled : levels;
        ph_grid_rune(grid, y, col, style, (uint32_t)(0x2580 + level), dots[level > 2 ? 2 : level]);
    }
}

static void dump_rune(uint32_t rune, struct ph_text *out)
{
    char bytes[4];
    size_t count = ph_utf8_put(bytes, rune);
    ph_text_append(out, bytes, count);
}

void ph_grid_dump(const struct ph_grid *grid, struct ph_text *out)
{
    for (int y = 0; y < grid->rows; y++) {
        int end = grid->cols;
        while (end > 0 && cell_at(grid, y, end - 1)->rune == ' ')
            end--;
        for (int x = 0; x < end; x++) {
            const struct ph_cell *cell = cell_at(grid, y, x);
            if (cell->rune)
                dump_rune(cell->rune, out);
            for (int i = 0; i < PH_CELL_MARKS && cell->marks[i]; i++)
                dump_rune(cell->marks[i], out);
        }
        ph_text_put(out, "\n");
    }
}
