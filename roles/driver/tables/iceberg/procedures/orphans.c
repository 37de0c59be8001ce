/* remove_orphan_files. A file stays if the end of its path is that of a live one, however the rest is spelled. */
#include "base/calendar.h"
#include "base/remote.h"
#include "garbage.h"
#include "roles/common/storage/path.h"
#include "roles/driver/catalog/places.h"
#include "roles/driver/compiler/logical.h"
#include "roles/driver/tables/iceberg/catalog/metadata_file.h"
#include "roles/driver/tables/snapshot/walk.h"

#define ORPHAN_AGE_MS (3 * SC_DAY_US / 1000)
#define ORPHAN_AGE_MIN_MS (SC_DAY_US / 1000)

enum mismatch_mode { MISMATCH_ERROR, MISMATCH_IGNORE, MISMATCH_DELETE, MISMATCH_MODES };

struct search {
    struct sc_iceberg_invocation *c;
    const struct sc_iceberg_table *t;
    int64_t before_us;
    enum mismatch_mode mode;
    struct sc_texts directories;
    struct sc_iceberg_live live;
    struct sc_map prefixes; /* from the live paths without scheme and authority to the whole ones */
    size_t n_mismatches;
    struct sc_texts orphans;
};

/* A directory that a property names, or a link leads to, may be shared with other tables, so it is searched only on
 * request. */
static struct sc_error *choose_directories(const struct sc_iceberg_invocation *c, struct sc_texts *ret) {
    static const char *const kinds[] = {"data", "metadata"};
    const struct sc_iceberg_table *t = &c->t.table;
    const struct sc_value *location = sc_iceberg_argument(c, "location");
    struct sc_str wanted = t->root;
    if (!location->null && !location->s.n)
        return SC_ICEBERG_REFUSE(c, "the location is empty; leave it out to search the whole table");
    if (!location->null)
        SC_TRY(sc_iceberg_resolve(t, t->a, location->s, &wanted));
    SC_TRY(sc_path_normalize(t->a, &wanted));
    for (size_t i = 0; i < SC_COUNTOF(kinds); i++) {
        struct sc_iceberg_path own;
        SC_TRY(sc_iceberg_place(&c->t, kinds[i], SC_STR(""), &own));
        const bool is_inside = !location->null && sc_path_is_within(wanted, own.resolved, NULL);
        bool is_own;
        SC_TRY(sc_place_is_within(t->a, t->version.storage, own.resolved, t->root, &is_own, NULL));
        if (!sc_str_eq(own.resolved, t->root) && (is_inside || sc_path_is_within(own.resolved, wanted, NULL)) &&
            (is_inside || is_own))
            SC_TRY_ALLOC(sc_vec_push(t->a, ret, is_inside ? wanted : own.resolved));
    }
    return ret->n ? NULL : SC_ICEBERG_REFUSE(c, "the location is not in its directory for data or for metadata");
}

/* A renamed table keeps its directory, which the next table of its old name gets too. A directory for metadata that a
 * property names matters only if it is searched. */
static struct sc_error *check_sole_table(const struct search *s) {
    const struct sc_iceberg_table *t = s->t;
    const struct sc_str usual = sc_path_join(t->a, t->root, SC_STR("metadata"));
    struct sc_iceberg_path own;
    struct sc_str other;
    SC_TRY_ALLOC(usual.p);
    SC_TRY(sc_iceberg_place(&s->c->t, "metadata", SC_STR(""), &own));
    SC_TRY(sc_iceberg_find_other_table(t->x, &t->version, usual, &other));
    for (size_t i = 0; i < s->directories.n && !other.p && !sc_str_eq(own.resolved, usual); i++)
        if (sc_path_is_within(own.resolved, s->directories.v[i], NULL))
            SC_TRY(sc_iceberg_find_other_table(t->x, &t->version, own.resolved, &other));
    return other.p ? SC_ICEBERG_REFUSEF(s->c,
                                        "its directory also has the table of " SC_STR_FMT
                                        ", whose files would be taken for orphans. If that table was dropped, delete "
                                        "its metadata files. Otherwise copy one of the two to a LOCATION of its own",
                                        SC_STR_ARG(other))
                   : NULL;
}

static struct sc_error *read_mode(struct search *s) {
    static const char *const names[MISMATCH_MODES] = {"ERROR", "IGNORE", "DELETE"};
    const struct sc_value *mode = sc_iceberg_argument(s->c, "prefix_mismatch_mode");
    s->mode = MISMATCH_ERROR;
    while (!mode->null && s->mode < MISMATCH_MODES && !sc_str_ieqc(mode->s, names[s->mode]))
        s->mode++;
    return s->mode < MISMATCH_MODES ? NULL
                                    : SC_ICEBERG_REFUSE(s->c, "prefix_mismatch_mode must be ERROR, IGNORE or DELETE");
}

/* ---- schemes and authorities ---- */

