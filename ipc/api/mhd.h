/*
 * The functions of libmicrohttpd, which is loaded when a node first serves metrics. If it were
 * linked, it and GnuTLS would take a third of each start of the program. Any thread.
 */
#ifndef PH_IPC_API_MHD_H
#define PH_IPC_API_MHD_H

#include <microhttpd.h>

#include "engine/prochub.h"

struct ph_mhd {
    typeof(MHD_start_daemon) *start_daemon;
    typeof(MHD_quiesce_daemon) *quiesce_daemon;
    typeof(MHD_stop_daemon) *stop_daemon;
    typeof(MHD_create_response_from_buffer) *create_response_from_buffer;
    typeof(MHD_add_response_header) *add_response_header;
    typeof(MHD_queue_response) *queue_response;
    typeof(MHD_destroy_response) *destroy_response;
};

/* The library stays until the process ends. PH_EFAILED: it cannot be loaded; or -EMFILE. */
PH_MUST_CHECK int ph_mhd_load(struct ph_mhd *, struct ph_error *);

#endif
