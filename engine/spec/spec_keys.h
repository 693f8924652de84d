/*
 * The table of the keys of a spec: the type, default, range, valid values and kind of child of each
 * one. spec.c reads, writes, compares and copies specs by walking it, and error messages are made
 * from it. Constant data, any thread.
 */
#ifndef PH_ENGINE_SPEC_SPEC_KEYS_H
#define PH_ENGINE_SPEC_SPEC_KEYS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "engine/base/text.h"
#include "engine/prochub.h"

enum ph_key_type {
    PH_KEY_TEXT,     /* char * */
    PH_KEY_CHOICE,   /* index into `choices` */
    PH_KEY_NUMBER,   /* from `min` to `max` */
    PH_KEY_DURATION, /* milliseconds */
    PH_KEY_SIZE,     /* bytes */
    PH_KEY_SIGNAL,   /* a signal number */
    PH_KEY_TAGS,     /* the spec's tags */
    PH_KEY_PAIR,     /* a list of pairs, whose keys begin with the row's name: env.PATH */
};

enum ph_key_kind { PH_KEY_ANY, PH_KEY_MODULE, PH_KEY_PROCESS };

struct ph_spec_key {
    const char *name; /* of PH_KEY_PAIR: the part up to the dot, and the dot */
    enum ph_key_type type;
    enum ph_key_kind kind;
    uint32_t protocol;      /* first protocol with this key; 0: the first of all */
    size_t offset, size;    /* field in the struct; size 0: no field */
    uint64_t min, max;      /* range of numbers */
    uint64_t fallback;      /* default of numbers and choices */
    const char *choices[5]; /* valid words of PH_KEY_CHOICE, then NULL */
    /* What to use instead of a wrong value, for messages; NULL: made from the type. */
    const char *use;
    /* The same, if it depends on the name of a pair or on the value. */
    void (*advise)(const char *key, const char *value, struct ph_text *use);
    bool (*valid)(const char *text); /* checks a text, the name of a pair, or each tag */
    bool (*fits)(const char *name, const char *value); /* checks a pair; NULL: any value does */
    bool aside; /* hidden from operators, and ignored when specs are compared */
};

size_t ph_spec_key_count(void);
const struct ph_spec_key *ph_spec_key_at(size_t index);
size_t ph_spec_key_index(const struct ph_spec_key *);

/* The rows in which a spec may differ from a new one, as a bit set. Most specs set few keys, and
 * each of a million children may have its own, so work on a spec goes through these alone. */
uint64_t ph_spec_rows(const struct ph_spec *);
/* Takes the next row from such a set; NULL: there is none. */
const struct ph_spec_key *ph_spec_next_row(uint64_t *rows);
void ph_spec_set_defaults(struct ph_spec *); /* of a zeroed one */

/* Is the key used only by the supervisor or by readers, so that an instance does not depend on
 * it? */
bool ph_spec_key_is_supervision(const struct ph_spec_key *);

/* The row of `key` ("restart", "env.PATH"), or NULL. For a pair `*name` is the part behind the
 * dot. */
const struct ph_spec_key *ph_spec_key_find(const char *key, const char **name);

/* The first protocol whose nodes all know the key with its value in that spec. While a member
 * speaks an older one, a start with this key is refused, and protocol 1 is sent specs without it.
 */
uint32_t ph_spec_key_protocol(const struct ph_spec_key *, const struct ph_spec *);

/* Could it be a key of a later version: letters, digits and . _ - :, at most twice PH_KEY_MAX? */
bool ph_spec_key_may_be(const char *key);

/* The error for a key without a row: it is reserved, belongs to the request, or is unknown. Then
 * the message proposes the most similar key. */
int ph_spec_key_unknown(const char *key, struct ph_error *error);

/* Reads a value of any type that is stored as a number. Returns false if it is malformed or out of
 * range. */
bool ph_spec_key_read(const struct ph_spec_key *, const char *value, uint64_t *number);

/* Appends a number in a form that ph_spec_key_read can read. */
void ph_spec_key_write(const struct ph_spec_key *, uint64_t number, struct ph_text *out);

/* Begins the key's line of a help text: "  shutdown=D". */
void ph_spec_key_form(const struct ph_spec_key *, struct ph_text *out);

/* Makes the error for a wrong value: "restart=sometimes: use permanent, transient or temporary". */
int ph_spec_key_refuse(const struct ph_spec_key *, const char *key, const char *value,
                       struct ph_error *error);

/* Appends a text from outside to a message: only printable characters, cut after 60 bytes. */
void ph_spec_key_quote(struct ph_text *out, const char *text);

#endif