static struct sc_str without_prefix(struct sc_str path) {
    return sc_str_sub(path, sc_uri_root(path).n, path.n);
}

static bool is_in_list(struct sc_str list, struct sc_str item) {
    for (size_t from = 0, end; from <= list.n; from = end + 1) {
        for (end = from; end < list.n && list.p[end] != ',';)
            end++;
        if (sc_str_ieq(sc_str_trim(sc_str_sub(list, from, end)), item))
            return true;
    }
    return false;
}

/* The keys of the map are lists of spellings, for which its values stand. */
static struct sc_str equivalent(const struct sc_value *map, struct sc_str text) {
    for (uint32_t i = 0; !map->null && i + 1 < map->n_items; i += 2)
        if (!map->items[i + 1].null && is_in_list(map->items[i].s, text))
            return sc_str_trim(map->items[i + 1].s);
    return text;
}

static struct sc_str scheme_of(const struct search *s, const struct sc_uri *uri) {
    const struct sc_str scheme = equivalent(sc_iceberg_argument(s->c, "equal_schemes"), uri->scheme);
    return is_in_list(SC_STR("s3a,s3n"), scheme) ? SC_STR("s3") : scheme;
}

/* As in Iceberg's library, a part that the live path lacks matches any. */
static bool has_same_prefix(const struct search *s, const char *live, const char *found) {
    const struct sc_value *authorities = sc_iceberg_argument(s->c, "equal_authorities");
    if (!sc_uri_has_scheme(live))
        return true;
    const struct sc_uri x = sc_uri_split(live), y = sc_uri_split(sc_uri_has_scheme(found) ? found : "file:///");
    return sc_str_ieq(scheme_of(s, &x), scheme_of(s, &y)) &&
           (!x.authority.n || sc_str_ieq(equivalent(authorities, x.authority), equivalent(authorities, y.authority)));
}

static struct sc_error *index_prefixes(struct search *s) {
    for (size_t kind = 0; kind < SC_REACHED_KINDS; kind++)
        for (size_t i = 0; i < s->live.reached.paths[kind].n; i++) {
            struct sc_str *path = &s->live.reached.paths[kind].v[i];
            if (sc_uri_root(*path).n && !sc_map_put(s->t->a, &s->prefixes, without_prefix(*path), path))
                return sc_error_no_memory();
        }
    return NULL;
}

static struct sc_error *check_prefix(struct search *s, struct sc_str path) {
    const struct sc_str *live = sc_map_get(&s->prefixes, without_prefix(path));
    if (!live || sc_str_eq(*live, path))
        return NULL;
    SC_TRY_ALLOC((path = sc_arena_str(s->t->a, path)).p);
    if (has_same_prefix(s, live->p, path.p))
        return NULL;
    s->n_mismatches++;
    return s->mode != MISMATCH_ERROR
               ? NULL
               : SC_ICEBERG_REFUSEF(s->c,
                                    "%s may be its file %s. Say so with equal_schemes or equal_authorities, or set "
                                    "prefix_mismatch_mode to IGNORE",
                                    path.p, live->p);
}

/* ---- candidates ---- */

/* Old metadata files are for write.metadata.delete-after-commit.enabled: a writer may still look for its successor. */
static struct sc_error *consider(struct search *s, struct sc_str path) {
    const struct sc_str name = sc_path_base(path);
    if (sc_iceberg_is_reached(&s->live.reached, path))
        return check_prefix(s, path);
    if (sc_str_eqc(name, "version-hint.text") || memmem(name.p, name.n, ".metadata.json", strlen(".metadata.json")))
        return NULL;
    return sc_vec_push(s->t->a, &s->orphans, path) ? NULL : sc_error_no_memory();
}

static struct sc_error *search_storage(struct search *s) {
    const struct sc_table_walker walker = {s->t->a, s->t->version.storage, s->t->x->r->cancel};
    struct sc_table_entries all;
    for (size_t i = 0; i < s->directories.n; i++) {
        SC_TRY(sc_table_walk(&walker, s->directories.v[i], &all));
        for (size_t k = 0; k < all.found.n; k++)
            if (!all.found.v[k].is_dir && all.found.v[k].mtime_us < s->before_us)
                SC_TRY(consider(s, all.found.v[k].path));
    }
    return NULL;
}

/* Remote paths are not normalized, and with such parts one could be a live file or a directory in disguise. */
static bool has_odd_parts(struct sc_str path) {
    path = without_prefix(path);
    for (; path.n > 1; path = sc_path_parent(path)) {
        const struct sc_str name = sc_path_base(path);
        if (path.p[path.n - 1] == '/' || sc_str_eqc(name, ".") || sc_str_eqc(name, ".."))
            return true;
    }
    return false;
}

