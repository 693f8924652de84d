#include "tui/program/bench_plot.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

enum { LEFT = 80, RIGHT = 520, TOP = 50, BOTTOM = 290, LINES_MAX = 4, POINTS_MAX = 32 };
enum { LEGEND = RIGHT + 36, LETTER = 7, LEAST_WIDTH = 760 };

struct line {
    const char *name;
    size_t name_length, count;
    struct point {
        double x, y; /* powers of ten */
    } points[POINTS_MAX];
};

struct plot {
    struct line lines[1 + LINES_MAX]; /* the ceiling comes first */
    size_t count;
    struct point least, most;
};

/* ---- Choosing lines ------------------------------------------------------------------------- */

static int by_x(const void *left, const void *right)
{
    const struct point *a = left, *b = right;
    return (a->x > b->x) - (a->x < b->x);
}

/* The name of a case ends with its number of children. */
static size_t stem_length(const char *name)
{
    return strrchr(name, ' ') ? (size_t)(strrchr(name, ' ') - name) : 0;
}

static bool is_of(const struct line *line, const char *name)
{
    return stem_length(name) == line->name_length &&
           memcmp(name, line->name, line->name_length) == 0;
}

/* The line of the first figure's case. */
static struct line line_of(const struct ph_saved_figure *figures, size_t count, bool ceiling)
{
    struct line line = {.name = figures->name, .name_length = stem_length(figures->name)};
    for (size_t i = 0; i < count && line.count < POINTS_MAX; i++) {
        uint64_t children;
        double rate = ceiling ? figures[i].ceiling : figures[i].value;
        if (is_of(&line, figures[i].name) && strcmp(figures[i].suite, figures->suite) == 0 &&
            strcmp(figures[i].unit, "children/s") == 0 && rate >= 1 &&
            ph_parse_uint(figures[i].name + line.name_length + 1, UINT32_MAX, &children) &&
            children)
            line.points[line.count++] = (struct point){log10((double)children), log10(rate)};
    }
    qsort(line.points, line.count, sizeof *line.points, by_x);
    return line;
}

static void add_line(struct plot *plot, const struct line *line)
{
    plot->lines[plot->count++] = *line;
    for (const struct point *at = line->points; at < line->points + line->count; at++) {
        plot->least =
            (struct point){fmin(plot->least.x, floor(at->x)), fmin(plot->least.y, floor(at->y))};
        plot->most =
            (struct point){fmax(plot->most.x, ceil(at->x)), fmax(plot->most.y, floor(at->y) + 1)};
    }
}

static void choose_lines(struct plot *plot, const struct ph_saved_figure *figures, size_t count)
{
    for (size_t i = 0; i < count && plot->count <= LINES_MAX; i++) {
        struct line line = line_of(figures + i, count - i, false);
        bool wanted = line.count > 1 && line.points[0].x < line.points[line.count - 1].x;
        for (size_t k = 1; k < plot->count; k++)
            wanted &= !is_of(&plot->lines[k], line.name);
        if (wanted && plot->count == 0) {
            struct line ceiling = line_of(figures + i, count - i, true);
            ceiling.name = "ceiling: bare records";
            ceiling.name_length = strlen(ceiling.name);
            add_line(plot, &ceiling);
        }
        if (wanted)
            add_line(plot, &line);
    }
}

/* ---- Drawing -------------------------------------------------------------------------------- */

static double x_of(const struct plot *plot, double x)
{
    return LEFT + (x - plot->least.x) / (plot->most.x - plot->least.x) * (RIGHT - LEFT);
}

static double y_of(const struct plot *plot, double y)
{
    return BOTTOM - (y - plot->least.y) / (plot->most.y - plot->least.y) * (BOTTOM - TOP);
}

/* Ends a <text> element with words from a file. */
static void end_text(struct ph_text *out, const char *text, size_t length)
{
    struct ph_text visible = PH_TEXT_INIT;
    ph_text_printable(&visible, text, length);
    for (const char *at = ph_text_str(&visible); *at; at++)
        ph_text_printf(out, strchr("<>&", *at) ? "&#%d;" : "%c", *at);
    ph_text_put(out, "</text>\n");
    ph_text_fini(&visible);
}

