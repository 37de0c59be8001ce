/* Files with an action on each line. */
#include "base/remote.h"
#include "log.h"
#include "roles/common/formats/scan/files.h"

#define REPEATED_READS_MAX 8u
#define CHUNK_BYTES ((uint64_t)1 << 20)
#define LINE_MIB_MAX 64u
#define COMMITS_AHEAD 64u /* remote ones that are fetched at once */

struct sc_error *sc_delta_corrupt(const struct sc_delta_visitor *v, const char *problem) {
    const char *path = sc_arena_str(v->log->a, v->path).p;
    const char *unit = sc_str_ends(v->path, SC_STR(".json")) ? "line" : "row";
    SC_TRY_ALLOC(path);
    return SC_ERR(DELTA_LOG_CORRUPT, {"path", path}, {"reason", SC_F("%s %" PRIu64 " %s", unit, v->line, problem)});
}

struct lines {
    struct sc_delta_visitor *visitor;
    struct sc_buf pending; /* read, but not yet visited */
    struct sc_arena scratch;
    bool has_action;
};

static struct sc_error *visit_line(struct lines *l, struct sc_str line) {
    struct sc_delta_visitor *v = l->visitor;
    const struct sc_json_tree *root;
    v->line++;
    if (!line.n || (line.p[0] && !sc_str_trim(line).n))
        return NULL;
    sc_arena_reset(&l->scratch);
    SC_TRY(sc_json_tree_parse(&l->scratch, line, &root));
    if (!root || root->kind != JK_OBJECT)
        return sc_delta_corrupt(v, "is not a JSON object");
    l->has_action = true;
    for (const struct sc_json_tree *action = root->first; action; action = action->next)
        if (action->kind != JK_NULL)
            SC_TRY(v->visit(v, action));
    return NULL;
}

static struct sc_error *visit_pending(struct lines *l, bool is_last) {
    struct sc_str rest = {(const char *)l->pending.p, l->pending.n};
    while (rest.n && !l->visitor->skips_rest) {
        const char *end = memchr(rest.p, '\n', rest.n);
        const size_t n = end ? (size_t)(end - rest.p) : rest.n;
        if (n > (size_t)LINE_MIB_MAX << 20) {
            l->visitor->line++;
            return sc_delta_corrupt(l->visitor, SC_F("is longer than %u MiB", LINE_MIB_MAX));
        }
        if (!end && !is_last)
            break;
        SC_TRY(visit_line(l, sc_str_sub(rest, 0, n)));
        rest = sc_str_sub(rest, n + (end != NULL), rest.n);
    }
    memmove(l->pending.p, rest.p, rest.n);
    l->pending.n = rest.n;
    return NULL;
}

static struct sc_error *read_lines(struct lines *l, const struct sc_table_file *f) {
    struct sc_delta_visitor *v = l->visitor;
    for (uint64_t off = 0; off < f->size && !v->skips_rest; off += CHUNK_BYTES) {
        const size_t n = SC_MIN(f->size - off, CHUNK_BYTES);
        unsigned char *to = sc_buf_reserve(&l->pending, n);
        SC_TRY_ALLOC(to);
        SC_TRY(sc_cancel_check(v->log->env.cancel));
        SC_TRY(sc_reader_env_read(&v->log->env, f->file, off, to, n));
        l->pending.n += n;
        SC_TRY(visit_pending(l, off + n == f->size));
    }
    if (!l->has_action)
        return SC_ERR(DELTA_LOG_CORRUPT, {"path", f->path.p}, {"reason", "the file is empty"});
    return v->end_commit ? v->end_commit(v) : NULL;
}

static struct sc_error *read_commit(struct sc_delta_visitor *v, const struct sc_delta_commit *commit) {
    struct lines l = {v};
    struct sc_table_file *f;
    SC_TRY(sc_table_file_get(&v->log->env, commit->file, NULL, &f));
    *v = (struct sc_delta_visitor){v->visit,
                                   v->end_commit,
                                   v->log,
                                   v->copies_files,
                                   .version = commit->version,
                                   .path = commit->file.path,
                                   .scratch = &l.scratch};
    struct sc_error *e = read_lines(&l, f);
    v->scratch = NULL;
    sc_table_file_put(f);
    sc_buf_free(&l.pending);
    sc_arena_free(&l.scratch);
    return e;
}

bool sc_delta_reads_again(struct sc_error **e, unsigned *count) {
    if (!*e || (*e)->cls != SC_E_FILE_CHANGED || ++*count > REPEATED_READS_MAX)
        return false;
    sc_error_free(*e);
    *e = NULL;
    return true;
}

struct sc_error *sc_delta_read_commits(struct sc_delta_visitor *v, const struct sc_delta_commit *commits, size_t n) {
    const struct sc_storage *s = v->log->env.storage;
    const bool is_remote = sc_storage_is_remote(s, v->log->directory);
    struct sc_error *e = NULL;
    while (n && !e) {
        struct sc_prefetch *ahead[COMMITS_AHEAD] = {0};
        const size_t count = SC_MIN(n, (size_t)COMMITS_AHEAD);
        for (size_t i = 0; is_remote && i < count && !e; i++) {
            const struct sc_file_info *f = &commits[n - 1 - i].file;
            const struct sc_split whole = {f->path, 0, f->size, f->size, f->mtime_us, f->version};
            e = sc_prefetch_bytes(&whole, 1, &v->log->env, &ahead[i]);
        }
        for (size_t i = 0; i < count; i++) {
            if (!e)
                e = read_commit(v, &commits[--n]);
            if (ahead[i])
                s->remote->release(s->self, ahead[i]);
        }
    }
    return e;
}
