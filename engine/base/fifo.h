/*
 * A queue of pointers for one thread, oldest first. A zeroed one is empty.
 *
 * The pointers lie in pages of their own. So a record needs no link for each queue that it may be
 * in, and the next records are known without reading the first one. Nothing is ever copied, and an
 * empty queue keeps one page.
 */
#ifndef PH_ENGINE_BASE_FIFO_H
#define PH_ENGINE_BASE_FIFO_H

#include <stddef.h>

enum { PH_FIFO_PAGE_ITEMS = 255 };

struct ph_fifo_page {
    struct ph_fifo_page *next;
    void *items[PH_FIFO_PAGE_ITEMS];
};

struct ph_fifo {
    size_t count;
    struct ph_fifo_page *first, *last;
    unsigned taken, put; /* places used up in the first page, and in the last one */
};

void ph_fifo_add_page(struct ph_fifo *);

static inline void ph_fifo_put(struct ph_fifo *fifo, void *item)
{
    if (!fifo->last || fifo->put == PH_FIFO_PAGE_ITEMS)
        ph_fifo_add_page(fifo);
    fifo->last->items[fifo->put++] = item;
    fifo->count++;
}

/* Removes the oldest item. NULL: there is none. */
void *ph_fifo_take(struct ph_fifo *);
/* The item that has so many before it, or NULL. For the first few hundred. */
void *ph_fifo_peek(const struct ph_fifo *, size_t place);
/* Leaves an empty queue. The items stay the caller's. */
void ph_fifo_fini(struct ph_fifo *);

#endif
