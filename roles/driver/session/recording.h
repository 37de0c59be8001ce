/* How a running statement records its effects (effects.h). Threading and memory are those of run.h. Only the start of
 * a change can fail: without memory the record is marked incomplete. ../tables/objects.h has the same for tables and
 * plans.
 *
 * A change lasts from sc_change_begin to sc_change_end. A pair within another pair is a step of the outer change, so
 * the job of CREATE TABLE … AS SELECT is no change of its own. The functions for the current change do nothing outside
 * one.
 */
#ifndef SC_SESSION_RECORDING_H
#define SC_SESSION_RECORDING_H

#include "effects.h"
#include "run.h"

/* Does anybody get the record? If not, work that only serves it can be left out. */
bool sc_run_is_recorded(const struct sc_run *x);

/* Objects are copied, and redacted then. Fails unless the user may make the change, which has then ended. */
SC_NODISCARD struct sc_error *sc_change_begin(struct sc_run *x, enum sc_change_operation operation,
                                              const struct sc_data_object *object);
/* Returns e. Unless an outcome was noted, the change has committed if e is NULL. */
struct sc_error *sc_change_end(struct sc_run *x, struct sc_error *e);
bool sc_change_claims_name(const struct sc_run *x); /* the user will own the object, which did not exist */
struct sc_object_change *sc_change_current(const struct sc_run *x); /* NULL: none; valid until the next change */
/* Completes the object with what only a step knows. The first call counts, and a name is kept. */
void sc_change_describe(struct sc_run *x, const struct sc_data_object *object);
void sc_change_locate(struct sc_run *x, struct sc_str location);
void sc_change_note_outcome(struct sc_run *x, enum sc_commit_outcome outcome); /* a commit is never taken back */
void sc_change_note_detail(struct sc_run *x, struct sc_str detail);
/* For rows that were written to a path of plain files under a trial: adds their schema, as JSON, to the options of the
 * change. Trials of release 0.4.0 lack it. */
#define SC_TRIAL_COLUMNS "sparkc.trial.columns"
void sc_change_note_columns(struct sc_run *x, const struct sc_logical *rows);
/* "delta spark_catalog.default.t /warehouse/t, append", for plans. NULL: there is no change, or no memory. */
const char *sc_change_label(struct sc_run *x);

/* False, and then sc_run_note_read does nothing: no more reads are wanted. */
bool sc_run_wants_reads(const struct sc_run *x);
void sc_run_note_read(struct sc_run *x, const struct sc_data_object *object);
void sc_run_close_reads(struct sc_run *x); /* what follows reads the same objects in another form */
void sc_run_note_incomplete(struct sc_run *x);

/* For SET key = value: takes a secret value out of the statement's text, also by spark.redaction.regex. */
void sc_run_redact_setting(struct sc_run *x, struct sc_str key, struct sc_str value);

#define SC_KIND_UNPARSED "INVALID"
/* The record of a statement that has failed before it could begin (session.c). Without a text it is part of the
 * action that owns the session's jobs. `why` stays the caller's. */
void sc_session_report_failure(struct sc_session *s, const char *kind, struct sc_str text, const struct sc_error *why);

/* For sc_run_end: the one place where a record leaves its statement. Lookups and analysis have none. */
void sc_run_report_effects(struct sc_run *x, const struct sc_error *why);

#endif
