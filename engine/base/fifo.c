#include "engine/base/fifo.h"

#include "engine/base/alloc.h"

enum { ITEMS = PH_FIFO_PAGE_ITEMS };

void ph_fifo_add_page(struct ph_fifo *fifo)
{
    struct ph_fifo_page *page = ph_alloc_raw(sizeof *page);
    page->next = NULL;
    *(fifo->last ? &fifo->last->next : &fifo->first) = page;
    fifo->last = page;
    fifo->put = 0;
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