static void put_number(struct ph_text *out, struct point at, const char *anchor, double power)
{
    static const char *const units[] = {"", " k", " M"};
    int unit = power >= 6 ? 2 : power >= 3;
    ph_text_printf(out, "<text x='%.0f' y='%.0f' text-anchor='%s'>%.3g%s</text>\n", at.x, at.y,
                   anchor, pow(10, power - 3 * unit), units[unit]);
}

static void draw_axes(const struct plot *plot, struct ph_text *out)
{
    for (int x = (int)plot->least.x; x <= (int)plot->most.x; x++) {
        ph_text_printf(out, "<path d='M%.0f %dV%d' stroke='#ddd'/>\n", x_of(plot, x), TOP, BOTTOM);
        put_number(out, (struct point){x_of(plot, x), BOTTOM + 18}, "middle", x);
    }
    for (int y = (int)plot->least.y; y <= (int)plot->most.y; y++) {
        ph_text_printf(out, "<path d='M%d %.0fH%d' stroke='#ddd'/>\n", LEFT, y_of(plot, y), RIGHT);
        put_number(out, (struct point){LEFT - 28, y_of(plot, y) + 4}, "end", y);
    }
    ph_text_printf(out, "<text x='%d' y='%d' text-anchor='middle'>children</text>\n",
                   (LEFT + RIGHT) / 2, BOTTOM + 38);
}

/* Figures stand above and below their lines in turn, because neighbours are close. */
static void draw_line(const struct plot *plot, size_t number, struct ph_text *out)
{
    static const char *const colours[1 + LINES_MAX] = {"#777", "#0072b2", "#d55e00", "#009e73",
                                                       "#cc79a7"};
    const struct line *line = &plot->lines[number];
    double beside = number && number % 2 == 0 ? 18 : -8;
    ph_text_printf(out,
                   "<g fill='%s'>\n<polyline fill='none' stroke-width='2' stroke='%s' points='",
                   colours[number], colours[number]);
    for (const struct point *at = line->points; at < line->points + line->count; at++)
        ph_text_printf(out, "%.0f,%.0f ", x_of(plot, at->x), y_of(plot, at->y));
    ph_text_put(out, "'/>\n");
    for (const struct point *at = line->points; at < line->points + line->count; at++)
        put_number(out, (struct point){x_of(plot, at->x), y_of(plot, at->y) + beside}, "middle",
                   at->y);
    ph_text_printf(out, "<text x='%d' y='%zu'>", LEGEND, TOP + 10 + 20 * number);
    end_text(out, line->name, line->name_length);
    ph_text_put(out, "</g>\n");
}

/* The picture grows with its legend. */
static size_t width_of(const struct plot *plot)
{
    size_t width = LEAST_WIDTH;
    for (size_t i = 0; i < plot->count; i++)
        if (width < LEGEND + LETTER * plot->lines[i].name_length)
            width = LEGEND + LETTER * plot->lines[i].name_length;
    return width;
}

size_t ph_bench_plot(const struct ph_saved_figure *figures, size_t count, struct ph_text *out)
{
    struct plot plot = {.least = {INFINITY, INFINITY}};
    choose_lines(&plot, figures, count);
    if (plot.count == 0)
        return 0;
    size_t drawn = 0, width = width_of(&plot);
    ph_text_printf(out,
                   "<svg xmlns='http://www.w3.org/2000/svg' width='%zu' height='340' "
                   "font-family='sans-serif' font-size='13'>\n"
                   "<rect width='%zu' height='340' fill='#fff'/>\n"
                   "<text x='16' y='24'>Children a second on ",
                   width, width);
    end_text(out, figures->machine, strlen(figures->machine));
    draw_axes(&plot, out);
    for (size_t i = 0; i < plot.count; i++) {
        draw_line(&plot, i, out);
        drawn += i ? plot.lines[i].count : 0;
    }
    ph_text_put(out, "</svg>\n");
    return drawn;
}
