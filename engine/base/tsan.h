/*
 * Annotations for ThreadSanitizer, which cannot see into liburcu and libzmq. Only for files that
 * put objects into a queue of liburcu, free them after a grace period, or use a descriptor of
 * libzmq. Everything else uses C11 atomics, which ThreadSanitizer understands.
 */
#ifndef PH_ENGINE_BASE_TSAN_H
#define PH_ENGINE_BASE_TSAN_H

#if defined(__SANITIZE_THREAD__)
#define PH_TSAN 1
#elif defined(__has_feature)
#if __has_feature(thread_sanitizer)
#define PH_TSAN 1
#endif
#endif

#ifdef PH_TSAN
extern void __tsan_acquire(void *);
extern void __tsan_release(void *);
extern void AnnotateIgnoreReadsBegin(const char *file, int line);
extern void AnnotateIgnoreReadsEnd(const char *file, int line);
#define PH_TSAN_IGNORE_BEGIN() AnnotateIgnoreReadsBegin(__FILE__, __LINE__)
#define PH_TSAN_IGNORE_END() AnnotateIgnoreReadsEnd(__FILE__, __LINE__)
#define PH_TSAN_ACQUIRE(address) __tsan_acquire((void *)(address))
#define PH_TSAN_RELEASE(address) __tsan_release((void *)(address))
#else
#define PH_TSAN_IGNORE_BEGIN() ((void)0)
#define PH_TSAN_IGNORE_END() ((void)0)
#define PH_TSAN_ACQUIRE(address) ((void)0)
#define PH_TSAN_RELEASE(address) ((void)0)
#endif

#endif
