/* Appending to a file that may run out of disk: what writers of map output share, and readers of much of it. */
#ifndef SC_SHUFFLE_FILES_H
#define SC_SHUFFLE_FILES_H

#include <sys/uio.h>

#include "base/error.h"

/* Writes all of it; DISK_FULL and IO name the path. NULL stands for a file of sc_file_temporary: they name its directory. */
struct sc_error *sc_file_append(int fd, const char *path, const void *p, size_t n);
/* The same for at most IOV_MAX pieces, which it changes. */
struct sc_error *sc_file_append_pieces(int fd, const char *path, struct iovec *pieces, size_t n);
/* Reads exactly n bytes. NULL, or in a few constant words why not. */
const char *sc_file_read(int fd, void *to, size_t n, uint64_t offset);
/* Copies [off, off + len) of one file to the end of another. */
struct sc_error *sc_file_copy(int from, uint64_t off, uint64_t len, int to, const char *path);
/* A file that has no name: gone with its last descriptor. In the first of `dirs` that can hold one. */
struct sc_error *sc_file_temporary(const char *const *dirs, int *ret_fd);

#endif
