#include "engine/base/fifo.h"

#include "engine/base/alloc.h"

enum { ITEMS = 255 };

struct ph_fifo_page {
    struct ph_fifo_page *next;
    void *items[ITEMS];
};

void ph_fifo_put(struct ph_fifo *fifo, void *item)
{
    if (!fifo->last || fifo->put == ITEMS) {
        struct ph_fifo_page *page = ph_alloc(sizeof *page);
        *(fifo->last ? &fifo->last->next : &fifo->first) = page;
        fifo->last = page;
        fifo->put = 0;
    }
    fifo->last->items[fifo->put++] = item;
    fifo->count++;
}

void *ph_fifo_take(struct ph_fifo *fifo)
{
    struct ph_fifo_page *page = fifo->first;
    if (!fifo->count)
        return NULL;
    void *item = page->items[fifo->taken++];
    if (--fifo->count == 0) {
        fifo->taken = fifo->put = 0;
    } else if (fifo->taken == ITEMS) {
        fifo->first = page->next;
        fifo->taken = 0;
        ph_free(page);
    }
    return item;
}

void *ph_fifo_peek(const struct ph_fifo *fifo, size_t place)
{
    const struct ph_fifo_page *page = fifo->first;
    if (place >= fifo->count)
        return NULL;
    for (place += fifo->taken; place >= ITEMS; place -= ITEMS)
        page = page->next;
    return page->items[place];
}

void ph_fifo_fini(struct ph_fifo *fifo)
{
    while (fifo->first) {
        struct ph_fifo_page *page = fifo->first;
        fifo->first = page->next;
        ph_free(page);
    }
    *fifo = (struct ph_fifo){0};
}
