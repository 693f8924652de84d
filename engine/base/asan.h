/* Annotations for AddressSanitizer, for allocators that keep free memory away from malloc. */
#ifndef PH_ENGINE_BASE_ASAN_H
#define PH_ENGINE_BASE_ASAN_H

#if defined(__SANITIZE_ADDRESS__)
#define PH_ASAN 1
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define PH_ASAN 1
#endif
#endif

#ifdef PH_ASAN
#include <sanitizer/asan_interface.h>
#define PH_ASAN_FORBID(address, bytes) __asan_poison_memory_region(address, bytes)
#define PH_ASAN_ALLOW(address, bytes) __asan_unpoison_memory_region(address, bytes)
#define PH_ASAN_GAP 16 /* forbidden bytes between two records */
#else
#define PH_ASAN_FORBID(address, bytes) ((void)0)
#define PH_ASAN_ALLOW(address, bytes) ((void)0)
#define PH_ASAN_GAP 0
#endif

#endif
