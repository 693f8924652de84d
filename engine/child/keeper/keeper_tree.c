/*
 * The process trees of the keeper, and how they end. See keeper.h for their states.
 *
 * When a main process ends, its group is killed at once, unless it is spared. Other processes of
 * the tree then become direct children of the keeper, one generation at a time. So the keeper
 * repeats three steps until nothing is left: it finds new children, kills those of ending trees,
 * and reaps them.
 */
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "engine/base/alloc.h"
#include "engine/child/keeper/keeper.h"
#include "engine/child/keeper/mark.h"

enum {
    SWEEP_ROUNDS = 16,       /* rounds of one sweep: a tree may fork while it is being killed */
    TREE_DEADLINE_MS = 5000, /* then a tree is reported as ended although some processes are left */
    LAST_DEADLINE_MS = 5000, /* the same when the keeper itself ends */
    YOUNG_MS = 30,           /* see is_old */
    NOTED_MAX = 256,         /* groups and sessions that are noted for a tree that stops */
    HEARERS_MAX = 4096,
    CHILDREN_PER_MS = 100, /* see note_strays */
    COLLECT_MAX = 4096,    /* processes in one call, so that the socket is served, too */
};

/* ---- Tables ---------------------------------------------------------------------------------- */

static struct ph_known **bucket_of(struct ph_keeper *keeper, pid_t pid)
{
    return &keeper->buckets[(uint32_t)pid % PH_KEEPER_PID_BUCKETS];
}

static struct ph_known *find_known(struct ph_keeper *keeper, pid_t pid)
{
    struct ph_known *known = *bucket_of(keeper, pid);
    while (known && known->pid != pid)
        known = known->next_in_bucket;
    return known;
}

static void link_stray(struct ph_known *known, struct ph_tree *tree)
{
    known->tree = tree;
    known->next = tree->strays;
    known->link = &tree->strays;
    if (known->next)
        known->next->link = &known->next;
    tree->strays = known;
}

static void unlink_stray(struct ph_known *known)
{
    if (known->link) {
        *known->link = known->next;
        if (known->next)
            known->next->link = known->link;
    }
    known->link = NULL;
    known->tree = NULL;
}

static struct ph_known *add_known(struct ph_keeper *keeper, pid_t pid)
{
    struct ph_known **bucket = bucket_of(keeper, pid);
    struct ph_known *known = ph_alloc(sizeof *known);
    known->pid = pid;
    known->next_in_bucket = *bucket;
    *bucket = known;
    return known;
}

static void forget_known(struct ph_keeper *keeper, struct ph_known *known)
{
    struct ph_known **at = bucket_of(keeper, known->pid);
    while (*at != known)
        at = &(*at)->next_in_bucket;
    *at = known->next_in_bucket;
    unlink_stray(known);
    ph_free(known);
}

struct ph_tree *ph_tree_find(const struct ph_keeper *keeper, uint64_t mark)
{
    uint32_t slot = ph_keeper_mark_slot(mark);
    struct ph_tree *tree = slot < keeper->slot_count ? keeper->slots[slot] : NULL;
    return tree && tree->mark == mark ? tree : NULL;
}

static void grow_slots(struct ph_keeper *keeper, uint32_t slot)
{
    size_t count = keeper->slot_count ? keeper->slot_count : 64;
    while (count <= slot)
        count *= 2;
    keeper->slots = ph_realloc(keeper->slots, count * sizeof(struct ph_tree *));
    for (size_t i = keeper->slot_count; i < count; i++)
        keeper->slots[i] = NULL;
    keeper->slot_count = count;
}

struct ph_tree *ph_tree_add(struct ph_keeper *keeper, uint64_t mark, pid_t pid)
{
    uint32_t slot = ph_keeper_mark_slot(mark);
    if (slot >= keeper->slot_count)
        grow_slots(keeper, slot);
    struct ph_tree *tree = ph_alloc(sizeof *tree);
    tree->mark = mark;
    tree->pid = pid;
    tree->launch_fd = -1;
    keeper->slots[slot] = tree;
    struct ph_known *known = add_known(keeper, pid);
    known->main = true;
    known->tree = tree;
    return tree;
}

