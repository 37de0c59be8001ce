#include "definition.h"
#include "roles/common/conf/flag.h"
#include "base/calendar.h"
#include "roles/common/value/text.h"
#include "roles/driver/tables/options.h"

#define READER_KEY "delta.minReaderVersion"
#define WRITER_KEY "delta.minWriterVersion"

static const struct property {
    const char *key;
    enum { BOOLEAN, POSITIVE, COUNT, INTERVAL, CHOICE, TEXT } kind;
    enum { ACTS, HINT, FIXED, REFUSED } effect;
    const char *choices;
} properties[] = {
#define SC_PROPERTY(...) {__VA_ARGS__},
#include "properties.def"
#undef SC_PROPERTY
};

static const struct property *find(struct sc_str key) {
    for (const struct property *p = properties; p < properties + SC_COUNTOF(properties); p++)
        if (sc_str_ieqc(key, p->key))
            return p;
    return NULL;
}

bool sc_delta_is_property(struct sc_str key) {
    return find(key) != NULL;
}

struct sc_str sc_delta_key_after(struct sc_str key, const char *prefix) {
    return sc_str_ieqc(sc_str_sub(key, 0, strlen(prefix)), prefix) ? sc_str_sub(key, strlen(prefix), key.n)
                                                                   : (struct sc_str){0};
}

/* ---- values ---- */

/* Negative if it is invalid. */
static int64_t parse_period_ms(struct sc_str text) {
    struct sc_interval period;
    if (!text.n || !sc_parse_interval(text, &period) || period.months)
        return -1;
    return period.days * (SC_DAY_US / 1000) + period.micros / 1000;
}

int64_t sc_delta_period_ms(const struct sc_delta_transaction *t, const char *property, const char *otherwise) {
    const struct sc_str text = sc_json_get_text(&t->properties, property);
    return parse_period_ms(text.p ? text : sc_str_c(otherwise));
}

int64_t sc_delta_retained_since_ms(const struct sc_delta_transaction *t, const char *property, const char *otherwise) {
    const int64_t period_ms = sc_delta_period_ms(t, property, otherwise);
    return period_ms < 0 ? INT64_MIN : sc_delta_now_ms(t) - period_ms;
}

/* As `choices` spells it, since some readers insist on that; .p NULL: it is none of them. */
static struct sc_str choose(const char *choices, struct sc_str value) {
    for (size_t n; (n = strcspn(choices, ",")); choices += n + strspn(choices + n, ", "))
        if (sc_str_ieq(value, (struct sc_str){choices, n}))
            return (struct sc_str){choices, n};
    return (struct sc_str){0};
}

static struct sc_error *check_value(const struct sc_delta_transaction *t, const struct property *p,
                                    struct sc_str *value) {
    const char *choices = p->kind == BOOLEAN ? "true, false" : p->choices;
    const int least = p->kind == POSITIVE ? 1 : -1;
    int64_t n;
    if (choices && !(*value = choose(choices, *value)).p)
        return SC_DELTA_ERR(t, PROPERTY_VALUE, p->key, SC_F("one of %s", choices));
    if ((p->kind == POSITIVE || p->kind == COUNT) && (!sc_stream_parse_int(*value, &n) || n < least || n > INT32_MAX))
        return SC_DELTA_ERR(t, PROPERTY_VALUE, p->key, SC_F("a 32-bit integer of at least %d", least));
    if (p->kind == INTERVAL && parse_period_ms(*value) < 0)
        return SC_DELTA_ERR(t, PROPERTY_VALUE, p->key, "a period without months or years, such as 'interval 30 days'");
    return NULL;
}

static bool is_turned_on(struct sc_str value) {
    return value.n && !sc_str_ieqc(value, "false");
}

struct sc_error *sc_delta_check_duties(const struct sc_delta_transaction *t) {
    for (const struct sc_json_tree *member = t->properties.first; member; member = member->next) {
        const struct property *p = find(member->key);
        if (p && p->effect == REFUSED && is_turned_on(member->text))
            return SC_DELTA_ERR(t, WRITER_FEATURE, SC_F("the property %s", p->key));
    }
    return NULL;
}

/* ---- changes ---- */

