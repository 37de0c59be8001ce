/* The settings of FAIR scheduling, and Spark's allocation file. */
#include "private.h"
#include "roles/common/conf/storage.h"
#include "roles/common/serde/xml/dom.h"
#include "roles/common/storage/storage.h"

#define FILE_BYTES_MAX ((uint64_t)1 << 20)
#define POOLS_MAX 4096u
#define WARNINGS_MAX 100u

struct allocation_file {
    struct sc_app *app;
    const char *path;
    struct sc_arena scratch;
};

static struct sc_error *invalid(enum sc_conf_key key, const char *value, const char *reason) {
    return SC_ERR(CONFIG_INVALID, {"confValue", value}, {"confName", sc_conf_info(key)->key},
                  {"source", "configuration"}, {"reason", reason});
}

static bool parse_mode(struct sc_str text, bool *ret_is_fair) {
    *ret_is_fair = sc_str_ieqc(text, "FAIR");
    return *ret_is_fair || sc_str_ieqc(text, "FIFO");
}

/* Of the first child with this name, trimmed; empty if there is none. */
static struct sc_str text_of(const struct sc_xml_node *parent, const char *name, bool is_attribute) {
    for (const struct sc_xml_node *n = parent->child; n; n = n->next)
        if (n->is_attribute == is_attribute && sc_str_eqc(n->name, name))
            return sc_str_trim(n->text);
    return SC_STR("");
}

static void warn_of_value(const struct allocation_file *f, const char *pool, const char *property, struct sc_str text,
                          const char *expected) {
    sc_warn(f->app->o.warner, "%s: the %s \"" SC_STR_FMT "\" of pool \"%s\" is not %s, so the default is used.",
            f->path, property, SC_STR_ARG(text), pool, expected);
}

/* The least valid value is also the default. */
static uint32_t read_count(const struct allocation_file *f, const struct sc_xml_node *node, const char *pool,
                           const char *property, uint32_t least) {
    const struct sc_str text = text_of(node, property, false);
    uint64_t value = 0;
    size_t i = 0;
    for (; i < text.n && text.p[i] >= '0' && text.p[i] <= '9' && value <= INT32_MAX; i++)
        value = value * 10 + (uint64_t)(text.p[i] - '0');
    if (i == text.n && value >= least && value <= INT32_MAX)
        return (uint32_t)value;
    if (text.n)
        warn_of_value(f, pool, property, text, SC_F("an integer from %" PRIu32 " to %d", least, INT32_MAX));
    return least;
}

static struct sc_error *read_pool(const struct allocation_file *f, const struct sc_xml_node *node,
                                  struct sc_fair_pool *ret) {
    const struct sc_str mode = text_of(node, "schedulingMode", false);
    SC_TRY_ALLOC(ret->name = sc_arena_str(&f->app->mem, text_of(node, "name", true)).p);
    if (!*ret->name)
        return invalid(SC_K_SCHEDULER_ALLOCATION_FILE, f->path, "a <pool> has no name attribute");
    if (sc_fair_find_pool(&f->app->fair, ret->name))
        return invalid(SC_K_SCHEDULER_ALLOCATION_FILE, f->path, SC_F("it defines the pool \"%s\" twice", ret->name));
    ret->weight = read_count(f, node, ret->name, "weight", 1);
    ret->min_share = read_count(f, node, ret->name, "minShare", 0);
    if (!parse_mode(mode, &ret->is_fair) && mode.n)
        warn_of_value(f, ret->name, "schedulingMode", mode, "FIFO or FAIR");
    for (const struct sc_xml_node *n = node->child; n; n = n->next)
        if (!n->is_attribute && !sc_str_eqc(n->name, "weight") && !sc_str_eqc(n->name, "minShare") &&
            !sc_str_eqc(n->name, "schedulingMode"))
            sc_warn(f->app->o.warner,
                    "%s: <" SC_STR_FMT "> of pool \"%s\" is ignored. A pool has weight, minShare and schedulingMode.",
                    f->path, SC_STR_ARG(n->name), ret->name);
    return NULL;
}

static bool is_pool(const struct sc_xml_node *n) {
    return !n->is_attribute && sc_str_eqc(n->name, "pool");
}

static struct sc_error *read_pools(struct allocation_file *f, struct sc_str text) {
    struct sc_fair_limits *fair = &f->app->fair;
    const struct sc_xml_node *root = NULL;
    struct sc_xml *xml;
    size_t n = 0;
    SC_TRY(sc_xml_open(&xml));
    struct sc_error *e = sc_xml_tree(xml, &f->scratch, text, &root);
    sc_xml_close(xml);
    SC_TRY(e);
    if (!root)
        return invalid(SC_K_SCHEDULER_ALLOCATION_FILE, f->path, "the file is not well-formed XML");
    for (const struct sc_xml_node *node = root->child; node; node = node->next)
        n += is_pool(node);
    if (n > POOLS_MAX)
        return invalid(SC_K_SCHEDULER_ALLOCATION_FILE, f->path, SC_F("it defines more than %u pools", POOLS_MAX));
    struct sc_fair_pool *pools = SC_NEW_N(&f->app->mem, struct sc_fair_pool, n);
    SC_TRY_ALLOC(fair->pools = pools);
    fair->n_pools = 0;
    for (const struct sc_xml_node *node = root->child; node; node = node->next) {
        if (!is_pool(node))
            continue;
        SC_TRY(read_pool(f, node, &pools[fair->n_pools]));
        fair->n_pools++;
    }
    return NULL;
}

