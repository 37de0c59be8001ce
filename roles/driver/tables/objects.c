#include "objects.h"

#include "base/names/name.h"
#include "provider.h"
#include "roles/common/formats/options/options.h"
#include "roles/common/conf/storage.h"
#include "roles/common/plan/table_formats.h"
#include "roles/common/serde/forms.h"
#include "roles/common/storage/path.h"
#include "roles/driver/compiler/subplan.h"
#include "source.h"

/* Takes the error. */
static bool has_succeeded(struct sc_run *x, struct sc_error *e) {
    if (!e)
        return true;
    sc_run_note_incomplete(x);
    sc_error_free(e);
    return false;
}

static const char *text_of(struct sc_run *x, struct sc_str s) {
    const char *text = s.n ? sc_arena_str(x->a, s).p : NULL;
    if (s.n && !text)
        sc_run_note_incomplete(x);
    return text;
}

static const char *join(struct sc_run *x, struct sc_name_parts name) {
    const char *text = sc_name_join(x->a, name, false).p;
    if (!text)
        sc_run_note_incomplete(x);
    return text;
}

/* The catalog names a table that is given by its path as spark_catalog.FORMAT.`PATH`. */
static const char *name_unless_path(struct sc_run *x, struct sc_name_parts name) {
    return !name.n || sc_names_table_path(name.v, name.n) ? NULL : join(x, name);
}

static const char *option_of(struct sc_run *x, const struct sc_table *t, const char *key) {
    const struct sc_option *o = key ? sc_option_find(t->options, t->n_options, key) : NULL;
    return o ? text_of(x, o->value) : NULL;
}

/* `is_located`: without a scheme it is local, and not of fs.defaultFS. */
static const char *absolute(struct sc_run *x, struct sc_str path, bool is_located) {
    if (!path.n)
        return NULL;
    struct sc_str whole = path;
    struct sc_error *e = is_located ? sc_run_absolute(x, &whole) : sc_run_locate(x, &whole);
    if (!e)
        e = sc_path_normalize(x->a, &whole);
    const char *text = text_of(x, e ? path : whole); /* the statement itself reports a bad path */
    sc_error_free(e);
    return text;
}

static void keep_storage_options(struct sc_run *x, struct sc_data_object *o) {
    struct sc_option *kept = NULL;
    uint32_t n = 0;
    for (uint32_t i = 0; i < o->n_options; i++)
        if (sc_is_file_system_key(o->options[i].key))
            has_succeeded(x, sc_options_append(x->a, &kept, &n, o->options[i].key, o->options[i].value));
    o->options = kept;
    o->n_options = n;
}

static struct sc_data_object describe(struct sc_run *x, const struct sc_provider *provider, const struct sc_table *t,
                                      const char *name) {
    struct sc_data_object o = {provider->object.kind,
                               name,
                               text_of(x, t->format),
                               .options = t->options,
                               .n_options = t->n_options,
                               .is_temporary = t->temporary,
                               .has_selector = t->selector.n > 0};
    const bool has_path = provider->describe || provider->capabilities & SC_PROVIDER_DIRECTORY;
    const char *path = t->path.n ? text_of(x, t->path) : option_of(x, t, "path");
    if (has_path) {
        o.kind = !name ? SC_OBJECT_PATH : t->temporary ? SC_OBJECT_VIEW : SC_OBJECT_TABLE;
        o.location = absolute(x, sc_str_c(path), t->path.n > 0);
    } else {
        o.location = provider->object.location_option ? option_of(x, t, provider->object.location_option) : path;
    }
    for (size_t i = 0; i < SC_COUNTOF(provider->object.name_options) && !o.external_name; i++)
        o.external_name = option_of(x, t, provider->object.name_options[i]);
    if (provider->describe) {
        o.format = provider->name;
        keep_storage_options(x, &o);
    }
    return o;
}

struct sc_data_object sc_object_of_table(struct sc_run *x, const struct sc_table *t) {
    struct sc_name_parts parts = {0};
    if (t->name.n && !has_succeeded(x, sc_table_name_parts(x->a, t, &parts)))
        parts = (struct sc_name_parts){&t->name, 1};
    const char *name = name_unless_path(x, parts);
    if (t->is_view)
        return (struct sc_data_object){SC_OBJECT_VIEW, name, .is_temporary = t->temporary};
    return describe(x, sc_provider_of(x->s, t->format, SC_USE_TABLE), t, name);
}

struct sc_data_object sc_object_in(struct sc_run *x, enum sc_object_kind kind, const struct sc_namespace *ns,
                                   struct sc_str name) {
    const struct sc_str catalog = sc_namespace_catalog(ns);
    struct sc_name_parts whole = {&catalog, 1};
    if (!has_succeeded(x, sc_name_append(x->a, &whole, ns->name)) ||
        !has_succeeded(x, sc_name_append(x->a, &whole, (struct sc_name_parts){&name, name.n > 0})))
        return (struct sc_data_object){kind};
    /* spark_catalog keeps its names in lower case. */
    const char *text = kind == SC_OBJECT_TABLE ? name_unless_path(x, whole) : join(x, whole);
    if (text && !sc_namespace_is_named(ns))
        text = sc_name_lower(x->a, sc_str_c(text)).p;
    return (struct sc_data_object){kind == SC_OBJECT_TABLE && !text ? SC_OBJECT_PATH : kind, text};
}

