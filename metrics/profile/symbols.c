#include "symbols.h"

#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

struct function {
    uintptr_t start, end;
    const char *name, *file; /* file: NULL for an external one */
};

struct sc_symbols {
    const unsigned char *image;
    size_t image_bytes;
    struct function *functions; /* by start */
    size_t n;
};

/* NULL unless the file has these bytes, aligned for any of ELF's structures. */
static const void *part(const struct sc_symbols *s, uint64_t offset, uint64_t bytes, size_t alignment) {
    const bool fits = offset <= s->image_bytes && bytes <= s->image_bytes - offset && offset % alignment == 0;
    return fits ? s->image + offset : NULL;
}

static int compare_starts(const void *left, const void *right) {
    const struct function *a = left;
    const struct function *b = right;
    return (a->start > b->start) - (a->start < b->start);
}

/* The local symbols of a source file follow its STT_FILE. */
static void read_table(struct sc_symbols *s, const Elf64_Shdr *table, const Elf64_Shdr *strings, uintptr_t bias) {
    const Elf64_Sym *symbols = part(s, table->sh_offset, table->sh_size, sizeof(uint64_t));
    const char *names = part(s, strings->sh_offset, strings->sh_size, 1);
    const size_t n = table->sh_size / sizeof *symbols;
    const char *file = NULL;
    if (!symbols || !names || !n || !strings->sh_size || names[strings->sh_size - 1])
        return;
    s->functions = calloc(n, sizeof *s->functions);
    for (const Elf64_Sym *x = symbols; s->functions && x < symbols + n; x++) {
        const char *name = x->st_name < strings->sh_size ? names + x->st_name : "";
        if (ELF64_ST_TYPE(x->st_info) == STT_FILE)
            file = *name ? name : NULL;
        const char *owner = ELF64_ST_BIND(x->st_info) == STB_LOCAL ? file : NULL;
        if (ELF64_ST_TYPE(x->st_info) == STT_FUNC && x->st_size && *name)
            s->functions[s->n++] = (struct function){bias + x->st_value, bias + x->st_value + x->st_size, name, owner};
    }
    if (s->n)
        qsort(s->functions, s->n, sizeof *s->functions, compare_starts);
}

static void read_image(struct sc_symbols *s, uintptr_t bias) {
    const Elf64_Ehdr *header = part(s, 0, sizeof *header, 1);
    if (!header || memcmp(header->e_ident, ELFMAG, SELFMAG) != 0 || header->e_ident[EI_CLASS] != ELFCLASS64)
        return;
    const Elf64_Shdr *sections = part(s, header->e_shoff, header->e_shnum * sizeof *sections, sizeof(uint64_t));
    for (size_t i = 0; sections && i < header->e_shnum && !s->functions; i++)
        if (sections[i].sh_type == SHT_SYMTAB && sections[i].sh_link < header->e_shnum)
            read_table(s, &sections[i], &sections[sections[i].sh_link], bias);
}

static const struct function *find(const struct sc_symbols *s, uintptr_t address) {
    size_t low = 0;
    size_t high = s->n;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        if (s->functions[middle].start <= address)
            low = middle + 1;
        else
            high = middle;
    }
    return low && address < s->functions[low - 1].end ? &s->functions[low - 1] : NULL;
}

struct sc_symbols *sc_symbols_load(void) {
    static const char marker = 0;
    struct sc_symbols *s = calloc(1, sizeof *s);
    struct link_map *object = NULL;
    struct stat file;
    Dl_info info;
    if (!s || !dladdr1(&marker, &info, (void **)&object, RTLD_DL_LINKMAP) || !object)
        return s;
    const int fd = open(object->l_name[0] ? object->l_name : "/proc/self/exe", O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return s;
    void *image = fstat(fd, &file) ? MAP_FAILED : mmap(NULL, (size_t)file.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (image == MAP_FAILED)
        return s;
    s->image = image;
    s->image_bytes = (size_t)file.st_size;
    read_image(s, object->l_addr);
    const struct function *self = find(s, (uintptr_t)sc_symbols_load);
    if (!self || strcmp(self->name, __func__) != 0) /* an upgrade has replaced the library */
        s->n = 0;
    return s;
}

void sc_symbols_free(struct sc_symbols *s) {
    if (!s)
        return;
    if (s->image)
        munmap((void *)(uintptr_t)s->image, s->image_bytes);
    free(s->functions);
    free(s);
}

bool sc_symbols_put(const struct sc_symbols *s, uintptr_t address, struct sc_buf *out) {
    const struct function *f = find(s, address);
    Dl_info info;
    if (f) { /* without the suffix of a compiler's clone, such as .isra.0 */
        sc_put_bytes(out, f->name, strcspn(f->name, "."));
        if (f->file)
            sc_put_fmt(out, " (%s)", f->file);
        return true;
    }
    if (!dladdr((const void *)address, &info) || !info.dli_fname) /* NOLINT(performance-no-int-to-ptr) */
        return false;
    const char *slash = strrchr(info.dli_fname, '/');
    sc_put_fmt(out, info.dli_sname ? "%s" : "[%s]",
               info.dli_sname ? info.dli_sname
               : slash        ? slash + 1
                              : info.dli_fname);
    return true;
}