static struct sc_error *read_text(struct allocation_file *f, struct sc_str *ret) {
    const struct sc_app_options *o = &f->app->o;
    const struct sc_storage *storage;
    struct sc_file *file;
    SC_TRY(sc_storage_with_conf(&f->scratch, o->storage ? o->storage : sc_storage_local(), o->conf, NULL, &storage));
    SC_TRY(storage->open(storage->self, sc_str_c(f->path), o->cancel, &file));
    const uint64_t size = storage->size(storage->self, file);
    char *text = size <= FILE_BYTES_MAX ? sc_arena_alloc(&f->scratch, (size_t)size + 1) : NULL;
    struct sc_error *e = text ? storage->read(storage->self, file, 0, text, (size_t)size, o->cancel) : NULL;
    storage->close(storage->self, file);
    if (size > FILE_BYTES_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", f->path}, {"reason", "it is larger than 1 MiB"});
    *ret = (struct sc_str){text, (size_t)size};
    return text ? e : sc_error_no_memory();
}

/* Beside spark-defaults.conf. */
static const char *default_path(struct sc_arena *a) {
    const char *directory = getenv("SPARK_CONF_DIR");
    const char *home = getenv("SPARK_HOME");
    if (!directory && home)
        return sc_arena_printf(a, "%s/conf/fairscheduler.xml", home);
    return sc_arena_printf(a, "%s/fairscheduler.xml", directory ? directory : "/etc/sparkc");
}

static struct sc_error *load(struct allocation_file *f) {
    const char *named = sc_conf_str(f->app->o.conf, SC_K_SCHEDULER_ALLOCATION_FILE);
    struct sc_str text = {0};
    SC_TRY_ALLOC(f->path = named ? named : default_path(&f->scratch));
    struct sc_error *e = read_text(f, &text);
    if (!e)
        return read_pools(f, text);
    if (!named)
        return sc_ignore_not_found(e);
    return sc_error_because(invalid(SC_K_SCHEDULER_ALLOCATION_FILE, named, "the file cannot be read"), e);
}

struct sc_error *sc_app_read_pools(struct sc_app *a) {
    static const struct sc_fair_pool without_file = {SC_DEFAULT_POOL, .weight = 1, .is_fair = true};
    const char *mode = sc_conf_str(a->o.conf, SC_K_SCHEDULER_MODE);
    if (!parse_mode(sc_str_trim(sc_str_c(mode)), &a->fair.is_on))
        return invalid(SC_K_SCHEDULER_MODE, mode, "expected FIFO or FAIR");
    if (!a->fair.is_on) {
        if (sc_conf_str(a->o.conf, SC_K_SCHEDULER_ALLOCATION_FILE))
            sc_warn(a->o.warner, "spark.scheduler.allocation.file has no effect without spark.scheduler.mode=FAIR.");
        a->fair.is_on = a->fair.is_by_user =
            a->o.is_shared && !sc_conf_explicit(a->o.conf, sc_conf_info(SC_K_SCHEDULER_MODE)->key);
        return NULL;
    }
    /* A query that is planned for one executor is one task, which would hold all slots to its end. */
    a->planned_executors = SC_MAX(a->planned_executors, 2u);
    a->fair.pools = &without_file;
    a->fair.n_pools = 1;
    struct allocation_file f = {.app = a};
    struct sc_error *e = load(&f);
    sc_arena_free(&f.scratch);
    return e;
}

void sc_app_check_pool(struct sc_app *a, const char *name) {
    if (!name || !*name || !strcmp(name, SC_DEFAULT_POOL) || sc_fair_find_pool(&a->fair, name))
        return;
    pthread_mutex_lock(&a->shared_lock);
    const bool is_new = a->unknown_pools.n < WARNINGS_MAX && !sc_map_get(&a->unknown_pools, sc_str_c(name)) &&
                        sc_map_put(&a->unknown_pools_mem, &a->unknown_pools, sc_str_c(name), a);
    pthread_mutex_unlock(&a->shared_lock);
    if (is_new && a->fair.is_on && !a->fair.is_by_user)
        sc_warn(a->o.warner,
                "The pool \"%s\" is not in spark.scheduler.allocation.file. It gets weight 1, minShare 0 and FIFO.",
                name);
    else if (is_new)
        sc_warn(a->o.warner, "The pool \"%s\" has no effect without spark.scheduler.mode=FAIR.", name);
}
