/* Dates and times by patterns: date_format and from_unixtime write, to_date and kin read. The last argument is the policy
 * (spark.sql.legacy.timeParserPolicy), the one before it the pattern. */
#include "base/buf.h"
#include "base/calendar.h"
#include "roles/common/expr/eval/kernel.h"
#include "roles/common/value/datetime/pattern.h"

struct pattern_local {
    struct sc_local base;
    struct sc_arena mem;
    struct sc_str text;
    const struct sc_pattern *pattern;
    struct sc_zone_cache zones;
    char *room;
    bool has_zone; /* or quoted letters that look like one */
};
static void free_pattern(struct sc_local *l) {
    struct pattern_local *p = (struct pattern_local *)l;
    sc_zone_cache_free(&p->zones);
    sc_arena_free(&p->mem);
    free(l);
}

/* The row's pattern, compiled: mostly that of the row before. */
static struct sc_error *pattern_at(struct sc_call *c, uint32_t i, enum sc_pattern_use use, struct pattern_local **ret) {
    struct pattern_local *l = (struct pattern_local *)*c->local;
    if (!l) {
        l = calloc(1, sizeof *l);
        SC_TRY_ALLOC(l);
        l->base.free = free_pattern;
        *c->local = &l->base;
    }
    *ret = l;
    if (l->pattern && c->e->args[c->n_args - 2]->kind == SC_X_LITERAL) return NULL;
    struct sc_str text = sc_arg_str(c, c->n_args - 2, i);
    if (l->pattern && sc_str_eq(l->text, text)) return NULL;
    struct sc_pattern_env env = {.zone = c->state, .policy = SC_PATTERN_CORRECTED, .ntz = c->e->fn == SC_F_TO_TIMESTAMP_NTZ};
    (void)sc_pattern_policy_of(sc_arg_str(c, c->n_args - 1, i), &env.policy);
    l->pattern = NULL;
    sc_arena_reset(&l->mem);
    l->text = sc_arena_str(&l->mem, text);
    SC_TRY_ALLOC(l->text.p);
    SC_TRY(sc_error_at(sc_pattern_open(&l->mem, text, use, &env, &l->pattern), c->e->at));
    l->has_zone = strpbrk(l->text.p, "XxZzOV") != NULL;
    l->room = use == SC_PATTERN_FORMAT ? sc_arena_alloc(&l->mem, sc_pattern_room(l->pattern)) : NULL;
    return use == SC_PATTERN_FORMAT && !l->room ? sc_error_no_memory() : NULL;
}

static struct sc_error *format(struct sc_call *c, uint32_t i, struct sc_buf *b) {
    struct pattern_local *l;
    SC_TRY(pattern_at(c, i, SC_PATTERN_FORMAT, &l));
    int64_t us = SC_ARG(c, int64_t, 0, i);
    if (c->e->fn == SC_F_FROM_UNIXTIME) us = (int64_t)((uint64_t)us * 1000000); /* wraps around, as in Spark */
    sc_put_bytes(b, l->room, sc_pattern_format(l->pattern, us, l->room));
    return NULL;
}
SC_TEXTS(k_format, format)

static struct sc_error *k_parse(struct sc_call *c) {
    const struct sc_type *t = c->e->type;
    enum sc_pattern_as as = t->id == SC_T_DATE ? SC_PATTERN_DATE : t->id == SC_T_TIMESTAMP_NTZ ? SC_PATTERN_NTZ : t->id == SC_T_TIME ? SC_PATTERN_TIME : SC_PATTERN_TIMESTAMP;
    struct sc_pattern_fail fail = {0};
    SC_EACH(c, i) {
        struct pattern_local *l;
        int64_t v = 0;
        fail.upgrade = false;
        fail.why[0] = 0;
        struct sc_str s = sc_arg_str(c, 0, i);
        SC_TRY(pattern_at(c, i, SC_PATTERN_PARSE, &l));
        const bool is_day_of_instant = as == SC_PATTERN_DATE && l->has_zone; /* in the session's time zone */
        if (!sc_pattern_parse(l->pattern, s, is_day_of_instant ? SC_PATTERN_TIMESTAMP : as, &l->zones, &v, &fail)) {
            if (!c->raises && !fail.upgrade && (as != SC_PATTERN_TIME || c->e->mode == SC_TRY)) { /* no setting makes a time null */
                sc_call_null(c, i);
                continue;
            }
            struct sc_error *e = as == SC_PATTERN_TIME && !fail.upgrade
                                     ? SC_ERR(CANNOT_PARSE_TIME, {"input", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(s))}, {"format", SC_F("'" SC_STR_FMT "'", SC_STR_ARG(l->text))})
                                     : sc_pattern_error(&fail, s, as == SC_PATTERN_DATE ? "try_to_date" : "try_to_timestamp");
            return sc_error_at(e, c->e->at);
        }
        if (t->id == SC_T_DATE)
            ((int32_t *)c->out)[i] = (int32_t)(is_day_of_instant ? sc_floor_div(sc_zone_to_local(c->state, v), SC_DAY_US) : v);
        else
            ((int64_t *)c->out)[i] = t->id == SC_T_LONG ? v / 1000000 : t->id == SC_T_TIME ? v - v % 1000 : v;
    }
    return NULL;
}

static struct sc_error *k_seconds(struct sc_call *c) {
    SC_EACH(c, i) ((int64_t *)c->out)[i] = SC_ARG(c, int64_t, 0, i) / 1000000; /* towards zero, which a cast is not */
    return NULL;
}
static sc_kernel_fn choose_unix(const struct sc_expr *e, uint8_t *flags) { /* text, or a timestamp that needs no pattern */
    (void)flags;
    return sc_type_is_string(e->args[0]->type) ? k_parse : k_seconds;
}

static sc_kernel_fn choose_parse(const struct sc_expr *e, uint8_t *flags) { /* other types are cast by the analyzer */
    (void)flags;
    return sc_type_is_string(e->args[0]->type) ? k_parse : NULL;
}

#define F(id, ...) {.fn = SC_F_##id, .prepare = sc_prepare_named_zone, __VA_ARGS__}
static const struct sc_kernel sc_kernels_pattern_table[] = {
    F(DATE_FORMAT, .run = k_format), F(FROM_UNIXTIME, .run = k_format), F(TO_DATE, .choose = choose_parse), F(TO_TIMESTAMP_LTZ, .choose = choose_parse),
    F(TO_TIMESTAMP_NTZ, .choose = choose_parse), F(TO_TIME, .run = k_parse), F(UNIX_TIMESTAMP, .choose = choose_unix),
};
SC_KERNELS(sc_kernels_pattern);
