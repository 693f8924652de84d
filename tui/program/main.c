#include <fcntl.h>
#include <locale.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "bench/bench.h"
#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/text.h"
#include "engine/prochub.h"
#include "ipc/command/run.h"
#include "tui/program/bench_report.h"
#include "tui/program/completion.h"
#include "tui/program/demo.h"
#include "tui/program/keygen.h"
#include "tui/program/options.h"
#include "tui/program/output.h"
#include "tui/program/program.h"
#include "tui/program/signals.h"
#include "tui/program/usage.h"

static int write_text(const char *text)
{
    struct ph_output_sink output;
    ph_output_init(&output);
    return output.sink.data(&output.sink, text, strlen(text)) < 0 ? PH_CLASS_FAILED : 0;
}

static int write_made(void (*make)(struct ph_text *))
{
    struct ph_text text = PH_TEXT_INIT;
    make(&text);
    int code = write_text(ph_text_str(&text));
    ph_text_fini(&text);
    return code;
}

/* `help` of the command language needs no node. */
static int help(const struct ph_options *options)
{
    struct ph_output_sink output;
    struct ph_text statement = PH_TEXT_INIT;
    struct ph_run run;
    ph_output_init(&output);
    ph_text_printf(&statement, "help %s", options->topic ? options->topic : "");
    ph_run_init(&run, NULL, &output.sink, PH_FORM_TABLE, false);
    int code = ph_run_text(&run, "help", statement.data, statement.length);
    ph_run_fini(&run);
    ph_text_fini(&statement);
    return code;
}

/* The error quotes what was typed: on a terminal that may hold anything. */
static int complain(const struct ph_error *error, int rc)
{
    struct ph_text text = PH_TEXT_INIT;
    ph_text_printable(&text, error->text, strlen(error->text));
    fprintf(stderr, "prochub: %s: %s\n", ph_class_name(ph_error_class(rc)), ph_text_str(&text));
    ph_text_fini(&text);
    return (int)ph_error_class(rc);
}

static int run(struct ph_options *options)
{
    switch (options->mode) {
    case PH_MODE_VERSION:
        return write_text("prochub " PH_VERSION "\n");
    case PH_MODE_HELP:
        return options->language ? help(options) : write_made(ph_usage_help);
    case PH_MODE_EMBEDDED:
    case PH_MODE_NODE:
    case PH_MODE_ATTACH:
        (void)ph_alloc_start_purging(); /* without the thread, memory only goes back later */
        return ph_program_main(options);
    }
    return PH_CLASS_USAGE;
}

/* If a standard descriptor is closed, the next file that is opened gets its number, and what the
 * program prints would be written into that file. */
static void open_standard_descriptors(void)
{
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
        if (fcntl(fd, F_GETFD) < 0 && open("/dev/null", O_RDWR) != fd)
            _exit(PH_CLASS_FAILED); /* there is nowhere to say why */
    }
}

/* Is it `prochub help MODE`, for a mode that the command language does not know? */
static bool asks_for_mode(int argc, char **argv)
{
    return argc == 3 && strcmp(argv[1], "help") == 0 &&
           (strcmp(argv[2], "attach") == 0 || strcmp(argv[2], "keygen") == 0 ||
            strcmp(argv[2], "bench") == 0);
}

int main(int argc, char **argv)
{
    struct ph_options options;
    struct ph_error error = {0};
    char help_option[] = "--help";
    open_standard_descriptors();
    setlocale(LC_CTYPE, "");
    if (asks_for_mode(argc, argv)) {
        argv[1] = argv[2];
        argv[2] = help_option;
    }
    if (argc == 2 && strcmp(argv[1], "--tables") == 0)
        return write_made(ph_usage_tables);
    if (argc > 2 && strcmp(argv[1], "--complete") == 0)
        return ph_completion_main(argc - 2, argv + 2);
    if (argc > 2 && strcmp(argv[1], "bench") == 0 && ph_bench_is_report(argv[2])) {
        int rc = ph_bench_report_main(argc - 2, argv + 2, &error);
        return rc < 0 ? complain(&error, rc) : 0;
    }
    if (argc > 1 && strcmp(argv[1], "bench") == 0)
        return ph_bench_main(argc - 1, argv + 1);
    if (argc > 1 && strcmp(argv[1], "keygen") == 0) {
        int rc = ph_keygen_main(argc - 1, argv + 1, &error);
        return rc < 0 ? complain(&error, rc) : 0;
    }
    ph_signals_block();
    int rc = ph_options_read(&options, argc, argv, &error);
    if (rc == 0 && options.demo)
        rc = ph_demo_prepare(&options, &error);
    int code;
    if (rc < 0) {
        code = complain(&error, rc);
    } else {
        code = run(&options);
    }
    ph_options_fini(&options);
    return code;
}
