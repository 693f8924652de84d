/*
 * XXH3 for long inputs. Where libxxhash can choose the widest vectors of the processor, which is up
 * to three times as fast, the usual names stand for those functions. The results are the same.
 */
#ifndef PH_ENGINE_BASE_CHECKSUM_H
#define PH_ENGINE_BASE_CHECKSUM_H

#ifdef PH_XXH_DISPATCH
#include <xxh_x86dispatch.h>
#else
#include <xxhash.h>
#endif

#endif
