/* Saved models have random identifiers and a time, so no two runs write the same. Python and the JVM save them by
 * ordinary writes, which only their files tell from others. */
#include "private.h"
#include "roles/common/storage/path.h"
#include "roles/common/storage/storage.h"

#define HEAD_BYTES 1024u

/* The directories that Spark's classes save. The job may keep other output beside them. */
static bool is_part_of_model(struct sc_str location, struct sc_str model) {
    static const char *const parts[] = {"metadata",    "data",          "stages",    "treesMetadata", "userFactors",
                                        "itemFactors", "bestModel",     "subModels", "estimator",     "evaluator",
                                        "classifier",  "pipelineModel", "oldModel"};
    if (!sc_path_is_within(location, model, NULL))
        return false;
    if (location.n <= model.n + 1)
        return true;
    struct sc_str name = sc_str_sub(location, model.n + 1, location.n);
    const char *slash = memchr(name.p, '/', name.n);
    name.n = slash ? (size_t)(slash - name.p) : name.n;
    for (size_t i = 0; i < SC_COUNTOF(parts); i++)
        if (sc_str_eqc(name, parts[i]))
            return true;
    return slash && sc_str_starts(name, SC_STR("model_")); /* of OneVsRest */
}

static struct sc_error *is_model_metadata(struct sc_arena *a, const struct sc_storage *s, struct sc_str directory,
                                          bool *ret) {
    struct sc_file_info *files;
    struct sc_file *f;
    char head[HEAD_BYTES + 1] = {0};
    size_t n, i = 0;
    SC_TRY(sc_storage_expand(a, s, directory, &files, &n));
    while (i < n && !files[i].size)
        i++;
    if (i == n)
        return NULL;
    SC_TRY(s->open(s->self, files[i].path, NULL, &f));
    struct sc_error *e = s->read(s->self, f, 0, head, (size_t)SC_MIN(files[i].size, (uint64_t)HEAD_BYTES), NULL);
    s->close(s->self, f);
    *ret = !e && *head == '{' && strstr(head, "\"class\"") && strstr(head, "\"sparkVersion\"");
    return e;
}

void sc_trial_mark_models(struct sc_arena *a, const struct sc_storage *trial, struct sc_trial_target *targets,
                          size_t n) {
    for (const struct sc_trial_target *t = targets; t < targets + n; t++) {
        const struct sc_str location = sc_str_c(t->object.location);
        bool is_model = false;
        if (t->object.kind != SC_OBJECT_PATH || t->is_gone || t->is_model ||
            !sc_str_ends(location, SC_STR("/metadata")))
            continue;
        sc_error_free(is_model_metadata(a, trial, location, &is_model)); /* comparing it reports the error */
        for (struct sc_trial_target *part = targets; is_model && part < targets + n; part++)
            part->is_model |= part->object.kind == SC_OBJECT_PATH &&
                              is_part_of_model(sc_str_c(part->object.location), sc_path_parent(location));
    }
}
