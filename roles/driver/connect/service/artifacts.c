/* Artifacts: files that a client uploads into its session's directory. They never change once they are stored. */
#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "roles/common/storage/storage.h"
#include "service.h"

#define NAME_BYTES_MAX 1024u
#define ARTIFACTS_MAX 100000u /* of a session */
#define CACHE_PREFIX "cache/"

typedef Connect__AddArtifactsResponse__ArtifactSummary summary;

struct artifact {
    uint64_t bytes;
    uint32_t crc;
};

/* One call of AddArtifacts, and the artifact that it is receiving. */
struct upload {
    struct sc_request *request;
    SC_VEC(summary *) summaries;
    char *name, *temporary; /* temporary NULL: between artifacts */
    int fd;
    struct artifact received;
    uint64_t total_bytes; /* reserved in the session */
    int64_t chunks_left;
    bool intact;
};

/* ---- names and paths ---- */

static struct sc_error *bad_name(const char *name, const char *reason) {
    return SC_ERR(INVALID_ARGUMENT, {"what", SC_F("Invalid artifact name '%s'", name)}, {"reason", reason});
}

static struct sc_error *check_name(const char *name) {
    static const char *const stored[] = {CACHE_PREFIX, "pyfiles/", "files/", "archives/"};
    struct sc_str s = sc_str_c(name);
    bool known = false;
    if (s.n > NAME_BYTES_MAX)
        return bad_name(name, SC_F("it is longer than %u bytes", NAME_BYTES_MAX));
    if (sc_str_starts(s, SC_STR("jars/")) || sc_str_starts(s, SC_STR("classes/")))
        return SC_ERR(ARTIFACT_JVM, {"name", name});
    if (sc_str_starts(s, SC_STR("forward_to_fs/")))
        return SC_ERR(UNSUPPORTED_FEATURE, {"feature", "copyFromLocalToFs; copy the file with the system's own tools"});
    for (size_t i = 0; i < SC_COUNTOF(stored); i++)
        known |= sc_str_starts(s, sc_str_c(stored[i]));
    if (!known)
        return bad_name(name, "it must begin with cache/, pyfiles/, files/ or archives/");
    for (const char *part = name;; part++) {
        size_t n = strcspn(part, "/");
        if (n <= 2 && strspn(part, ".") >= n)
            return bad_name(name, "a part of it is empty, '.' or '..'");
        part += n;
        if (!*part)
            return NULL;
    }
}

/* NULL: out of memory. */
static char *path_of(struct sc_arena *a, const struct sc_connect_session *s, const char *name) {
    return sc_arena_printf(a, "%s/artifacts-%s/%s", s->server->options.scratch_dir, s->server_side_id.text, name);
}

const char *sc_artifacts_directory(struct sc_arena *a, const struct sc_connect_session *s) {
    return path_of(a, s, "");
}

static struct sc_error *make_parent(const char *path) {
    const struct sc_storage *local = sc_storage_local();
    return local->make_dir(local->self, (struct sc_str){path, (size_t)(strrchr(path, '/') - path)});
}

static struct sc_error *io_error(const char *action, const char *path) {
    return SC_ERR(IO, {"action", action}, {"path", path}, {"reason", strerror(errno)});
}

/* Requires the mutex, or a session that nobody else has. */
static struct sc_error *add_entry(struct sc_connect_session *s, const char *name, struct artifact artifact) {
    struct artifact *copy = SC_NEW(&s->artifact_mem, struct artifact);
    if (!copy || !sc_map_put(&s->artifact_mem, &s->artifacts, sc_str_c(name), copy))
        return sc_error_no_memory();
    *copy = artifact;
    s->artifact_bytes += artifact.bytes;
    return NULL;
}

/* ---- AddArtifacts ---- */

