#include "base/remote.h"
#include "base/utf8.h"
#include "private.h"
#include "roles/common/formats/io/recode.h"
#include "roles/common/storage/losses.h"

#define FILES_MAX 64u
#define SHOWN_BYTES 60u
#define DROPPED_ROWS_MAX 20u /* that are named */
#define FIRST_SAMPLE_BYTES ((size_t)64 << 10)
#define OTHER_SAMPLE_BYTES ((size_t)8 << 10)
#define FETCHED_BYTES ((size_t)128 << 10) /* of a remote file: what is read at once if it is compressed */
#define TAIL_BYTES ((size_t)4 << 10)
#define ENABLED_SCALE 16u /* larger samples are worth their time when results depend on them */

bool sc_detect_supports(const char *format) {
    return !strcmp(format, "csv") || !strcmp(format, "json") || !strcmp(format, "xml") || !strcmp(format, "text");
}

bool sc_detect_is_among(struct sc_str word, const char *const *words, size_t n) {
    for (size_t i = 0; i < n; i++)
        if (sc_str_ieqc(word, words[i]))
            return true;
    return false;
}

struct sc_error *sc_detect_set(struct sc_detection *d, const char *key, const char *value) {
    const struct sc_option option = {sc_str_c(key), sc_str_c(value)};
    SC_TRY_ALLOC(sc_vec_push(&d->scratch, &d->found, option));
    return NULL;
}

void sc_detect_misread(const struct sc_detection *d, const char *remedy, const char *cause, ...) {
    char text[SC_WARNING_MAX_BYTES / 2];
    va_list args;
    if (d->enabled)
        return;
    va_start(args, cause);
    (void)vsnprintf(text, sizeof text, cause, args);
    va_end(args);
    sc_warn_of_loss(d->env->warner, SC_STR_FMT ": %s. Use the option %s%sautoDetect true.", SC_STR_ARG(d->table->name),
                    text, remedy ? remedy : "", remedy ? ", or " : "");
}

void sc_detect_ambiguous(const struct sc_detection *d, const char *format, ...) {
    char text[SC_WARNING_MAX_BYTES / 2];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    sc_warn_of_loss(d->env->warner, SC_STR_FMT ": %s.", SC_STR_ARG(d->table->name), text);
}

struct sc_str sc_detect_shown(struct sc_str line) {
    size_t n = 0;
    while (n < line.n && n < SHOWN_BYTES && line.p[n] != '\n' && line.p[n] != '\r')
        n++;
    line.n = n;
    line.n -= sc_utf8_incomplete_tail(line);
    while (!sc_utf8_is_valid(line))
        line.n--;
    return line;
}

void sc_detect_dropped(struct sc_detection *d, const struct sc_file_sample *sample, const char *what,
                       struct sc_str line) {
    if (!d->enabled || d->n_dropped++ > DROPPED_ROWS_MAX)
        return;
    if (d->n_dropped > DROPPED_ROWS_MAX)
        sc_warn(d->env->warner, SC_STR_FMT ": autoDetect skips more such rows.", SC_STR_ARG(d->table->name));
    else
        sc_warn(d->env->warner, SC_STR_FMT ": autoDetect skips %s in " SC_STR_FMT ": " SC_STR_FMT,
                SC_STR_ARG(d->table->name), what, SC_STR_ARG(sample->name), SC_STR_ARG(sc_detect_shown(line)));
}

/* ---- samples ---- */

static struct sc_error *read_text(struct sc_detection *d, const struct sc_file_info *file, struct sc_str encoding,
                                  uint64_t offset, size_t max_bytes, struct sc_str *ret) {
    struct sc_stream stream;
    size_t n = 0;
    char *buf = sc_arena_alloc(&d->scratch, max_bytes + SC_WINDOW_SLACK);
    SC_TRY_ALLOC(buf);
    SC_TRY(sc_stream_open(d->env, *file, encoding, offset, &stream));
    struct sc_error *e = sc_stream_read(&stream, buf, max_bytes, &n);
    sc_stream_close(&stream);
    SC_TRY(e);
    memset(buf + n, 0, SC_WINDOW_SLACK);
    *ret = (struct sc_str){buf, n};
    return NULL;
}

static struct sc_error *read_start(struct sc_detection *d, const struct sc_file_info *file, struct sc_str encoding,
                                   size_t max_bytes, struct sc_file_sample *sample) {
    SC_TRY(read_text(d, file, encoding, 0, max_bytes, &sample->text));
    sample->complete = sample->text.n < max_bytes;
    return NULL;
}

/* Totals stand at the end. */
static bool needs_tail(const struct sc_detection *d, const struct sc_file_info *file) {
    return strcmp(d->table->format, "csv") == 0 && file->size > TAIL_BYTES && sc_pack_of(file->path) == SC_PACK_NONE;
}

/* The bytes are not decoded, which suits the encodings that extend ASCII. */
static struct sc_error *read_tail(struct sc_detection *d, const struct sc_file_info *file,
                                  struct sc_file_sample *sample) {
    struct sc_str text = {0};
    if (sample->complete || !needs_tail(d, file))
        return NULL;
    SC_TRY(read_text(d, file, (struct sc_str){0}, file->size - TAIL_BYTES, TAIL_BYTES, &text));
    if (!memchr(text.p, 0, text.n))
        sample->tail = sc_str_sub(text, strcspn(text.p, "\r\n"), text.n);
    return NULL;
}

