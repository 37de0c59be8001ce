/* Compiler attributes and tiny helpers that every other header may use. */
#ifndef SC_BASE_ATTR_H
#define SC_BASE_ATTR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define SC_NODISCARD __attribute__((warn_unused_result))
#define SC_PRINTF(fmt, args) __attribute__((format(printf, fmt, args)))
#define SC_LIKELY(x) __builtin_expect(!!(x), 1)
#define SC_UNLIKELY(x) __builtin_expect(!!(x), 0)
#define SC_COUNTOF(a) (sizeof(a) / sizeof((a)[0]))
#define SC_COLD __attribute__((cold)) /* paths that call it are optimized for size */
#define SC_NEVER_NULL __attribute__((returns_nonnull))
#define SC_UNUSED __attribute__((unused))
#define SC_API __attribute__((visibility("default")))

#define SC_MIN(a, b) ((a) < (b) ? (a) : (b))
#define SC_MAX(a, b) ((a) > (b) ? (a) : (b))

/* The struct that holds `member` at `ptr`. */
#define SC_CONTAINER_OF(ptr, type, member) ((type *)(void *)((char *)(ptr) - offsetof(type, member)))

#endif
