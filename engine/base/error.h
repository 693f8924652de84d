/*
 * Error codes, and their error classes and texts.
 *
 * Every function that can fail returns an int: 0, or a negative code. A failed system call is
 * reported as -errno. prochub's own codes start below the largest errno of Linux (4095), so the two
 * ranges do not overlap. One list, PH_ERROR_MAP in prochub.h, yields the names, the texts and the
 * error classes of the command language.
 *
 * Where an operator needs a message, the function also takes a `struct ph_error *`, which it fills
 * on failure only. The text is part of the struct, so there is nothing to free.
 */
#ifndef PH_ENGINE_BASE_ERROR_H
#define PH_ENGINE_BASE_ERROR_H

#include <stddef.h>

#include "engine/prochub.h"

/* The error class of a code. The exit code of a script is made from it. */
enum ph_class {
    PH_CLASS_OK = 0,
    PH_CLASS_FAILED = 1,
    PH_CLASS_USAGE = 2,
    PH_CLASS_NOT_FOUND = 3,
    PH_CLASS_REFUSED = 4,
    PH_CLASS_TIMEOUT = 5,
    PH_CLASS_NO_CONNECTION = 6,
    PH_CLASS_PARTIAL = 7,
};

/* The class of `code`, which is 0 or negative. An errno without a class of its own belongs to
 * PH_CLASS_FAILED. */
enum ph_class ph_error_class(int code);

/* The word of the command language for a class: "failed", "usage", "not-found", … */
const char *ph_class_name(enum ph_class);

/* For the end of a message about threads or descriptors that could not be had: "; " and the limit
 * to raise, or "" if `code` is about neither. */
const char *ph_limit_cure(int code);

/* Formats a text into `error`, which may be NULL, and returns `code`. A text that is too long is
 * cut and ends in "...". */
int ph_error_set(struct ph_error *error, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
