/* A driver that was submitted to the standalone master in cluster deploy mode, as master and worker keep it. */
#ifndef SC_PROTO_SUBMISSION_H
#define SC_PROTO_SUBMISSION_H

#include "roles/common/proto/messages.h"

#define SC_SUBMISSION_BUNDLE_MAX ((size_t)50 << 20) /* bytes; messages.def allows a little more */
#define SC_SUBMISSION_ID_CHARS 64

enum sc_submission_state {
    SC_SUBMITTED = SC__DRIVER_STATE__DRIVER_SUBMITTED,
    SC_SUBMISSION_RUNNING = SC__DRIVER_STATE__DRIVER_RUNNING,
    SC_SUBMISSION_RELAUNCHING = SC__DRIVER_STATE__DRIVER_RELAUNCHING,
    SC_SUBMISSION_FINISHED = SC__DRIVER_STATE__DRIVER_FINISHED,
    SC_SUBMISSION_FAILED = SC__DRIVER_STATE__DRIVER_FAILED,
    SC_SUBMISSION_KILLED = SC__DRIVER_STATE__DRIVER_KILLED,
};

/* The members of DriverInfo (control.proto). */
struct sc_submission {
    char id[SC_SUBMISSION_ID_CHARS], name[256], user[64], reason[1024];
    uint32_t cores, lease_ms, attempt;
    uint64_t memory_bytes;
    sc_us submitted;
    bool supervise;
    enum sc_submission_state state;
    int exit_code;
};

/* A DriverInfo with its nested message. It refers to the sc_submission that it was made from. */
struct sc_submission_message {
    Sc__DriverInfo info;
    Sc__Resources resources;
};

static inline bool sc_submission_is_over(const struct sc_submission *s) {
    return s->state >= SC_SUBMISSION_FINISHED;
}

/* driver-YYYYMMDDhhmmss-NNNN, so it is safe as a directory's name. */
bool sc_submission_id_ok(const char *id);
bool sc_is_standalone_app_id(const char *id); /* app-YYYYMMDDhhmmss-NNNN */
const char *sc_submission_state_name(enum sc_submission_state state);

/* False: `info` is NULL or malformed. Long texts are truncated. */
bool sc_submission_from_proto(const Sc__DriverInfo *info, struct sc_submission *ret);
Sc__DriverInfo *sc_submission_to_proto(const struct sc_submission *s, struct sc_submission_message *ret);

/* One JSON object, with the members that Spark's /json has for a driver. */
void sc_submission_put_json(struct sc_buf *b, const struct sc_submission *s, const char *worker_id);

#endif