static struct sc_error *add_feature(struct sc_delta_transaction *t, struct sc_option o, struct sc_str name) {
    const uint32_t feature = sc_delta_feature_named(name);
    if (!feature)
        return SC_DELTA_ERR(t, UNKNOWN_FEATURE, SC_DELTA_TEXT(o.key));
    if (!choose("supported, enabled", o.value).p)
        return SC_DELTA_ERR(t, FEATURE_STATUS, SC_DELTA_TEXT(o.key));
    if (feature & ~t->features & SC_DELTA_BIT(CLUSTERING) && !(t->change->create && t->change->create->n_cluster))
        return SC_DELTA_ERR(t, CLUSTERING_PROPERTY, SC_DELTA_TEXT(o.key));
    t->features |= feature;
    return NULL;
}

/* Mapped columns have files that are readable only in their mode. ALTER TABLE can rewrite them without one. */
static struct sc_error *check_change(const struct sc_delta_transaction *t, const struct property *p,
                                     struct sc_str value) {
    const bool is_mapped =
        t->row && t->row->children.n && sc_json_get(&t->row->children.v[0]->metadata, SC_DELTA_PHYSICAL_NAME);
    const bool rewrites = t->change->kind == SC_CHANGE_ALTER && sc_str_eqc(value, "none");
    if (is_mapped && !rewrites && !strcmp(p->key, SC_DELTA_MAPPING_MODE) &&
        !sc_str_ieq(value, sc_json_get_text(&t->properties, p->key)))
        return SC_DELTA_ERR(t, MAPPING_MODE, SC_DELTA_TEXT(value));
    return p->effect == FIXED ? SC_DELTA_ERR(t, FIXED_PROPERTY, p->key) : NULL;
}

static struct sc_error *set_known(struct sc_delta_transaction *t, const struct property *p, struct sc_str value) {
    SC_TRY(check_value(t, p, &value));
    SC_TRY(check_change(t, p, value));
    if (p->effect == HINT && is_turned_on(value))
        sc_warn(t->x->reader.warner,
                "The property %s is kept for other engines, but does not change how sparkc writes.", p->key);
    return sc_delta_set_text(t->a, &t->properties, p->key, value);
}

static struct sc_error *set(struct sc_delta_transaction *t, struct sc_option o) {
    const struct sc_str feature = sc_delta_key_after(o.key, "delta.feature.");
    const bool is_constraint = sc_delta_key_after(o.key, SC_DELTA_CONSTRAINTS).p;
    const struct property *known = find(o.key);
    if (sc_str_eqc(o.key, "comment")) {
        t->description = o.value;
        return NULL;
    }
    if (known)
        return set_known(t, known, o.value);
    if (feature.p)
        return add_feature(t, o, feature);
    if (is_constraint && t->change->kind != SC_CHANGE_CREATE &&
        t->change->kind != SC_CHANGE_SAVE) /* there may be rows that violate it */
        return SC_DELTA_ERR(t, CONSTRAINT_PROPERTY, SC_DELTA_TEXT(o.key));
    if (!is_constraint && sc_delta_key_after(o.key, "delta.").p &&
        !sc_conf_flag(&t->x->s->conf, "spark.databricks.delta.allowArbitraryProperties.enabled", false))
        return SC_DELTA_ERR(t, UNKNOWN_PROPERTY, SC_DELTA_TEXT(o.key));
    return sc_json_set(t->a, &t->properties, o.key, JK_STRING, o.value);
}

struct sc_error *sc_delta_set_properties(struct sc_delta_transaction *t, const struct sc_option *v, size_t n) {
    for (size_t i = 0; i < n; i++)
        SC_TRY(set(t, v[i]));
    const int64_t reader =
        sc_json_get_integer(&t->properties, READER_KEY, t->snapshot ? t->metadata.reader_version : 1);
    t->features |= sc_delta_implied_features(
        reader, sc_json_get_integer(&t->properties, WRITER_KEY, t->snapshot || t->row ? 0 : 2));
    sc_json_remove(&t->properties, SC_STR(READER_KEY));
    sc_json_remove(&t->properties, SC_STR(WRITER_KEY));
    return NULL;
}

struct sc_error *sc_delta_unset_property(struct sc_delta_transaction *t, struct sc_str key) {
    const struct property *known = find(key);
    if (known)
        SC_TRY(check_change(t, known, SC_STR("none")));
    if (sc_delta_key_after(key, "delta.feature.").p)
        return SC_DELTA_ERR(t, NOT_ALLOWED, "dropping a feature by UNSET TBLPROPERTIES; use DROP FEATURE");
    if (sc_str_eqc(key, "comment"))
        t->description = (struct sc_str){0};
    sc_json_remove(&t->properties, known ? sc_str_c(known->key) : key);
    return NULL;
}