void sc_change_describe_table(struct sc_run *x, const struct sc_table *t) {
    const struct sc_data_object object = sc_object_of_table(x, t);
    sc_change_describe(x, &object);
}

struct sc_error *sc_change_begin_table(struct sc_run *x, enum sc_change_operation operation, const struct sc_table *t) {
    const struct sc_data_object object = sc_object_of_table(x, t);
    SC_TRY(sc_change_begin(x, operation, &object));
    sc_change_describe(x, &object);
    return NULL;
}

/* ---- reads ---- */

/* A relation of a table is named as by sc_table_name, which a remark on its version may follow. */
static const char *name_of_relation(struct sc_run *x, const struct sc_relation *r) {
    struct sc_str quoted = r->name;
    struct sc_name_parts parts;
    if (!sc_str_starts(quoted, SC_STR("`")))
        return NULL;
    while (quoted.p[quoted.n - 1] != '`')
        quoted.n--;
    struct sc_error *e = sc_name_split(x->a, quoted, &parts);
    const char *name = e ? text_of(x, quoted) : name_unless_path(x, parts);
    sc_error_free(e);
    return name;
}

static void note_files(struct sc_run *x, const struct sc_table *t) {
    struct sc_data_object o = sc_object_of_table(x, t);
    sc_run_note_read(x, &o);
    for (uint32_t i = 0; i < t->dataframe.n_more_paths && sc_run_wants_reads(x); i++) {
        o.location = absolute(x, t->dataframe.more_paths[i], true);
        sc_run_note_read(x, &o);
    }
}

static void note_stream(struct sc_run *x, const struct sc_stream_input *input) {
    const struct sc_stream_read *from = &input->read;
    const struct sc_table given = {.format = from->format,
                                   .path = from->path,
                                   .options = (struct sc_option *)(uintptr_t)from->options, /* not written */
                                   .n_options = from->n_options};
    const struct sc_data_object o = input->table
                                        ? sc_object_of_table(x, input->table)
                                        : describe(x, sc_provider_of(x->s, from->format, SC_USE_SOURCE), &given, NULL);
    sc_run_note_read(x, &o);
}

/* Datasets and generated rows are no objects. */
static void note_relation(struct sc_run *x, const struct sc_relation *r) {
    if (r->backing.stream) {
        note_stream(x, r->backing.stream);
    } else if (r->backing.table && !r->is_versioned) {
        note_files(x, r->backing.table);
    } else if (r->backing.provider && r->backing.provider->open) {
        const struct sc_table given = {.format = r->format, .options = r->options, .n_options = r->n_options};
        struct sc_data_object o =
            describe(x, r->backing.provider, r->backing.table ? r->backing.table : &given, name_of_relation(x, r));
        if (!r->backing.table && !o.name && !o.external_name)
            o.external_name = text_of(x, r->name);
        sc_run_note_read(x, &o);
    }
}

struct walk {
    struct sc_rewriter rewriter; /* first */
    struct sc_run *x;
};

static struct sc_error *visit(struct sc_rewriter *rewriter, const struct sc_logical *n, const struct sc_logical **ret) {
    struct sc_run *x = ((struct walk *)rewriter)->x;
    const struct sc_relation *r = n->op == SC_L_RELATION ? n->relation.rel : NULL;
    *ret = sc_run_wants_reads(x) ? NULL : n;
    if (r && !*ret)
        note_relation(x, r);
    return NULL;
}

static void note_view(struct sc_run *x, const struct sc_fact *view) {
    struct sc_name_parts name = view->full_name;
    const struct sc_fact_request *asked = &view->what;
    const struct sc_str parts[] = {SC_STR(SC_CATALOG_NAME), asked->n_parts > 1 ? asked->parts[1] : asked->schema,
                                   asked->parts[2]};
    if (!name.n)
        name = view->of_session ? (struct sc_name_parts){parts + 2, 1} : (struct sc_name_parts){parts, 3};
    const char *text = join(x, name);
    if (text && !view->full_name.n)
        text = sc_name_lower(x->a, sc_str_c(text)).p;
    sc_run_note_read(x, &(struct sc_data_object){SC_OBJECT_VIEW, text, .is_temporary = !view->lasting});
}

void sc_run_note_reads(struct sc_run *x, const struct sc_logical *plan) {
    if (!sc_run_wants_reads(x))
        return;
    struct sc_arena copies = {0}; /* the walk is a rewrite, whose result is not needed */
    struct walk walk = {{&copies, visit, .enters_subplans = true}, x};
    for (size_t i = 0; i < x->facts.n; i++)
        if (x->facts.v[i].kind == SC_FACT_VIEW)
            note_view(x, &x->facts.v[i]);
    has_succeeded(x, sc_rewrite(&walk.rewriter, plan, &plan));
    sc_arena_free(&copies);
}
