#include "engine/node/journal_storage.h"

#include <errno.h>
#include <stdio.h>

#include "engine/base/alloc.h"
#include "engine/base/error.h"
#include "engine/base/limits.h"

/* Records on their way to the storage. */
struct list {
    struct ph_stored_record *records; /* each owns its data */
    size_t count, room;
    uint64_t bytes;
};

struct ph_journal_storage {
    const struct ph_storage *table;
    const struct ph_journal_reader *reader; /* while it is opened */
    char hub[PH_NAME_MAX + 1];
    struct list unsynced, renewed;
    bool renewing;
    int fault; /* the stored list lacks records, so nothing may be added to it */
    uint64_t bytes;
};

static void add(struct list *list, const struct ph_text *record)
{
    if (list->count == list->room) {
        list->room = 2 * list->room + 16;
        list->records = ph_realloc(list->records, list->room * sizeof *list->records);
    }
    list->records[list->count++] =
        (struct ph_stored_record){ph_copy_text(record->data, record->length), record->length};
    list->bytes += record->length;
}

static void clear(struct list *list)
{
    for (size_t i = 0; i < list->count; i++)
        ph_free((void *)(uintptr_t)list->records[i].data);
    ph_free(list->records);
    *list = (struct list){0};
}

/* A positive result would pass for a success further up. */
static int as_error(int result)
{
    return result > 0 ? -EIO : result;
}

static void take(void *arg, struct ph_stored_record stored)
{
    struct ph_journal_storage *journal = arg;
    struct ph_text record = PH_TEXT_INIT;
    if (!stored.length)
        return;
    ph_text_append(&record, stored.data, stored.length);
    journal->bytes += stored.length;
    journal->reader->record(journal->reader->arg, &record);
}

int ph_journal_storage_open(const struct ph_storage *table, const char *hub,
                            const struct ph_journal_reader *reader,
                            struct ph_journal_storage **opened, struct ph_error *error)
{
    struct ph_journal_storage *journal = ph_alloc(sizeof *journal);
    journal->table = table;
    journal->reader = reader;
    snprintf(journal->hub, sizeof journal->hub, "%s", hub);
    int rc = as_error(table->read(table->arg, journal->hub, take, journal));
    if (rc) {
        ph_free(journal);
        return ph_error_set(error, rc, "the storage cannot read hub %s: %s", hub,
                            ph_error_text(rc));
    }
    journal->reader = NULL;
    *opened = journal;
    return 0;
}

void ph_journal_storage_close(struct ph_journal_storage *journal)
{
    clear(&journal->unsynced);
    clear(&journal->renewed);
    ph_free(journal);
}

static int append(struct ph_journal_storage *journal, const struct ph_text *record)
{
    if (!journal->fault)
        add(&journal->unsynced, record);
    if (journal->renewing)
        add(&journal->renewed, record);
    return journal->renewing ? 0 : journal->fault;
}

/* What was not synced yet is in the new list, or is to be forgotten. */
static int replace(struct ph_journal_storage *journal)
{
    const struct ph_storage *table = journal->table;
    struct list *list = &journal->renewed;
    journal->fault = as_error(table->replace(table->arg, journal->hub, list->records, list->count));
    if (!journal->fault)
        journal->bytes = list->bytes;
    journal->renewing = false;
    clear(&journal->unsynced);
    clear(list);
    return journal->fault;
}

int ph_journal_storage_call(struct ph_journal_storage *journal, enum ph_journal_verb verb,
                            const struct ph_text *record)
{
    switch (verb) {
    case PH_JOURNAL_APPEND:
        return append(journal, record);
    case PH_JOURNAL_RENEW:
        clear(&journal->renewed);
        journal->renewing = true;
        return 0;
    case PH_JOURNAL_COPY:
        add(&journal->renewed, record);
        return 0;
    case PH_JOURNAL_REPLACE:
        return journal->renewing ? replace(journal) : -EBADF;
    case PH_JOURNAL_EMPTY:
        clear(&journal->renewed);
        return replace(journal);
    case PH_JOURNAL_LOOK:
        return 0;
    }
    return -EINVAL;
}

int ph_journal_storage_sync(struct ph_journal_storage *journal)
{
    const struct ph_storage *table = journal->table;
    struct list *list = &journal->unsynced;
    if (!list->count)
        return 0;
    journal->fault = as_error(table->append(table->arg, journal->hub, list->records, list->count));
    if (!journal->fault)
        journal->bytes += list->bytes;
    clear(list);
    return journal->fault;
}

uint64_t ph_journal_storage_bytes(const struct ph_journal_storage *journal)
{
    return journal->bytes;
}
