/* Members follow in the order of objects.h. A string has a byte before it, which is 0 if it is absent. */
#include "encoding.h"

static void put_text(struct sc_buf *b, struct sc_str text) {
    sc_put_u8(b, text.p != NULL);
    if (text.p)
        sc_put_str(b, text);
}

static struct sc_str get_text(struct sc_reader *r) {
    return sc_get_u8(r) ? sc_get_str(r) : (struct sc_str){0};
}

static void *get_array(struct sc_arena *a, struct sc_reader *r, size_t each, size_t *ret_n) {
    const size_t n = sc_get_count(r, 1);
    void *v = sc_arena_zalloc(a, n, each);
    r->failed |= !v;
    *ret_n = v ? n : 0;
    return v;
}

void sc_metastore_put_names(struct sc_buf *b, const struct sc_metastore_names *names) {
    sc_put_varint(b, names->n);
    for (size_t i = 0; i < names->n; i++)
        put_text(b, names->v[i]);
}

static struct sc_metastore_names get_names(struct sc_arena *a, struct sc_reader *r) {
    struct sc_metastore_names names = {0};
    names.v = get_array(a, r, sizeof *names.v, &names.cap);
    for (; names.n < names.cap; names.n++)
        names.v[names.n] = get_text(r);
    return names;
}

static void put_parameters(struct sc_buf *b, const struct sc_parameters *p) {
    sc_put_varint(b, p->n);
    for (size_t i = 0; i < p->n; i++) {
        put_text(b, p->v[i].key);
        put_text(b, p->v[i].value);
    }
}

static struct sc_parameters get_parameters(struct sc_arena *a, struct sc_reader *r) {
    struct sc_parameters p = {0};
    p.v = get_array(a, r, sizeof *p.v, &p.cap);
    for (; p.n < p.cap; p.n++) {
        p.v[p.n].key = get_text(r);
        p.v[p.n].value = get_text(r);
    }
    return p;
}

static void put_columns(struct sc_buf *b, const struct sc_metastore_columns *columns) {
    sc_put_varint(b, columns->n);
    for (size_t i = 0; i < columns->n; i++) {
        put_text(b, columns->v[i].name);
        put_text(b, columns->v[i].type);
        put_text(b, columns->v[i].comment);
    }
}

static struct sc_metastore_columns get_columns(struct sc_arena *a, struct sc_reader *r) {
    struct sc_metastore_columns c = {0};
    c.v = get_array(a, r, sizeof *c.v, &c.cap);
    for (; c.n < c.cap; c.n++) {
        c.v[c.n].name = get_text(r);
        c.v[c.n].type = get_text(r);
        c.v[c.n].comment = get_text(r);
    }
    return c;
}

static void put_storage(struct sc_buf *b, const struct sc_metastore_storage *s) {
    put_columns(b, &s->columns);
    put_text(b, s->location);
    put_text(b, s->input_format);
    put_text(b, s->output_format);
    put_text(b, s->serde);
    put_parameters(b, &s->serde_parameters);
    sc_put_svarint(b, s->n_buckets);
    sc_metastore_put_names(b, &s->bucket_columns);
    sc_metastore_put_names(b, &s->sort_columns);
    sc_put_u8(b, s->has_skew_directories);
}

static struct sc_metastore_storage get_storage(struct sc_arena *a, struct sc_reader *r) {
    struct sc_metastore_storage s = {get_columns(a, r)};
    s.location = get_text(r);
    s.input_format = get_text(r);
    s.output_format = get_text(r);
    s.serde = get_text(r);
    s.serde_parameters = get_parameters(a, r);
    s.n_buckets = sc_get_svarint(r);
    s.bucket_columns = get_names(a, r);
    s.sort_columns = get_names(a, r);
    s.has_skew_directories = sc_get_u8(r);
    return s;
}

void sc_metastore_put_database(struct sc_buf *b, const struct sc_metastore_database *d) {
    put_text(b, d->name);
    put_text(b, d->description);
    put_text(b, d->location);
    put_parameters(b, &d->parameters);
    put_text(b, d->owner);
}

void sc_metastore_get_database(struct sc_arena *a, struct sc_reader *r, struct sc_metastore_database *ret) {
    *ret = (struct sc_metastore_database){get_text(r)};
    ret->description = get_text(r);
    ret->location = get_text(r);
    ret->parameters = get_parameters(a, r);
    ret->owner = get_text(r);
}

void sc_metastore_put_table(struct sc_buf *b, const struct sc_metastore_table *t) {
    put_text(b, t->database);
    put_text(b, t->name);
    put_text(b, t->type);
    put_text(b, t->owner);
    sc_put_svarint(b, t->created_s);
    put_storage(b, &t->storage);
    put_columns(b, &t->partition_keys);
    put_parameters(b, &t->parameters);
    put_text(b, t->original_text);
    put_text(b, t->expanded_text);
}

void sc_metastore_get_table(struct sc_arena *a, struct sc_reader *r, struct sc_metastore_table *ret) {
    *ret = (struct sc_metastore_table){get_text(r)};
    ret->name = get_text(r);
    ret->type = get_text(r);
    ret->owner = get_text(r);
    ret->created_s = sc_get_svarint(r);
    ret->storage = get_storage(a, r);
    ret->partition_keys = get_columns(a, r);
    ret->parameters = get_parameters(a, r);
    ret->original_text = get_text(r);
    ret->expanded_text = get_text(r);
}

void sc_metastore_put_partition(struct sc_buf *b, const struct sc_metastore_partition *p) {
    struct sc_metastore_storage storage = p->storage;
    storage.columns.n = 0; /* they are not read */
    sc_metastore_put_names(b, &p->values);
    put_storage(b, &storage);
    put_parameters(b, &p->parameters);
}

void sc_metastore_get_partition(struct sc_arena *a, struct sc_reader *r, struct sc_metastore_partition *ret) {
    *ret = (struct sc_metastore_partition){get_names(a, r)};
    ret->storage = get_storage(a, r);
    ret->parameters = get_parameters(a, r);
}