/* ---- Ends ------------------------------------------------------------------------------------ */

static void begin_end(struct ph_keeper *keeper, struct ph_tree *tree, const siginfo_t *info)
{
    tree->ending = true;
    tree->ended_ms = ph_keeper_now_ms();
    tree->end = (struct ph_keeper_report){
        .type = PH_KEEPER_ENDED,
        .pid = tree->pid,
        .mark = tree->mark,
        .how = info->si_code == CLD_EXITED   ? PH_ENDED_CODE
               : info->si_code == CLD_DUMPED ? PH_ENDED_CORE
                                             : PH_ENDED_SIGNAL,
        .value = info->si_status,
        .lease_over = tree->lease_over,
        .unasked = !tree->asked,
    };
    tree->next = keeper->ending;
    tree->link = &keeper->ending;
    if (tree->next)
        tree->next->link = &tree->next;
    keeper->ending = tree;
}

static void free_tree(struct ph_tree *tree)
{
    ph_free(tree->hearers);
    ph_pids_fini(&tree->told);
    ph_pids_fini(&tree->sessions);
    ph_free(tree);
}

static void finish_end(struct ph_keeper *keeper, struct ph_tree *tree)
{
    while (tree->strays) {
        tree->end.survivors++;
        unlink_stray(tree->strays);
    }
    *tree->link = tree->next;
    if (tree->next)
        tree->next->link = tree->link;
    keeper->slots[ph_keeper_mark_slot(tree->mark)] = NULL;
    ph_keeper_report(keeper, &tree->end);
    free_tree(tree);
}

/* Reports a process that could not execute its program. It has no tree. */
static void fail_launch(struct ph_keeper *keeper, struct ph_tree *tree)
{
    keeper->slots[ph_keeper_mark_slot(tree->mark)] = NULL;
    ph_keeper_report(keeper, &(struct ph_keeper_report){.type = PH_KEEPER_SPAWN_FAILED,
                                                        .mark = tree->mark,
                                                        .stage = (uint32_t)tree->failure.stage,
                                                        .value = tree->failure.error});
    free_tree(tree);
}

static void end_main(struct ph_keeper *keeper, struct ph_tree *tree, const siginfo_t *info)
{
    ph_launch_look(keeper, tree);
    if (tree->failure.stage) {
        fail_launch(keeper, tree);
        return;
    }
    /* The zombie still has its pid, so no other group can have this number. */
    if (!tree->spared)
        kill(-info->si_pid, SIGKILL);
    begin_end(keeper, tree, info);
}

static void reap(struct ph_keeper *keeper, const siginfo_t *info)
{
    struct ph_known *known = find_known(keeper, info->si_pid);
    if (known && known->main) {
        end_main(keeper, known->tree, info);
        known->tree = NULL;
    }
    if (known)
        forget_known(keeper, known);
    siginfo_t ignored;
    waitid(P_PID, (id_t)info->si_pid, &ignored, WEXITED | WNOHANG);
    keeper->reaped++;
}

/* Reaps ended processes, at most COLLECT_MAX. One SIGCHLD may stand for many of them, so signals
 * are not counted. */
void ph_keeper_collect(struct ph_keeper *keeper)
{
    keeper->collect_due = true;
    for (int i = 0; i < COLLECT_MAX; i++) {
        siginfo_t info = {0};
        int rc = waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT);
        if (rc < 0 && errno == EINTR)
            continue;
        if (rc < 0 || info.si_pid == 0) {
            keeper->collect_due = false;
            return;
        }
        reap(keeper, &info);
        keeper->sweep_due = true; /* its children are now children of the keeper */
    }
}

/* ---- Hearers --------------------------------------------------------------------------------- */

/* One that is younger than the stop has not got the signal. One that was forked just before may
 * lose it to a trap of its shell, and has nothing to save. */
static bool is_old(const struct ph_tree *tree, pid_t pid)
{
    return ph_proctree_born_ms(pid) + YOUNG_MS <= tree->stopped_ms;
}

/* Before the signal is sent, a young one will do if it has left the traps of its shell behind. */
static bool is_settled(const struct ph_tree *tree, pid_t pid)
{
    return ph_proctree_has_executed(pid) || is_old(tree, pid);
}