static struct sc_str given_encoding(const struct sc_detection *d) {
    const struct sc_option *given = sc_detect_given(d, "encoding");
    if (!given)
        given = sc_detect_given(d, "charset");
    return given ? given->value : (struct sc_str){0};
}

/* Each encoding is named once a table, with the first file that has it. An empty one: the file is not valid UTF-8. */
static struct sc_error *report_encoding(struct sc_detection *d, struct sc_str file, struct sc_str encoding) {
    for (size_t i = 0; i < d->encodings.n; i++)
        if (sc_str_eq(d->encodings.v[i], encoding))
            return NULL;
    SC_TRY_ALLOC(sc_vec_push(&d->scratch, &d->encodings, encoding));
    if (!encoding.n)
        sc_detect_ambiguous(d, SC_STR_FMT " is not valid UTF-8. Name its encoding in the option encoding",
                            SC_STR_ARG(file));
    else if (d->enabled && !given_encoding(d).n)
        sc_warn(d->env->warner,
                SC_STR_FMT ": " SC_STR_FMT " is read as " SC_STR_FMT ", which is a guess, and in one task. Name the "
                           "encoding in the option encoding to confirm or correct it.",
                SC_STR_ARG(d->table->name), SC_STR_ARG(file), SC_STR_ARG(encoding));
    else
        sc_detect_ambiguous(d,
                            SC_STR_FMT " is not valid UTF-8 but is read as that. It seems to be in " SC_STR_FMT
                                       ". Use the option encoding '" SC_STR_FMT
                                       "', or autoDetect true without encoding",
                            SC_STR_ARG(file), SC_STR_ARG(encoding), SC_STR_ARG(encoding));
    return NULL;
}

/* The encoding of a sample that was read as bytes; empty for UTF-8. */
static struct sc_error *find_encoding(struct sc_detection *d, const struct sc_file_sample *sample, struct sc_str *ret) {
    const bool is_xml = strcmp(d->table->format, "xml") == 0, is_json = strcmp(d->table->format, "json") == 0;
    char *room = sc_arena_alloc(&d->scratch, SC_ENCODING_NAME_BYTES);
    SC_TRY_ALLOC(room);
    SC_TRY(sc_encoding_sniff(is_xml    ? SC_SNIFF_XML
                             : is_json ? SC_SNIFF_JSON
                                       : SC_SNIFF_NOTHING,
                             sample->text, room, ret));
    if (ret->n) /* the format's own rules tell */
        return NULL;
    SC_TRY(sc_encoding_sniff(SC_SNIFF_AUTO, sample->text, room, ret));
    return ret->n ? report_encoding(d, sample->name, *ret) : NULL;
}

static struct sc_error *make_valid(struct sc_detection *d, struct sc_file_sample *sample) {
    struct sc_buf valid = {0};
    if (sc_str_starts(sample->text, SC_STR("\xef\xbb\xbf")))
        sample->text = sc_str_sub(sample->text, 3, sample->text.n);
    if (!sample->complete)
        sample->text.n -= sc_utf8_incomplete_tail(sample->text);
    if (sc_utf8_is_valid(sample->text))
        return NULL;
    SC_TRY(report_encoding(d, sample->name, SC_STR("")));
    sc_utf8_repair(&valid, sample->text);
    char *copy = valid.failed ? NULL : sc_arena_zalloc(&d->scratch, valid.n + SC_WINDOW_SLACK, 1);
    if (copy)
        sample->text = (struct sc_str){memcpy(copy, valid.p, valid.n), valid.n};
    sc_buf_free(&valid);
    return copy ? NULL : sc_error_no_memory();
}

static struct sc_error *take_sample(struct sc_detection *d, const struct sc_file_info *file) {
    const char *slash = memrchr(file->path.p, '/', file->path.n);
    size_t name_at = slash ? (size_t)(slash - file->path.p) + 1 : 0;
    struct sc_file_sample sample = {.name = sc_str_sub(file->path, name_at, file->path.n)};
    size_t max_bytes = (d->samples.n ? OTHER_SAMPLE_BYTES : FIRST_SAMPLE_BYTES) * (d->enabled ? ENABLED_SCALE : 1);
    struct sc_str encoding = given_encoding(d);
    if (sc_recode_is_utf8(encoding)) {
        SC_TRY(read_start(d, file, (struct sc_str){0}, max_bytes, &sample));
        SC_TRY(find_encoding(d, &sample, &encoding));
    }
    if (encoding.n)
        SC_TRY(read_start(d, file, encoding, max_bytes, &sample));
    SC_TRY(make_valid(d, &sample));
    SC_TRY(read_tail(d, file, &sample));
    d->has_unseen_ends |= !sample.complete && !sample.tail.n;
    if (sample.text.n)
        SC_TRY_ALLOC(sc_vec_push(&d->scratch, &d->samples, sample));
    return NULL;
}

