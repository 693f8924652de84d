/* The hook handlers of a fake hub, and their calls. */
#ifndef PH_TESTS_LIB_FAKEHUB_HOOKS_H
#define PH_TESTS_LIB_FAKEHUB_HOOKS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "engine/base/alloc.h"
#include "tests/lib/fakehub.h"

static inline struct ph_hook_handler *handler_of(struct fake_hub *fake, const char *id)
{
    struct ph_hook_handler *handler = fake->hub.hooks.handlers;
    while (handler && strcmp(handler->id, id) != 0)
        handler = handler->next;
    assert_non_null(handler);
    return handler;
}

/* The next hook call is one of this handler; its number. */
static inline uint64_t assert_called(struct fake_hub *fake, const char *id)
{
    const struct fake_call *call = fake_take_verb(fake, FAKE_HOOK);
    assert_non_null(call);
    assert_int_equal(call->number, handler_of(fake, id)->number);
    return call->number;
}

static inline void assert_no_call(struct fake_hub *fake)
{
    assert_null(fake_take_verb(fake, FAKE_HOOK));
}

/* The running call of that handler ends; it was the next one that was made. */
static inline void end_call_of(struct fake_hub *fake, const char *id)
{
    fake_hook_done(fake, assert_called(fake, id), 0, NULL);
}

/* An executable as handler; fake_hook_add adds functions. */
static inline void add_executable(struct fake_hub *fake, const char *hook, const char *id,
                                  int priority, uint64_t timeout_ms)
{
    struct ph_event *event = fake_event(fake, PH_EVENT_HOOK_ADD, NULL);
    snprintf(event->hook.hook, sizeof event->hook.hook, "%s", hook);
    snprintf(event->hook.id, sizeof event->hook.id, "%s", id);
    event->hook.priority = priority;
    event->hook.timeout_ms = timeout_ms;
    event->hook.exec = ph_copy_text("/bin/true", 9);
    fake_submit(fake, event);
}

#endif
