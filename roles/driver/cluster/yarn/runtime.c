#include "runtime.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include "net/sasl/sasl.h"
#include "sonames.h"

#define FILES_MAX 512u
#define TAR_BLOCK 512u

typedef ElfW(Ehdr) elf_header;
typedef ElfW(Phdr) elf_segment;
typedef ElfW(Dyn) elf_entry;

/* ---- files ---- */

/* Sections that no segment covers, such as debug information, follow the segments. 0: it is not such an ELF file. */
static size_t loaded_bytes(struct sc_str file) {
    elf_header header;
    if (file.n < sizeof header || memcmp(file.p, ELFMAG, SELFMAG) != 0)
        return 0;
    memcpy(&header, file.p, sizeof header);
    size_t end = header.e_phoff + header.e_phnum * sizeof(elf_segment);
    if (header.e_phentsize != sizeof(elf_segment) || header.e_phoff > file.n || end > file.n)
        return 0;
    for (size_t i = 0; i < header.e_phnum; i++) {
        elf_segment segment;
        memcpy(&segment, file.p + header.e_phoff + i * sizeof segment, sizeof segment);
        end = SC_MAX(end, (size_t)(segment.p_offset + segment.p_filesz));
    }
    return end >= sizeof header && end <= file.n ? end : 0;
}

static struct sc_error *add_file(struct sc_yarn_runtime *r, const char *name, const char *path) {
    struct stat status;
    SC_TRY_ALLOC(name);
    SC_TRY_ALLOC(sc_vec_reserve1(&r->mem, &r->files));
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    void *bytes =
        fd < 0 || fstat(fd, &status) ? MAP_FAILED : mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    const char *problem = bytes == MAP_FAILED ? strerror(errno) : NULL;
    if (fd >= 0)
        close(fd);
    if (bytes != MAP_FAILED) {
        const struct sc_str file = {bytes, (size_t)status.st_size};
        r->files.v[r->files.n++] = (struct sc_yarn_runtime_file){name, file, loaded_bytes(file)};
        problem = r->files.v[r->files.n - 1].kept_bytes ? NULL : "it is not an ELF file";
    }
    return problem ? SC_ERR(IO, {"action", "send to YARN"}, {"path", path}, {"reason", problem}) : NULL;
}

/* They only work with the node's own loader. */
static bool is_of_glibc(const char *soname) {
    static const char *const names[] = {"c", "m", "dl", "rt", "pthread", "resolv", "util", "anl", "mvec"};
    for (size_t i = 0; i < SC_COUNTOF(names); i++)
        if (sc_str_starts(sc_str_c(soname), sc_str_c(SC_F("lib%s.so", names[i]))))
            return true;
    return sc_str_starts(sc_str_c(soname), SC_STR("ld-")) || sc_str_starts(sc_str_c(soname), SC_STR("ld64."));
}

static const char *string_table(const struct link_map *object) {
    for (const elf_entry *entry = object->l_ld; entry->d_tag != DT_NULL; entry++)
        if (entry->d_tag == DT_STRTAB) /* the loader has relocated it, except on some architectures */
            return (const char *)(entry->d_un.d_ptr + (entry->d_un.d_ptr < object->l_addr ? object->l_addr : 0));
    return NULL;
}

static struct sc_error *add_library(struct sc_yarn_runtime *r, const char *soname);

static struct sc_error *add_dependencies(struct sc_yarn_runtime *r, const struct link_map *object) {
    const char *strings = string_table(object);
    for (const elf_entry *entry = object->l_ld; strings && entry->d_tag != DT_NULL; entry++)
        if (entry->d_tag == DT_NEEDED)
            SC_TRY(add_library(r, strings + entry->d_un.d_val));
    return NULL;
}

/* The loader knows best where a library is. One that is not installed here fails its feature there too. */
static struct sc_error *add_library(struct sc_yarn_runtime *r, const char *soname) {
    const char *name = sc_arena_printf(&r->mem, "lib/%s", soname);
    struct link_map *object = NULL;
    SC_TRY_ALLOC(name);
    for (size_t i = 0; i < r->files.n; i++)
        if (!strcmp(r->files.v[i].name, name))
            return NULL;
    if (is_of_glibc(soname) || strchr(soname, '/') || r->files.n >= FILES_MAX)
        return NULL;
    void *handle = dlopen(soname, RTLD_LAZY | RTLD_LOCAL | RTLD_NODELETE);
    if (!handle)
        return NULL;
    struct sc_error *e = dlinfo(handle, RTLD_DI_LINKMAP, &object) ? NULL : add_file(r, name, object->l_name);
    if (object && !e)
        e = add_dependencies(r, object);
    dlclose(handle);
    return e;
}

