/*
 * Shared options: how the members of a hub agree on one set of options.
 *
 * The options are one record (option_record.h). Members exchange it before their hello, so two
 * nodes never share a view under different options. A node whose record changes passes it on, and
 * one that is sent an outdated record answers with its own. Each option has the value that was set
 * last. The rest is one configuration, chosen in this order:
 *
 *   1. the one that several nodes have held
 *   2. the one of the hub with the later `hub set`
 *   3. the one of the hub that began first
 *
 * So a new node adopts what it finds. Members with protocol 1 do not know this record: a node whose
 * options differ from those of such a member stays apart from it.
 *
 * A member whose protocol lacks a strategy would stay in the view under its own. So `hub set` is
 * refused beside it, and a node that adopts the strategy from elsewhere ends its session with it.
 *
 * Only the hub's actor uses this; other threads call ph_hub_options_now (hub_options.h). A hub
 * without a cluster half has the record too, but no members to send it to.
 */
#ifndef PH_ENGINE_CLUSTER_OPTIONS_H
#define PH_ENGINE_CLUSTER_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "engine/base/pack.h"
#include "engine/hub/event.h"
#include "engine/spec/hub_options.h"

struct ph_member;

/* ---- The hub's side -------------------------------------------------------------------------- */

void ph_options_begin(struct ph_hub *); /* after the cluster half was created */
void ph_options_adopt(struct ph_hub *); /* the cluster half was created later (adopt.h) */
void ph_options_end(struct ph_hub *);   /* waiting requests fail with PH_ESTOPPING */
void ph_options_on_set(struct ph_hub *, struct ph_event *);

/* ---- For the rest of the cluster half -------------------------------------------------------- */

/* Sends the record of this hub to a member. `asks`: the member answers with its own. */
void ph_options_tell(struct ph_hub *, struct ph_member *, bool asks);
/* The member sent a hello with another hash. Reports that to the user, unless the member is still
 * to answer with its options. */
void ph_options_refuse(struct ph_hub *, struct ph_member *, bool asks);

/* Members may have changed: applies a waiting `partition` option, before quorum and fence are
 * checked. */
void ph_options_review(struct ph_hub *);

/* ---- The journal ----------------------------------------------------------------------------- */

bool ph_options_are_unsaved(const struct ph_hub *);
void ph_options_save(struct ph_hub *, struct ph_text *record);
void ph_options_restore(struct ph_hub *, struct ph_unpack *record); /* the last record counts */
/* After the last record: changes of the configuration are applied. */
void ph_options_restored(struct ph_hub *);

#endif
