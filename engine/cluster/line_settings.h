/* What the directory knows of the settings for ended lines (ended_line.h). The hub's actor only. */
#ifndef PH_ENGINE_CLUSTER_LINE_SETTINGS_H
#define PH_ENGINE_CLUSTER_LINE_SETTINGS_H

#include "engine/cluster/entry.h"

struct ph_directory;

/* Where the id of the child begins in the name of such a setting. */
enum { PH_LINE_SETTING_ID_AT = sizeof PH_MARK_SETTING - 1 + 16 + 3 };

static inline bool ph_entry_may_be_line(const struct ph_entry *entry)
{
    return entry->id_length > PH_LINE_SETTING_ID_AT && entry->id[PH_LINE_SETTING_ID_AT - 1] == ' ';
}

/* May it ever have had one? */
bool ph_directory_has_lines(const struct ph_directory *);

#endif