/* In a program of the C API they are those of libsparkc, which needs all that bin/sparkc does. */
static struct sc_error *add_linked_libraries(struct sc_yarn_runtime *r) {
    static const char anchor = 0;
    struct link_map *self = NULL;
    Dl_info info;
    if (!dladdr1(&anchor, &info, (void **)&self, RTLD_DL_LINKMAP) || !self)
        return SC_ERR(INTERNAL_ERROR, {"message", "The loader does not know libsparkc."});
    return add_dependencies(r, self);
}

/* False for the libraries that only masters, workers and the console load. */
static bool is_for_applications(const char *soname) {
    static const char *const others[] = {"libbpf.", "libedit.", "libnanomsg.", "libsystemd.", "libzookeeper_mt."};
    for (size_t i = 0; i < SC_COUNTOF(others); i++)
        if (sc_str_starts(sc_str_c(soname), sc_str_c(others[i])))
            return false;
    return true;
}

/* The master cannot register without the plug-in. Their own dependency, libcrypto, is among the other libraries. */
static struct sc_error *add_sasl_modules(struct sc_yarn_runtime *r) {
    const char *path = NULL;
    SC_TRY(sc_sasl_module_path(&r->mem, SC_SASL_PLUGIN, &path));
    SC_TRY(add_file(r, "lib/" SC_SASL_PLUGIN, path));
    SC_TRY(sc_sasl_module_path(&r->mem, SC_SASL_CIPHERS, &path));
    return access(path, F_OK) ? NULL : add_file(r, "lib/" SC_SASL_CIPHERS, path);
}

struct sc_error *sc_yarn_runtime_collect(const char *binary, struct sc_yarn_runtime *ret) {
    static const char *const lazy[] = {SC_SONAMES};
    XXH128_hash_t digest = {0};
    SC_TRY(add_file(ret, "bin/sparkc", binary));
    SC_TRY(add_linked_libraries(ret));
    for (size_t i = 0; i < SC_COUNTOF(lazy); i++)
        if (is_for_applications(lazy[i]))
            SC_TRY(add_library(ret, lazy[i]));
    SC_TRY(add_sasl_modules(ret));
    for (size_t i = 0; i < ret->files.n; i++) {
        const struct sc_yarn_runtime_file *f = &ret->files.v[i];
        const XXH128_hash_t parts[] = {digest, XXH3_128bits(f->name, strlen(f->name)),
                                       XXH3_128bits(f->bytes.p, f->kept_bytes)};
        digest = XXH3_128bits(parts, sizeof parts);
    }
    (void)snprintf(ret->digest, sizeof ret->digest, "%016" PRIx64 "%016" PRIx64, digest.high64, digest.low64);
    return NULL;
}

void sc_yarn_runtime_free(struct sc_yarn_runtime *r) {
    for (size_t i = 0; i < r->files.n; i++)
        munmap((void *)(uintptr_t)r->files.v[i].bytes.p, r->files.v[i].bytes.n);
    sc_arena_free(&r->mem);
}

/* ---- the archive ---- */

struct tar_header { /* POSIX's ustar; numbers are octal text */
    char name[100], mode[8], user[8], group[8], size[12], modified[12], checksum[8], type, link[100];
    char magic[6], version[2], rest[247];
};
_Static_assert(sizeof(struct tar_header) == TAR_BLOCK, "one block");

static struct tar_header describe(const struct sc_yarn_runtime_file *f) {
    struct tar_header h = {.mode = "0000755",
                           .user = "0000000",
                           .group = "0000000",
                           .modified = "00000000001",
                           .type = '0',
                           .magic = "ustar",
                           .version = {'0', '0'}};
    unsigned sum = 0;
    (void)snprintf(h.name, sizeof h.name, "%s", f->name);
    (void)snprintf(h.size, sizeof h.size, "%011zo", f->kept_bytes);
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++)
        sum += ((const unsigned char *)&h)[i];
    (void)snprintf(h.checksum, sizeof h.checksum, "%06o", sum);
    return h;
}

struct sc_error *sc_yarn_runtime_write(const struct sc_yarn_runtime *r, const struct sc_storage *storage,
                                       struct sc_sink *sink) {
    static const char zeros[2 * TAR_BLOCK] = {0};
    for (size_t i = 0; i < r->files.n; i++) {
        const struct sc_yarn_runtime_file *f = &r->files.v[i];
        const struct tar_header entry = describe(f);
        elf_header header;
        memcpy(&header, f->bytes.p, sizeof header);
        header.e_shoff = 0; /* the table of sections is not kept */
        header.e_shnum = header.e_shstrndx = 0;
        SC_TRY(storage->write(storage->self, sink, &entry, sizeof entry));
        SC_TRY(storage->write(storage->self, sink, &header, sizeof header));
        SC_TRY(storage->write(storage->self, sink, f->bytes.p + sizeof header, f->kept_bytes - sizeof header));
        SC_TRY(storage->write(storage->self, sink, zeros, -f->kept_bytes % TAR_BLOCK));
    }
    return storage->write(storage->self, sink, zeros, sizeof zeros);
}
