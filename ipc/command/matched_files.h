/*
 * The files that the globs of a configuration have matched.
 *
 * A glob passes over directories that it may not search, since they may be those of other users.
 * If such a directory has had one of these files, the children of that file must not count as gone.
 *
 * Any thread. A file is forgotten when its glob finds it removed.
 */
#ifndef PH_IPC_COMMAND_MATCHED_FILES_H
#define PH_IPC_COMMAND_MATCHED_FILES_H

#include <stddef.h>

#include "engine/base/text.h"
#include "engine/prochub.h"

struct ph_matched_files;

struct ph_matched_files *ph_matched_files_create(void);
struct ph_matched_files *ph_matched_files_copy(struct ph_matched_files *);
void ph_matched_files_destroy(struct ph_matched_files *);

/* Notes the `count` files that `pattern` of glob(3) has just matched. -errno if it has missed an
 * earlier one that may still exist, whose path is appended to `missed`. */
PH_MUST_CHECK int ph_matched_files_update(struct ph_matched_files *, const char *pattern,
                                          char *const *paths, size_t count, struct ph_text *missed);

#endif