static bool is_hearer(const struct ph_tree *tree, pid_t pid)
{
    for (size_t i = 0; i < tree->hearer_count; i++)
        if (tree->hearers[i].pid == pid)
            return true;
    return false;
}

/* Not if it ignores the signal, as the background commands of a shell do with SIGINT. */
static void note_hearer(struct ph_tree *tree, pid_t pid)
{
    if (tree->hearer_count == HEARERS_MAX || is_hearer(tree, pid) ||
        ph_proctree_ignores(pid, tree->stop_signal))
        return;
    tree->hearers = ph_realloc(tree->hearers, (tree->hearer_count + 1) * sizeof *tree->hearers);
    tree->hearers[tree->hearer_count++] =
        (struct ph_hearer){.pid = pid, .born_ms = ph_proctree_born_ms(pid)};
}

/* Forgets one that has ended. A stray counts until it is reaped, which saves reading /proc. */
static bool is_there(struct ph_keeper *keeper, const struct ph_tree *tree, struct ph_hearer *hearer)
{
    const struct ph_known *known = find_known(keeper, hearer->pid);
    if (known ? known->tree != tree : !ph_proctree_runs(hearer->pid, hearer->born_ms))
        hearer->pid = 0;
    return hearer->pid != 0;
}

static bool is_below_a_hearer(const struct ph_keeper *keeper, const struct ph_tree *tree, pid_t pid)
{
    do
        pid = ph_proctree_parent(pid);
    while (pid > 1 && pid != keeper->self && !is_hearer(tree, pid));
    return pid > 1 && pid != keeper->self;
}

/* ---- Trees ----------------------------------------------------------------------------------- */

static struct ph_tree *find_session(struct ph_keeper *keeper, pid_t session)
{
    struct ph_known *known = session > 0 ? find_known(keeper, session) : NULL;
    if (known && known->main)
        return known->tree;
    for (struct ph_tree *tree = keeper->ending; tree; tree = tree->next) {
        if (tree->pid == session)
            return tree;
    }
    for (size_t slot = 0; slot < keeper->slot_count; slot++) {
        if (keeper->slots[slot] && ph_pids_has(&keeper->slots[slot]->sessions, session))
            return keeper->slots[slot];
    }
    return NULL;
}

/* Finds the tree of a new direct child. If that tree was reported as ended already, the process is
 * killed at once. */
static void attribute(struct ph_keeper *keeper, pid_t pid)
{
    uint64_t mark = ph_mark_of(pid, keeper->salt);
    struct ph_tree *tree = mark ? ph_tree_find(keeper, mark) : find_session(keeper, getsid(pid));
    struct ph_known *known = add_known(keeper, pid);
    if (tree)
        link_stray(known, tree);
    if (tree && tree->spared && is_old(tree, pid)) /* the stop may have missed it */
        note_hearer(tree, pid);
    if (mark && !tree && kill(pid, SIGKILL) == 0)
        keeper->strays_killed++;
}

/* Finds new direct children of the keeper. Returns their number. */
static size_t discover(struct ph_keeper *keeper)
{
    size_t found = 0;
    keeper->children.count = 0;
    ph_proctree_children(keeper->self, &keeper->children);
    for (size_t i = 0; i < keeper->children.count; i++) {
        if (find_known(keeper, keeper->children.pid[i]))
            continue;
        attribute(keeper, keeper->children.pid[i]);
        found++;
    }
    keeper->discovered_ms = ph_keeper_now_ms();
    return found;
}

/* Has it no mark, and left the session, as the command of su? Only its parents show to which tree
 * it belongs. All others are found after their end in any case. */
static bool is_unmarked(const struct ph_keeper *keeper, pid_t pid, pid_t session)
{
    return getsid(pid) != session && !ph_mark_of(pid, keeper->salt);
}

static void kill_unmarked(struct ph_keeper *keeper, pid_t top)
{
    struct ph_pids below = {0};
    pid_t session = getsid(top);
    ph_proctree_descendants(top, &below);
    for (size_t i = 0; i < below.count; i++)
        if (is_unmarked(keeper, below.pid[i], session) && kill(below.pid[i], SIGKILL) == 0)
            keeper->strays_killed++;
    ph_pids_fini(&below);
}

