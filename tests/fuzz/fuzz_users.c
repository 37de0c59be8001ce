/* A users file. One that is refused must let nobody in, and a user who is let in has a name and is not revoked. */
#include <sys/mman.h>
#include <unistd.h>

#include "net/secure/users.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size) {
    const int fd = memfd_create("users", MFD_CLOEXEC);
    struct sc_users *users;
    struct sc_user user;
    if (fd < 0 || write(fd, data, size) != (ssize_t)size)
        abort();
    struct sc_error *e = sc_users_open(SC_F("/proc/self/fd/%d", fd), &users);
    if (sc_users_find(users, SC_STR("t"), &user) && (e || !*user.name || sc_users_is_revoked(users, &user)))
        abort();
    sc_error_free(e);
    sc_users_free(users);
    close(fd);
    return 0;
}
