/* See lasting_lines.h. */
#include "ipc/command/lasting_lines.h"

#include <pthread.h>

#include <xxhash.h>

#include "engine/base/alloc.h"
#include "ipc/language/script.h"

struct ph_lasting_lines {
    pthread_mutex_t lock; /* guards the rest */
    uint64_t *hashes;
    size_t count;
};

static uint64_t hash_words(const struct ph_statement *statement)
{
    uint64_t hash = 0;
    for (size_t i = 0; i < statement->count; i++)
        hash = XXH3_64bits_withSeed(statement->words[i].text, statement->words[i].length, hash);
    return hash;
}

struct ph_lasting_lines *ph_lasting_lines_create(void)
{
    struct ph_lasting_lines *lines = ph_alloc(sizeof *lines);
    pthread_mutex_init(&lines->lock, NULL);
    return lines;
}

void ph_lasting_lines_destroy(struct ph_lasting_lines *lines)
{
    pthread_mutex_destroy(&lines->lock);
    ph_free(lines->hashes);
    ph_free(lines);
}

bool ph_lasting_lines_have(struct ph_lasting_lines *lines, const struct ph_statement *statement)
{
    uint64_t hash = hash_words(statement);
    bool found = false;
    pthread_mutex_lock(&lines->lock);
    for (size_t i = 0; i < lines->count; i++)
        found |= lines->hashes[i] == hash;
    pthread_mutex_unlock(&lines->lock);
    return found;
}

void ph_lasting_lines_add(struct ph_lasting_lines *lines, const struct ph_statement *statement)
{
    pthread_mutex_lock(&lines->lock);
    lines->hashes = ph_realloc(lines->hashes, (lines->count + 1) * sizeof *lines->hashes);
    lines->hashes[lines->count++] = hash_words(statement);
    pthread_mutex_unlock(&lines->lock);
}