/* Keeps only the errors that reading the table would not report better. */
static struct sc_error *unless_reported_later(const struct sc_detection *d, struct sc_error *e) {
    if (!e || e->cls == SC_E_OUT_OF_MEMORY)
        return e;
    sc_error_free(e);
    return sc_cancel_check(d->env->cancel);
}

/* Spread evenly, with the first and the last file. */
static const struct sc_file_info *sampled_file(const struct sc_detection *d, uint64_t i, uint32_t n) {
    return &d->table->files[i ? i * (d->table->n_files - 1) / (n - 1) : 0];
}

static struct sc_error *prefetch_ends(const struct sc_detection *d, const struct sc_file_info *file,
                                      struct sc_prefetch **ret) {
    const struct sc_storage *s = d->env->storage;
    const struct sc_byte_range ends[] = {{0, FETCHED_BYTES}, {file->size - SC_MIN(file->size, TAIL_BYTES), TAIL_BYTES}};
    struct sc_file *f;
    if (!file->size || !sc_storage_is_remote(s, file->path))
        return NULL;
    SC_TRY(s->remote->open_listed(s->self, file, &f));
    struct sc_error *e = s->remote->prefetch(s->self, f, ends, needs_tail(d, file) ? 2 : 1, 0, ret);
    s->close(s->self, f);
    return e;
}

static struct sc_error *take_samples(struct sc_detection *d) {
    const uint32_t n = SC_MIN(d->table->n_files, FILES_MAX);
    struct sc_prefetch *ahead[FILES_MAX] = {0};
    struct sc_error *e = NULL;
    d->has_unseen_ends = n < d->table->n_files;
    for (uint32_t i = 0; i < n && n > 1 && !e; i++)
        e = unless_reported_later(d, prefetch_ends(d, sampled_file(d, i, n), &ahead[i]));
    for (uint32_t i = 0; i < n; i++) {
        if (!e && sampled_file(d, i, n)->size)
            e = unless_reported_later(d, take_sample(d, sampled_file(d, i, n)));
        if (ahead[i])
            d->env->storage->remote->release(d->env->storage->self, ahead[i]);
    }
    return e;
}

/* ---- the table ---- */

static struct sc_error *examine(struct sc_detection *d) {
    SC_TRY(take_samples(d));
    if (!given_encoding(d).n)
        SC_TRY(sc_detect_set(d, "encoding", SC_ENCODING_AUTO));
    if (!d->samples.n)
        return NULL;
    if (strcmp(d->table->format, "csv") == 0)
        return unless_reported_later(d, sc_detect_csv(d));
    if (strcmp(d->table->format, "json") == 0)
        return sc_detect_json(d);
    return strcmp(d->table->format, "xml") == 0 ? sc_detect_xml(d) : NULL;
}

static struct sc_error *add_found(struct sc_arena *a, const struct sc_detection *d, struct sc_option **options,
                                  uint32_t *n) {
    struct sc_option *all = SC_NEW_N(a, struct sc_option, *n + d->found.n);
    SC_TRY_ALLOC(all);
    memcpy(all, *options, *n * sizeof *all);
    *options = all;
    for (size_t i = 0; i < d->found.n; i++) {
        struct sc_option copy = {sc_arena_str(a, d->found.v[i].key), sc_arena_str(a, d->found.v[i].value)};
        if (!copy.key.p || !copy.value.p)
            return sc_error_no_memory();
        all[(*n)++] = copy;
    }
    return NULL;
}

static struct sc_error *copy_detected(struct sc_arena *a, const struct sc_detection *d, struct sc_detected *ret) {
    ret->flags = d->flags;
    SC_TRY_ALLOC((ret->skip_lines = sc_arena_str(a, d->skip_lines)).p);
    SC_TRY_ALLOC(ret->styles = SC_NEW_N(a, struct sc_detected_style, d->styles.n));
    for (; ret->n_styles < d->styles.n; ret->n_styles++) {
        struct sc_detected_style *copy = &ret->styles[ret->n_styles];
        *copy = d->styles.v[ret->n_styles];
        SC_TRY_ALLOC((copy->column = sc_arena_str(a, copy->column)).p);
    }
    return NULL;
}

struct sc_error *sc_detect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_detect_table *table,
                           struct sc_option **options, uint32_t *n_options, struct sc_detected *ret) {
    struct sc_detection d = {.env = env, .table = table, .given = *options, .n_given = *n_options};
    if (!sc_detect_supports(table->format))
        return NULL;
    const struct sc_option *option = sc_detect_given(&d, "autoDetect");
    const struct sc_option *choice = option ? option : sc_detect_given(&d, SC_DETECT_SETTING);
    if (choice)
        SC_TRY(sc_option_bool(choice, &d.enabled));
    if (!d.enabled && (option || !env->warner)) /* autoDetect false also says that the options are as intended */
        return NULL;
    struct sc_error *e = examine(&d);
    if (!e && d.enabled)
        e = add_found(a, &d, options, n_options);
    if (!e && d.enabled)
        e = copy_detected(a, &d, ret);
    sc_arena_free(&d.scratch);
    return e;
}
