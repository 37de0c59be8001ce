/* The Python processes of an executor. Any thread.
 *
 * Each interpreter has a daemon, a child of this process that has imported PySpark and runs no code of users. It forks
 * the workers, and kills them and exits when this process ends, however that happens. A worker serves one session.
 * The workers of Java and Scala functions are threads of one JVM (../jvm/process.h). */
#ifndef SC_EXECUTOR_PYTHON_POOL_H
#define SC_EXECUTOR_PYTHON_POOL_H

#include "worker.h"

#define SC_PYTHON_DAEMON_EXITED "it has exited, and the executor's standard error may say why"

struct sc_accumulators;
struct sc_artifact_store;
struct sc_cancel;
struct sc_jvm;
struct sc_python_job;
struct sc_python_pool;

/* Starts no process, and borrows `artifacts` and `variables`: NULL, or a NULL-terminated list of NAME=VALUE. */
struct sc_error *sc_python_pool_new(const char *host, const char *const *variables, struct sc_artifact_store *artifacts,
                                    struct sc_python_pool **ret);
/* After all workers are released. NULL is fine. */
void sc_python_pool_free(struct sc_python_pool *pool);
const char *sc_python_host(const struct sc_python_pool *pool); /* for errors */
const char *sc_python_source(const char *path);                /* of an embedded file; empty: there is none */
struct sc_artifact_store *sc_python_artifacts(const struct sc_python_pool *pool);
struct sc_accumulators *sc_python_accumulators(struct sc_python_pool *pool);
struct sc_jvm *sc_python_jvm(const struct sc_python_pool *pool);

/* What runs when a job names `interpreter`, which is NUL-terminated or empty: else PYSPARK_PYTHON, or python3. */
const char *sc_python_interpreter(struct sc_str interpreter);
/* Does not wait: the worker may still be starting, and an interpreter that is unfit shows in its first frame. */
struct sc_error *sc_python_acquire(struct sc_python_pool *pool, const char *interpreter, struct sc_str session,
                                   struct sc_python_worker **ret);
/* For a job of Java or Scala functions. The first call on a machine compiles for seconds. Errors: JAVA_SETUP. */
struct sc_error *sc_python_acquire_java(struct sc_python_pool *pool, const struct sc_python_job *job,
                                        const struct sc_cancel *cancel, struct sc_python_worker **ret);
/* `is_done`: its last frame was SC_PYTHON_DONE. Otherwise it is killed. NULL is fine. */
void sc_python_release(struct sc_python_pool *pool, struct sc_python_worker *w, bool is_done);

#endif