static struct sc_error *reserve(struct upload *u, uint64_t bytes) {
    struct sc_connect_session *s = u->request->session;
    uint64_t most = (uint64_t)sc_connect_setting(s->server, SC_K_CONNECT_ARTIFACT_BYTES);
    pthread_mutex_lock(&s->server->mutex);
    bool fits = bytes <= most && s->artifact_bytes <= most - bytes && s->artifacts.live < ARTIFACTS_MAX;
    u->total_bytes = fits ? bytes : 0;
    s->artifact_bytes += u->total_bytes;
    s->has_directory = true;
    pthread_mutex_unlock(&s->server->mutex);
    if (fits)
        return NULL;
    return SC_ERR(CONNECT_LIMIT, {"limit", SC_F("%" PRIu64 " bytes in %u artifacts of a session", most, ARTIFACTS_MAX)},
                  {"remedy", "read large data from files, or raise spark.sparkc.connect.artifacts.maxSize"});
}

static void discard(struct upload *u) {
    struct sc_connect_session *s = u->request->session;
    if (u->temporary) {
        close(u->fd);
        unlink(u->temporary);
    }
    pthread_mutex_lock(&s->server->mutex);
    s->artifact_bytes -= u->total_bytes;
    pthread_mutex_unlock(&s->server->mutex);
    u->temporary = NULL;
    u->total_bytes = 0;
}

static struct sc_error *begin(struct upload *u, const char *name, int64_t total_bytes, int64_t chunks) {
    struct sc_request *r = u->request;
    if (u->temporary)
        return sc_request_invalid(SC_F("the artifact %s lacks its last chunks", u->name));
    if (total_bytes < 0 || chunks < 0 || u->summaries.n >= ARTIFACTS_MAX)
        return sc_request_invalid("an artifact has a negative size, or the call has too many");
    SC_TRY(check_name(name ? name : ""));
    SC_TRY(reserve(u, (uint64_t)total_bytes));
    char *temporary = path_of(&r->mem, r->session, "upload-XXXXXX");
    SC_TRY_ALLOC(temporary);
    SC_TRY_ALLOC(u->name = sc_arena_strdup(&r->mem, name));
    SC_TRY(make_parent(temporary));
    u->fd = mkostemp(temporary, O_CLOEXEC);
    if (u->fd < 0)
        return io_error("create", temporary);
    u->temporary = temporary;
    u->received = (struct artifact){0};
    u->chunks_left = SC_MAX(chunks, (int64_t)1);
    u->intact = true;
    return NULL;
}

/* With the mutex. Uploading the same content again is fine, and a cached blob is named by its content. */
static struct sc_error *store(struct upload *u, const char *path) {
    struct sc_connect_session *s = u->request->session;
    const struct artifact *old = sc_map_get(&s->artifacts, sc_str_c(u->name));
    if (old && old->bytes == u->received.bytes && old->crc == u->received.crc)
        return NULL;
    if (old)
        return SC_ERR(ARTIFACT_EXISTS, {"normalizedRemoteRelativePath", u->name});
    if (rename(u->temporary, path))
        return io_error("store the artifact", u->name);
    return add_entry(s, u->name, u->received);
}

/* An artifact with a wrong checksum is dropped, and the response says so. */
static struct sc_error *finish(struct upload *u) {
    struct sc_request *r = u->request;
    summary *m = sc_wire_new(&r->mem, &connect__add_artifacts_response__artifact_summary__descriptor);
    char *path = path_of(&r->mem, r->session, u->name);
    if (!m || !path || !sc_vec_push(&r->mem, &u->summaries, m))
        return sc_error_no_memory();
    if (u->received.bytes != u->total_bytes)
        return sc_request_invalid(SC_F("the artifact %s is shorter than announced", u->name));
    m->name = u->name;
    m->has_is_crc_successful = true;
    m->is_crc_successful = u->intact;
    if (u->intact) {
        SC_TRY(make_parent(path));
        pthread_mutex_lock(&r->server->mutex);
        struct sc_error *e = store(u, path);
        pthread_mutex_unlock(&r->server->mutex);
        SC_TRY(e);
    }
    discard(u);
    return NULL;
}

