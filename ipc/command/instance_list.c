/* ph_instances of ipc/prochub.h, which the commands `pids` and `child` use, too. */
#include <stdio.h>
#include <string.h>

#include "engine/base/alloc.h"
#include "ipc/command/subject.h"

/* Copies, because the caller's function may wait, which it must not in a read section. */
struct copies {
    struct copy {
        struct ph_instance_item item;
        char node[PH_NAME_MAX + 1];
    } * list;
    size_t count;
};

static void copy_one(void *arg, const struct ph_instance_item *item)
{
    struct copies *copies = arg;
    copies->list = ph_realloc(copies->list, (copies->count + 1) * sizeof *copies->list);
    struct copy *copy = &copies->list[copies->count++];
    copy->item = *item;
    snprintf(copy->node, sizeof copy->node, "%s", item->node);
}

void ph_instances(struct ph_hub *hub, const char *id,
                  bool (*fn)(void *arg, const struct ph_instance_item *), void *arg)
{
    struct ph_subject subject = {0};
    struct copies copies = {0};
    ph_rcu_enter();
    ph_subject_open_rcu(&subject, hub);
    if (ph_subject_find_rcu(&subject, id, strlen(id)))
        ph_subject_instances_rcu(&subject, copy_one, &copies);
    ph_rcu_exit();
    ph_subject_fini(&subject);
    for (size_t i = 0; i < copies.count; i++) {
        copies.list[i].item.node = copies.list[i].node;
        if (!fn(arg, &copies.list[i].item))
            break;
    }
    ph_free(copies.list);
}