static void note(struct ph_pids *pids, pid_t pid)
{
    if (pid > 0 && pids->count < NOTED_MAX && !ph_pids_has(pids, pid))
        ph_pids_add(pids, pid);
}

/* Notes what the stop signal may change: their parents end, and a program that saves may ignore
 * further signals. */
static void note_descendants(const struct ph_keeper *keeper, struct ph_tree *tree, pid_t top)
{
    struct ph_pids below = {0};
    pid_t session = getsid(top);
    ph_proctree_descendants(top, &below);
    for (size_t i = 0; i < below.count; i++) {
        pid_t pid = below.pid[i];
        if (is_unmarked(keeper, pid, session))
            note(&tree->sessions, getsid(pid));
        if (tree->spared && is_settled(tree, pid))
            note_hearer(tree, pid);
    }
    ph_pids_fini(&below);
}

/* Nothing announces a new stray, and a search reads all children of the keeper. So a search of many
 * serves the stops that follow it closely, or stopping them all would take quadratic time. */
static void note_strays(struct ph_keeper *keeper, struct ph_tree *tree)
{
    if (ph_keeper_now_ms() - keeper->discovered_ms >= keeper->children.count / CHILDREN_PER_MS)
        discover(keeper);
    for (struct ph_known *stray = tree->strays; stray; stray = stray->next) {
        if (is_settled(tree, stray->pid))
            note_hearer(tree, stray->pid);
        note_descendants(keeper, tree, stray->pid);
    }
}

/* Programs that are stopped (SIGSTOP, Ctrl-Z) go on, or they could not end before they are killed.
 */
static bool tell_to_end(pid_t whom, int signal_number)
{
    bool told = kill(whom, signal_number) == 0;
    if (told)
        kill(whom, SIGCONT);
    return told;
}