static struct sc_error *add_chunk(struct upload *u, const Connect__AddArtifactsRequest__ArtifactChunk *m) {
    ProtobufCBinaryData data = m ? m->data : (ProtobufCBinaryData){0};
    if (!u->temporary)
        return sc_request_invalid("a chunk belongs to no artifact");
    if (data.len > u->total_bytes - u->received.bytes)
        return sc_request_invalid(SC_F("the artifact %s is longer than announced", u->name));
    uLong crc = data.len ? crc32_z(0, data.data, data.len) : 0;
    u->intact &= (int64_t)crc == (m ? m->crc : 0);
    u->received.crc = (uint32_t)crc32_combine(u->received.crc, crc, (z_off_t)data.len);
    u->received.bytes += data.len;
    for (size_t done = 0; done < data.len;) {
        ssize_t n = write(u->fd, data.data + done, data.len - done);
        if (n < 0 && errno != EINTR)
            return io_error("write", u->temporary);
        done += n < 0 ? 0 : (size_t)n;
    }
    return --u->chunks_left ? NULL : finish(u);
}

static struct sc_error *add_message(struct upload *u, const Connect__AddArtifactsRequest *m) {
    if (!sc_str_eqc(sc_str_c(m->session_id), u->request->session_id))
        return sc_request_invalid("the messages of AddArtifacts name different sessions");
    switch (m->payload_case) {
    case CONNECT__ADD_ARTIFACTS_REQUEST__PAYLOAD_BATCH:
        for (size_t i = 0; i < m->batch->n_artifacts; i++) {
            const Connect__AddArtifactsRequest__SingleChunkArtifact *one = m->batch->artifacts[i];
            SC_TRY(begin(u, one->name, one->data ? (int64_t)one->data->data.len : 0, 1));
            SC_TRY(add_chunk(u, one->data));
        }
        return NULL;
    case CONNECT__ADD_ARTIFACTS_REQUEST__PAYLOAD_BEGIN_CHUNK:
        SC_TRY(begin(u, m->begin_chunk->name, m->begin_chunk->total_bytes, m->begin_chunk->num_chunks));
        return add_chunk(u, m->begin_chunk->initial_chunk);
    case CONNECT__ADD_ARTIFACTS_REQUEST__PAYLOAD_CHUNK:
        return add_chunk(u, m->chunk);
    default:
        return sc_request_invalid("AddArtifacts has no payload");
    }
}

static struct sc_error *receive(struct upload *u, const Connect__AddArtifactsRequest *m, struct sc_arena *message_mem) {
    const struct sc_call_stream *stream = u->request->stream;
    for (;;) {
        struct sc_str bytes;
        SC_TRY(add_message(u, m));
        SC_TRY(stream->read(stream->self, &bytes));
        if (!bytes.p)
            return u->temporary ? sc_request_invalid(SC_F("the artifact %s lacks its last chunks", u->name)) : NULL;
        sc_arena_reset(message_mem);
        SC_TRY(sc_wire_unpack(message_mem, &connect__add_artifacts_request__descriptor, bytes, (void *)&m));
    }
}

struct sc_error *sc_rpc_add_artifacts(struct sc_request *r, const Connect__AddArtifactsRequest *m) {
    Connect__AddArtifactsResponse response = CONNECT__ADD_ARTIFACTS_RESPONSE__INIT;
    struct upload u = {.request = r};
    struct sc_arena message_mem = {0};
    struct sc_error *e = receive(&u, m, &message_mem);
    sc_arena_free(&message_mem);
    discard(&u);
    response.artifacts = u.summaries.v;
    response.n_artifacts = u.summaries.n;
    return e ? e : sc_request_reply(r, &response.base);
}

/* ---- using them ---- */

