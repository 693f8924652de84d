#include "engine/cluster/mail_lists.h"

#include "engine/base/base.h"
#include "engine/cluster/inside.h"

static struct ph_mail *mail_at(struct cds_list_head *link)
{
    return ph_container_of(link, struct ph_mail, place.link);
}

void ph_mail_lists_init(struct ph_mail_lists *lists)
{
    CDS_INIT_LIST_HEAD(&lists->idle);
    CDS_INIT_LIST_HEAD(&lists->waiting);
}

static void put(struct ph_mail_lists *lists, struct ph_mail *mail, bool waits)
{
    mail->place.waits = waits;
    lists->waiting_count += waits;
    cds_list_add_tail(&mail->place.link, waits ? &lists->waiting : &lists->idle);
}

void ph_mail_lists_add(struct ph_mail_lists *lists, struct ph_mail *mail)
{
    put(lists, mail, false);
}

void ph_mail_lists_remove(struct ph_mail_lists *lists, struct ph_mail *mail)
{
    lists->waiting_count -= mail->place.waits;
    cds_list_del(&mail->place.link);
}

bool ph_mail_waits(const struct ph_mail *mail)
{
    if (mail->waiting.first || mail->early)
        return true;
    for (const struct ph_sequence *sequence = mail->sequences; sequence; sequence = sequence->next)
        if (sequence->since_ms)
            return true;
    return false;
}

void ph_mail_lists_file(struct ph_mail_lists *lists, struct ph_mail *mail)
{
    bool waits = ph_mail_waits(mail);
    if (waits == mail->place.waits)
        return;
    ph_mail_lists_remove(lists, mail);
    put(lists, mail, waits);
}

void ph_mail_lists_begin_round(struct ph_mail_lists *lists)
{
    lists->round_left = lists->waiting_count;
}

/* A visited one goes to the end, so a round that begins anew starves none. */
struct ph_mail *ph_mail_lists_visit(struct ph_mail_lists *lists)
{
    if (!lists->waiting_count)
        lists->round_left = 0;
    if (!lists->round_left)
        return NULL;
    struct ph_mail *mail = mail_at(lists->waiting.next);
    lists->round_left--;
    ph_mail_lists_remove(lists, mail);
    put(lists, mail, true);
    return mail;
}

bool ph_mail_lists_hold_messages(const struct ph_mail_lists *lists)
{
    for (struct cds_list_head *at = lists->waiting.next; at != &lists->waiting; at = at->next)
        if (mail_at(at)->waiting.first)
            return true;
    return false;
}

struct ph_mail *ph_mail_lists_next(const struct ph_mail_lists *lists, const struct ph_mail *mail)
{
    struct cds_list_head *at = mail ? mail->place.link.next : lists->waiting.next;
    if (at == &lists->waiting)
        at = lists->idle.next;
    return at == &lists->idle ? NULL : mail_at(at);
}