/* The main process may have ended already, and only wait to be reaped. */
static void note_order(struct ph_tree *tree)
{
    siginfo_t info = {0};
    if (!tree->asked)
        tree->asked =
            waitid(P_PID, (id_t)tree->pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0 || !info.si_pid;
}

void ph_tree_stop(struct ph_keeper *keeper, struct ph_tree *tree, bool main, int signal_number)
{
    note_order(tree);
    tree->spared = !main && !tree->lease_over && signal_number != SIGKILL;
    tree->stop_signal = signal_number;
    tree->stopped_ms = ph_proctree_now_ms();
    note_descendants(keeper, tree, tree->pid);
    if (tree->spared)
        note_strays(keeper, tree);
    for (size_t i = 0; i < tree->hearer_count; i++) /* as late as possible: young ones move */
        tree->hearers[i].first = getpgid(tree->hearers[i].pid) == tree->pid;
    if (main || !tell_to_end(-tree->pid, signal_number)) /* so young that it leads no group yet */
        (void)tell_to_end(tree->pid, signal_number);
}

static void kill_stray(struct ph_keeper *keeper, struct ph_known *stray)
{
    if (!stray->killed)
        kill_unmarked(keeper, stray->pid);
    pid_t group = getpgid(stray->pid);
    /* The group was created within the tree, so it contains no other processes. One call for the
     * whole group also reaches processes that are forking. */
    if (group > 1 && group != keeper->self)
        kill(-group, SIGKILL);
    if (kill(stray->pid, SIGKILL) < 0 && errno == EPERM) {
        stray->tree->end.survivors++;
        unlink_stray(stray);
        return;
    }
    if (!stray->killed) {
        stray->tree->end.leftovers++;
        keeper->strays_killed++;
    }
    stray->killed = true;
}

static void kill_strays(struct ph_keeper *keeper, struct ph_tree *tree)
{
    struct ph_known *stray = tree->strays;
    while (stray) {
        struct ph_known *next = stray->next;
        kill_stray(keeper, stray);
        stray = next;
    }
}

/* The time for killing the rest begins now. */
static void spare_no_more(struct ph_tree *tree)
{
    if (!tree->spared)
        return;
    tree->spared = false;
    tree->ended_ms = ph_keeper_now_ms();
    tree->end.lease_over = tree->lease_over;
}

/* Has the group of the hearer got the stop signal, now or earlier? It gets none while another
 * hearer is above: a program may end its workers itself, and in its own order. */
static bool tell_group(const struct ph_keeper *keeper, struct ph_tree *tree, pid_t hearer)
{
    pid_t group = getpgid(hearer);
    if (!ph_pids_has(&tree->told, group) && group > 1 && group != keeper->self &&
        tree->told.count < NOTED_MAX && !is_below_a_hearer(keeper, tree, hearer)) {
        note_descendants(keeper, tree, hearer); /* it may have begun more since the stop */
        if (tell_to_end(-group, tree->stop_signal))
            note(&tree->told, group);
    }
    return ph_pids_has(&tree->told, group);
}

/* Is anything of a spared tree still on its way out? Other groups get the signal only after the
 * main one. A look at /proc is dear, so it is left out where it cannot change the answer. */
static bool still_ends(struct ph_keeper *keeper, struct ph_tree *tree)
{
    bool any = false;
    for (size_t i = 0; i < tree->hearer_count; i++) {
        struct ph_hearer *hearer = &tree->hearers[i];
        if (hearer->pid && (hearer->first || getpgid(hearer->pid) == tree->pid) &&
            is_there(keeper, tree, hearer))
            return true;
    }
    for (size_t i = 0; i < tree->hearer_count; i++) {
        pid_t pid = tree->hearers[i].pid;
        if (pid && !(any && ph_pids_has(&tree->told, getpgid(pid))) &&
            is_there(keeper, tree, &tree->hearers[i]))
            any |= tell_group(keeper, tree, pid);
    }
    return any;
}

static void sweep_once(struct ph_keeper *keeper)
{
    struct ph_tree *tree = keeper->ending;
    uint64_t now_ms = ph_keeper_now_ms();
    while (tree) {
        struct ph_tree *next = tree->next;
        if (tree->spared && !still_ends(keeper, tree))
            spare_no_more(tree);
        if (!tree->spared) {
            kill_strays(keeper, tree);
            if (!tree->strays || now_ms > tree->ended_ms + TREE_DEADLINE_MS)
                finish_end(keeper, tree);
        }
        tree = next;
    }
}

/* Ends all trees whose main process has ended. Looking at the keeper's children once serves all of
 * them. */
void ph_keeper_sweep(struct ph_keeper *keeper)
{
    keeper->sweep_due = false;
    for (int round = 0; round < SWEEP_ROUNDS && keeper->ending; round++) {
        size_t found = discover(keeper);
        sweep_once(keeper);
        if (found == 0)
            break;
        ph_keeper_collect(keeper);
    }
    keeper->swept_ms = ph_keeper_now_ms();
}

void ph_tree_kill(struct ph_keeper *keeper, struct ph_tree *tree)
{
    keeper->sweep_due |= tree->spared;
    spare_no_more(tree);
    if (tree->ending)
        return;
    note_order(tree);
    kill_unmarked(keeper, tree->pid);
    kill(-tree->pid, SIGKILL);
    kill(tree->pid, SIGKILL);
}

static void kill_children(struct ph_keeper *keeper)
{
    keeper->children.count = 0;
    ph_proctree_children(keeper->self, &keeper->children);
    for (size_t i = 0; i < keeper->children.count; i++) {
        pid_t group = getpgid(keeper->children.pid[i]);
        if (group > 1 && group != keeper->self)
            kill(-group, SIGKILL);
        kill(keeper->children.pid[i], SIGKILL);
    }
}

static bool has_children(void)
{
    siginfo_t info = {0};
    return waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 || errno != ECHILD;
}

void ph_keeper_kill_all(struct ph_keeper *keeper)
{
    uint64_t deadline_ms = ph_keeper_now_ms() + LAST_DEADLINE_MS;
    while (has_children() && ph_keeper_now_ms() < deadline_ms) {
        kill_children(keeper);
        ph_keeper_collect(keeper);
        if (has_children())
            poll(NULL, 0, 1);
    }
}
