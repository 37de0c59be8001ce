/* Artifacts: files that a client uploads into its session's directory. They never change once they are stored.
 * All but the cached blobs are shared with the executors. */
#include <errno.h>
#include <fcntl.h>
#include <libdeflate.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "roles/common/plan/record.h"
#include "roles/common/proto/artifacts.h"
#include "roles/common/storage/storage.h"
#include "roles/driver/app/side_data.h"
#include "service.h"
#include "roles/common/conf/refusals/refusals.h"

#define NAME_BYTES_MAX 1024u
#define ARTIFACTS_MAX 100000u /* of a session */
#define CACHE_PREFIX "cache/"
#define BROADCAST_PREFIX "broadcasts/"
#define ARCHIVE_PREFIX "archives/"

typedef Connect__AddArtifactsResponse__ArtifactSummary summary;

struct artifact {
    uint64_t bytes;
    uint32_t crc;
    struct sc_artifact_digest digest; /* empty for a cached blob */
};

/* One call of AddArtifacts, and the artifact that it is receiving. */
struct upload {
    crypto_generichash_state hash;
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

static bool has_prefix(const char *name, const char *prefix) {
    return sc_str_starts(sc_str_c(name), sc_str_c(prefix));
}

/* Where Python workers find it in the session's directory: an archive may end with "#alias". NULL: nowhere. */
static const char *target_of(const char *name) {
    if (has_prefix(name, CACHE_PREFIX) || has_prefix(name, BROADCAST_PREFIX))
        return NULL;
    const char *alias = has_prefix(name, ARCHIVE_PREFIX) ? strchr(name, '#') : NULL;
    return (alias ? alias : strchr(name, '/')) + 1;
}

static struct sc_error *check_parts(const char *name, const char *path) {
    for (const char *part = path;; part++) {
        size_t n = strcspn(part, "/");
        if (n <= 2 && strspn(part, ".") >= n)
            return bad_name(name, "a part of it is empty, '.' or '..'");
        part += n;
        if (!*part)
            return NULL;
    }
}

static struct sc_error *check_name(const char *name) {
    static const char *const stored[] = {CACHE_PREFIX,     "pyfiles/", "files/",  ARCHIVE_PREFIX,
                                         BROADCAST_PREFIX, "jars/",    "classes/"};
    struct sc_str s = sc_str_c(name);
    bool known = false;
    if (s.n > NAME_BYTES_MAX)
        return bad_name(name, SC_F("it is longer than %u bytes", NAME_BYTES_MAX));
    if (sc_str_starts(s, SC_STR("forward_to_fs/")))
        return sc_refuse(SC_REFUSAL_COPY_TO_FS);
    for (size_t i = 0; i < SC_COUNTOF(stored); i++)
        known |= sc_str_starts(s, sc_str_c(stored[i]));
    if (!known)
        return bad_name(name, "it must begin with cache/, pyfiles/, files/, archives/, broadcasts/, jars/ or classes/");
    SC_TRY(check_parts(name, name));
    return target_of(name) ? check_parts(name, target_of(name)) : NULL;
}

char *sc_artifacts_path(struct sc_arena *a, const struct sc_connect_session *s, const char *name) {
    return sc_arena_printf(a, "%s/artifacts-%s/%s", s->server->options.scratch_dir, s->server_side_id.text, name);
}

static struct sc_error *make_parent(const char *path) {
    const struct sc_storage *local = sc_storage_local();
    return local->make_dir(local->self, (struct sc_str){path, (size_t)(strrchr(path, '/') - path)});
}

static void unshare_artifact(const struct sc_connect_session *s, const struct artifact *artifact) {
    if (artifact->digest.text[0])
        sc_app_unshare(s->server->options.app, artifact->digest.text);
}

/* A worker's field is the digest followed by the name. */
static struct sc_error *announce(struct sc_connect_session *s, const char *name, struct artifact *artifact) {
    char field[sizeof artifact->digest.text + NAME_BYTES_MAX];
    const size_t before = s->artifact_record.n;
    snprintf(field, sizeof field, "%s%s", artifact->digest.text, name);
    sc_record_put(&s->artifact_record, "artifact", sc_str_c(field));
    if (!s->artifact_record.failed &&
        sc_map_put(&s->artifact_mem, &s->artifact_targets, sc_str_c(target_of(name)), artifact))
        return NULL;
    s->artifact_record.n = before;
    return sc_error_no_memory();
}

/* Requires the mutex, or a session that nobody else has. */
static struct sc_error *add_entry(struct sc_connect_session *s, const char *name, const char *path,
                                  struct artifact artifact) {
    struct artifact *copy = SC_NEW(&s->artifact_mem, struct artifact);
    SC_TRY_ALLOC(copy);
    *copy = artifact;
    if (artifact.digest.text[0])
        SC_TRY(sc_app_share(s->server->options.app, artifact.digest.text, path, s->server->options.scratch_dir));
    if (!sc_map_put(&s->artifact_mem, &s->artifacts, sc_str_c(name), copy)) {
        unshare_artifact(s, copy);
        return sc_error_no_memory();
    }
    s->artifact_bytes += artifact.bytes;
    return target_of(name) ? announce(s, name, copy) : NULL;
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
    if (!sc_str_starts(sc_str_c(name), SC_STR("cache/"))) /* the rows of a large local DataFrame */
        SC_TRY(sc_request_check(r, SC_PRIVILEGE_RUN_CODE, "to add an artifact"));
    SC_TRY(reserve(u, (uint64_t)total_bytes));
    char *temporary = sc_artifacts_path(&r->mem, r->session, "upload-XXXXXX");
    SC_TRY_ALLOC(temporary);
    SC_TRY_ALLOC(u->name = sc_arena_strdup(&r->mem, name));
    SC_TRY(make_parent(temporary));
    u->fd = mkostemp(temporary, O_CLOEXEC);
    if (u->fd < 0)
        return sc_error_io("create", temporary);
    u->temporary = temporary;
    u->received = (struct artifact){0};
    sc_artifact_digest_begin(&u->hash);
    u->chunks_left = SC_MAX(chunks, (int64_t)1);
    u->intact = true;
    return NULL;
}

static bool is_same(const struct artifact *a, const struct artifact *b) {
    return a->bytes == b->bytes && a->crc == b->crc && !strcmp(a->digest.text, b->digest.text);
}

/* With the mutex. Uploading the same content again is fine, and a cached blob is named by its content. */
static struct sc_error *store(struct upload *u, const char *path) {
    struct sc_connect_session *s = u->request->session;
    const struct artifact *old = sc_map_get(&s->artifacts, sc_str_c(u->name));
    const char *target = target_of(u->name);
    const struct artifact *rival = target ? sc_map_get(&s->artifact_targets, sc_str_c(target)) : NULL;
    if (old && is_same(old, &u->received))
        return NULL;
    if (old || (rival && !is_same(rival, &u->received)))
        return SC_ERR(ARTIFACT_EXISTS, {"normalizedRemoteRelativePath", u->name});
    if (rename(u->temporary, path))
        return sc_error_io("store the artifact", u->name);
    return add_entry(s, u->name, path, u->received);
}

/* An artifact with a wrong checksum is dropped, and the response says so. */
static struct sc_error *finish(struct upload *u) {
    struct sc_request *r = u->request;
    summary *m = sc_wire_new(&r->mem, &connect__add_artifacts_response__artifact_summary__descriptor);
    char *path = sc_artifacts_path(&r->mem, r->session, u->name);
    if (!m || !path || !sc_vec_push(&r->mem, &u->summaries, m))
        return sc_error_no_memory();
    if (u->received.bytes != u->total_bytes)
        return sc_request_invalid(SC_F("the artifact %s is shorter than announced", u->name));
    m->name = u->name;
    m->has_is_crc_successful = true;
    m->is_crc_successful = u->intact;
    if (!has_prefix(u->name, CACHE_PREFIX))
        u->received.digest = sc_artifact_digest_end(&u->hash);
    if (has_prefix(u->name, BROADCAST_PREFIX))
        SC_TRY_ALLOC(m->sparkc_digest = sc_arena_strdup(&r->mem, u->received.digest.text));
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
    uLong crc = data.len ? libdeflate_crc32(0, data.data, data.len) : 0;
    u->intact &= (int64_t)crc == (m ? m->crc : 0);
    u->received.crc = (uint32_t)crc32_combine(u->received.crc, crc, (z_off_t)data.len);
    u->received.bytes += data.len;
    if (data.len && !has_prefix(u->name, CACHE_PREFIX))
        crypto_generichash_update(&u->hash, data.data, data.len);
    for (size_t done = 0; done < data.len;) {
        ssize_t n = write(u->fd, data.data + done, data.len - done);
        if (n < 0 && errno != EINTR)
            return sc_error_io("write", u->temporary);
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
    char *path = name && find(r, name, &artifact) ? sc_artifacts_path(&r->mem, r->session, name) : NULL;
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

static struct sc_error *destroy(struct sc_request *r, const char *name) {
    struct sc_connect_session *s = r->session;
    const char *path = sc_artifacts_path(&r->mem, s, name);
    SC_TRY_ALLOC(path);
    pthread_mutex_lock(&r->server->mutex);
    const struct artifact *artifact = sc_map_remove(&s->artifacts, sc_str_c(name));
    if (artifact)
        s->artifact_bytes -= artifact->bytes;
    pthread_mutex_unlock(&r->server->mutex);
    if (artifact) {
        unlink(path);
        unshare_artifact(s, artifact);
    }
    return NULL;
}

struct sc_error *sc_artifacts_release(struct sc_request *r, struct sc_str id) {
    const bool destroys = sc_str_starts(id, SC_STR("destroy:" BROADCAST_PREFIX));
    struct artifact artifact;
    if (!destroys && !sc_str_starts(id, SC_STR("unpersist:" BROADCAST_PREFIX)))
        return NULL;
    const char *text = sc_arena_strndup(&r->mem, id.p, id.n);
    SC_TRY_ALLOC(text);
    const char *name = strchr(text, ':') + 1;
    if (destroys)
        return destroy(r, name);
    if (find(r, name, &artifact))
        sc_app_evict(r->server->options.app, artifact.digest.text);
    return NULL;
}

/* Broadcast variables stay with the session that can destroy them; all sessions can read them by their digest. */
static struct sc_error *clone_entry(struct sc_request *r, const struct sc_map_entry *entry,
                                    struct sc_connect_session *to) {
    const char *name = entry->key.p;
    if (!entry->value || has_prefix(name, BROADCAST_PREFIX))
        return NULL;
    char *old_path = sc_artifacts_path(&r->mem, r->session, name), *new_path = sc_artifacts_path(&r->mem, to, name);
    if (!old_path || !new_path)
        return sc_error_no_memory();
    to->has_directory = true;
    SC_TRY(make_parent(new_path));
    if (link(old_path, new_path))
        return sc_error_io("link", new_path);
    return add_entry(to, name, new_path, *(const struct artifact *)entry->value);
}

struct sc_error *sc_artifacts_clone(struct sc_request *r, struct sc_connect_session *to) {
    const struct sc_map *from = &r->session->artifacts;
    pthread_mutex_lock(&r->server->mutex);
    const uint32_t n = from->n;
    struct sc_map_entry *entries = SC_NEW_N(&r->mem, struct sc_map_entry, n);
    if (entries && n)
        memcpy(entries, from->entries, n * sizeof *entries);
    pthread_mutex_unlock(&r->server->mutex);
    SC_TRY_ALLOC(entries);
    for (uint32_t i = 0; i < n; i++)
        SC_TRY(clone_entry(r, &entries[i], to));
    return NULL;
}

/* What cannot be removed now goes with the server's scratch directory. */
void sc_artifacts_free(struct sc_connect_session *s) {
    const struct sc_storage *local = sc_storage_local();
    const char *directory = s->has_directory ? sc_artifacts_path(&s->artifact_mem, s, "") : NULL;
    if (directory)
        sc_error_free(local->remove(local->self, (struct sc_str){directory, strlen(directory) - 1}));
    for (uint32_t i = 0; i < s->artifacts.n; i++)
        if (s->artifacts.entries[i].value)
            unshare_artifact(s, s->artifacts.entries[i].value);
    sc_app_evict_session(s->server->options.app, s->server_side_id.text);
    sc_buf_free(&s->artifact_record);
    sc_arena_free(&s->artifact_mem);
}