static bool find(struct sc_request *r, const char *name, struct artifact *ret) {
    pthread_mutex_lock(&r->server->mutex);
    const struct artifact *found = sc_map_get(&r->session->artifacts, sc_str_c(name));
    if (found)
        *ret = *found;
    pthread_mutex_unlock(&r->server->mutex);
    return found != NULL;
}

struct sc_error *sc_rpc_artifact_status(struct sc_request *r, const Connect__ArtifactStatusesRequest *m) {
    typedef Connect__ArtifactStatusesResponse__StatusesEntry entry;
    Connect__ArtifactStatusesResponse response = CONNECT__ARTIFACT_STATUSES_RESPONSE__INIT;
    SC_TRY_ALLOC(response.statuses = SC_NEW_N(&r->mem, entry *, m->n_names));
    for (size_t i = 0; i < m->n_names; i++) {
        struct artifact unused;
        entry *x = sc_wire_new(&r->mem, &connect__artifact_statuses_response__statuses_entry__descriptor);
        SC_TRY_ALLOC(x);
        SC_TRY_ALLOC(x->value =
                         sc_wire_new(&r->mem, &connect__artifact_statuses_response__artifact_status__descriptor));
        x->key = m->names[i];
        x->value->has_exists = true;
        x->value->exists = find(r, m->names[i], &unused);
        response.statuses[response.n_statuses++] = x;
    }
    return sc_request_reply(r, &response.base);
}

struct sc_str sc_artifacts_cached(void *request, struct sc_str hash) {
    struct sc_request *r = request;
    struct artifact artifact;
    char *name = sc_arena_printf(&r->mem, CACHE_PREFIX SC_STR_FMT, SC_STR_ARG(hash));
    char *path = name && find(r, name, &artifact) ? path_of(&r->mem, r->session, name) : NULL;
    if (!path || !sc_vec_reserve1(&r->mem, &r->mappings))
        return (struct sc_str){0};
    if (!artifact.bytes)
        return SC_STR("");
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return (struct sc_str){0};
    void *p = mmap(NULL, artifact.bytes, PROT_READ, MAP_PRIVATE, fd, 0);
    close(fd);
    if (p == MAP_FAILED)
        return (struct sc_str){0};
    return r->mappings.v[r->mappings.n++] = (struct sc_str){p, artifact.bytes};
}

void sc_artifacts_unmap(struct sc_request *r) {
    for (size_t i = 0; r->mappings.v && i < r->mappings.n; i++)
        munmap(sc_wire_borrow(r->mappings.v[i].p), r->mappings.v[i].n);
}

struct sc_error *sc_artifacts_clone(struct sc_request *r, struct sc_connect_session *to) {
    const struct sc_map *from = &r->session->artifacts;
    struct sc_error *e = NULL;
    pthread_mutex_lock(&r->server->mutex);
    for (uint32_t i = 0; !e && i < from->n; i++)
        e = add_entry(to, from->entries[i].key.p, *(const struct artifact *)from->entries[i].value);
    pthread_mutex_unlock(&r->server->mutex);
    SC_TRY(e);
    to->has_directory = to->artifacts.n > 0;
    for (uint32_t i = 0; i < to->artifacts.n; i++) {
        const char *name = to->artifacts.entries[i].key.p;
        char *old_path = path_of(&r->mem, r->session, name), *new_path = path_of(&r->mem, to, name);
        if (!old_path || !new_path)
            return sc_error_no_memory();
        SC_TRY(make_parent(new_path));
        if (link(old_path, new_path))
            return io_error("link", new_path);
    }
    return NULL;
}

/* What cannot be removed now goes with the server's scratch directory. */
void sc_artifacts_free(struct sc_connect_session *s) {
    const struct sc_storage *local = sc_storage_local();
    const char *directory = s->has_directory ? path_of(&s->artifact_mem, s, "") : NULL;
    if (directory)
        sc_error_free(local->remove(local->self, (struct sc_str){directory, strlen(directory) - 1}));
    sc_arena_free(&s->artifact_mem);
}
