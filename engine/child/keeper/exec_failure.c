#include "engine/child/keeper/exec_failure.h"

#include <stdarg.h>
#include <stdio.h>

int ph_exec_failure(struct ph_exit *failure, int code, const char *format, ...)
{
    va_list args;
    *failure = (struct ph_exit){.how = PH_EXIT_EXEC, .value = code};
    va_start(args, format);
    vsnprintf(failure->text, sizeof failure->text, format, args);
    va_end(args);
    return code > 0 ? -code : code;
}
