#include "committer.h"

#include "base/uri.h"
#include "roles/common/conf/storage.h"

#define CONFLICT_MODE "committer.staging.conflict-mode"
#define PROTOCOL_KEY "spark.sql.sources.commitProtocolClass"

static struct sc_error *s3a_setting(struct sc_run *x, struct sc_str path, const char *name, struct sc_str *ret) {
    struct sc_str root = sc_uri_root(path);
    const char *slash = memrchr(root.p, '/', root.n);
    struct sc_str bucket = sc_str_sub(root, (size_t)(slash - root.p) + 1, root.n);
    const char *own = SC_F("fs.s3a.bucket." SC_STR_FMT ".%s", SC_STR_ARG(bucket), name);
    SC_TRY(sc_storage_setting(x->a, x->reader.storage, own, ret));
    return ret->n ? NULL : sc_storage_setting(x->a, x->reader.storage, SC_F("fs.s3a.%s", name), ret);
}

static struct sc_error *refuse(const struct sc_output *o, struct sc_str mode, const char *reason) {
    return SC_ERR(STORAGE_SETTING, {"action", "write to"}, {"path", SC_F(SC_STR_FMT, SC_STR_ARG(o->path))},
                  {"reason", SC_F("fs.s3a." CONFLICT_MODE " is " SC_STR_FMT ", %s", SC_STR_ARG(mode), reason)});
}

static bool is_on_s3(struct sc_str path) {
    return sc_str_starts(path, SC_STR("s3a://")) || sc_str_starts(path, SC_STR("s3://")) ||
           sc_str_starts(path, SC_STR("s3n://"));
}

static void warn_of_own_protocol(const struct sc_run *x, struct sc_str protocol) {
    if (protocol.n && !sc_str_starts(protocol, SC_STR("org.apache.spark.")))
        sc_warn(x->s->env.warner,
                "The class that " PROTOCOL_KEY
                " names has no effect, since JVM classes cannot be loaded. Remove the setting to avoid this warning.");
}

struct sc_error *sc_committer_apply_conflict_mode(struct sc_run *x, struct sc_output *o) {
    struct sc_str name, mode;
    bool replaces_table = o->replace == SC_REPLACE_ALL && !o->under.n;
    struct sc_str protocol = sc_str_c(sc_conf_get(&x->s->conf, PROTOCOL_KEY));
    warn_of_own_protocol(x, protocol);
    if (!is_on_s3(o->path) || o->publisher || o->creates || replaces_table) /* no committer, or nothing to meet */
        return NULL;
    SC_TRY(s3a_setting(x, o->path, "committer.name", &name));
    SC_TRY(s3a_setting(x, o->path, CONFLICT_MODE, &mode));
    bool by_partition = sc_str_eqc(name, "partitioned");
    if ((!by_partition && !sc_str_eqc(name, "directory")) || !mode.n || sc_str_ieqc(mode, "append"))
        return NULL;
    if (!sc_str_ieqc(mode, "replace") && !sc_str_ieqc(mode, "fail"))
        return refuse(o, mode, "but must be append, replace or fail");
    if (by_partition && o->replace != SC_REPLACE_NOTHING) /* the partitions that it writes are emptied anyway */
        return NULL;
    if (!sc_str_ends(protocol, SC_STR(".PathOutputCommitProtocol")))
        return refuse(o, mode,
                      "which Spark applies to some formats only unless " PROTOCOL_KEY " is "
                      "org.apache.spark.internal.io.cloud.PathOutputCommitProtocol; set that, or use the mode append");
    if (!by_partition && (o->replace != SC_REPLACE_NOTHING || o->table->partitions.is_tracked || o->under.n))
        return refuse(o, mode,
                      "which the directory committer would apply to partitions that are not written; set "
                      "fs.s3a.committer.name to partitioned, or use the mode append");
    o->replace = by_partition && o->n_partition ? SC_REPLACE_PARTITIONS : SC_REPLACE_ALL;
    o->fails_if_replacing = sc_str_ieqc(mode, "fail");
    return NULL;
}