static struct sc_error *consider_listed(struct search *s, struct sc_str path, struct sc_map *seen) {
    bool is_inside = false;
    SC_TRY(sc_run_locate(s->t->x, &path));
    SC_TRY(sc_path_normalize(s->t->a, &path));
    if (has_odd_parts(path) || sc_map_get(seen, path))
        return NULL;
    if (!sc_map_put(s->t->a, seen, path, s))
        return sc_error_no_memory();
    for (size_t i = 0; !is_inside && i < s->directories.n; i++) {
        struct sc_str rest;
        if (sc_path_is_within(path, s->directories.v[i], &rest) && rest.n) /* and no link may lead out of it */
            SC_TRY(sc_place_is_within(s->t->a, s->t->version.storage, path, s->directories.v[i], &is_inside, NULL));
    }
    return is_inside ? consider(s, path) : NULL;
}

static bool has_column(const struct sc_logical *plan, const char *name, enum sc_type_id type) {
    for (uint32_t i = 0; i < plan->n_out; i++)
        if (sc_str_ieqc(plan->out[i].name, name))
            return plan->out[i].type->id == type;
    return false;
}

static struct sc_error *search_view(struct search *s, struct sc_str text) {
    struct sc_run *x = s->t->x;
    struct sc_ast_rel view = {SC_R_TABLE, .depth = 1};
    const sc_sql is_old = SC_SQL_CALL(x->a, "<", sc_sql_column(x->a, SC_STR("last_modified")),
                                      sc_sql_literal(x->a, SC_T_TIMESTAMP, (struct sc_value){.i = s->before_us}));
    const struct sc_logical *plan;
    struct sc_map seen = {0};
    struct sc_texts paths;
    SC_TRY_ALLOC(is_old);
    SC_TRY(sc_parse_name(x->a, &x->s->conf, text, &view.table.name));
    SC_TRY(sc_select_from(x, view, (struct sc_ast_select){0}, &plan));
    if (!has_column(plan, "file_path", SC_T_STRING) || !has_column(plan, "last_modified", SC_T_TIMESTAMP))
        return SC_ICEBERG_REFUSE(s->c,
                                 "file_list_view must have the columns file_path STRING and last_modified TIMESTAMP");
    SC_TRY(sc_select_texts(x, (struct sc_ast_rel){SC_R_PLAN, .plan = plan}, sc_sql_column(x->a, SC_STR("file_path")),
                           is_old, &paths));
    for (size_t i = 0; i < paths.n; i++)
        if (paths.v[i].n)
            SC_TRY(consider_listed(s, paths.v[i], &seen));
    return NULL;
}

/* ---- the procedure ---- */

/* The paths of a view may be directories, or be gone. */
static struct sc_error *delete_orphans(const struct search *s, bool are_files) {
    struct sc_table_entries files = {0};
    if (!are_files)
        return sc_iceberg_delete_files(s->t, s->orphans);
    for (size_t i = 0; i < s->orphans.n; i++)
        SC_TRY_ALLOC(sc_vec_push(s->t->a, &files.found, ((struct sc_file_info){s->orphans.v[i]})));
    return sc_table_delete_entries(s->t->a, s->t->version.storage, &files);
}

struct sc_error *sc_iceberg_remove_orphan_files(struct sc_iceberg_invocation *c) {
    const struct sc_iceberg_table *t = &c->t.table;
    const struct sc_value *older_than = sc_iceberg_argument(c, "older_than"),
                          *view = sc_iceberg_argument(c, "file_list_view");
    const int64_t now_ms = sc_iceberg_now_ms(t);
    struct search s = {c, t, older_than->null ? (now_ms - ORPHAN_AGE_MS) * 1000 : older_than->i};
    SC_TRY(sc_iceberg_check_collectable(t, SC_F("call %s for", c->name)));
    if (s.before_us / 1000 > now_ms - ORPHAN_AGE_MIN_MS)
        return SC_ICEBERG_REFUSE(c,
                                 "older_than must be at least 24 hours ago, since writers may yet commit newer files");
    SC_TRY(read_mode(&s));
    SC_TRY(choose_directories(c, &s.directories));
    SC_TRY(check_sole_table(&s));
    SC_TRY(sc_iceberg_reach(t, &s.live.reached));
    SC_TRY(index_prefixes(&s));
    SC_TRY(view->null ? search_storage(&s) : search_view(&s, view->s));
    if (s.n_mismatches && s.mode == MISMATCH_DELETE)
        sc_warn(t->x->reader.warner,
                "%zu files of %s are kept, since they differ from "
                "live files only in their scheme or authority.",
                s.n_mismatches, t->name);
    SC_TRY(sc_iceberg_spare(t, &s.live, &s.orphans));
    for (size_t i = 0; i < s.orphans.n; i++) {
        struct sc_value shown = {0};
        SC_TRY(sc_run_location(t->x, s.orphans.v[i], &shown.s));
        SC_TRY(sc_iceberg_add_result(c, &shown));
    }
    return sc_iceberg_flag(c, "dry_run", false) ? NULL : delete_orphans(&s, view->null);
}
