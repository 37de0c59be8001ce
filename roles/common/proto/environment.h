/* How a cluster manager without workers starts an executor: `sparkc executor APP_ID/EXECUTOR_ID` with these variables.
 * Such an executor serves its own blocks. It ends when its link to the driver does, and on SIGTERM, before which it
 * hands its blocks over if the application has decommissioning enabled. It exits with 0 then, else with 1 and the
 * error on standard error. */
#ifndef SC_PROTO_ENVIRONMENT_H
#define SC_PROTO_ENVIRONMENT_H

/* The driver sets these. */
#define SC_ENV_DRIVER_HOST "SPARKC_DRIVER_HOST" /* its presence selects this way of starting */
#define SC_ENV_DRIVER_PORT "SPARKC_DRIVER_PORT"
#define SC_ENV_APP_ID "SPARK_APPLICATION_ID"
#define SC_ENV_EXECUTOR_ID "SPARK_EXECUTOR_ID"
#define SC_ENV_CORES "SPARK_EXECUTOR_CORES"
#define SC_ENV_MEMORY_BYTES "SPARKC_EXECUTOR_MEMORY_BYTES"
#define SC_ENV_UNREACHABLE_MS "SPARKC_SHUFFLE_UNREACHABLE_MS"

/* The manager sets one of these. The key is 64 hexadecimal digits; the executor erases the second variable. */
#define SC_ENV_KEY_FILE "SPARKC_APP_KEY_FILE"
#define SC_ENV_KEY "SPARKC_APP_KEY"

/* The manager may set these. */
#define SC_ENV_KEY_MASK "SPARKC_APP_KEY_MASK" /* like the key, and erased too; the true key is the XOR of the two */
#define SC_ENV_ADDRESS "SPARK_LOCAL_IP"       /* where it listens; default: the address that reaches the driver */
#define SC_ENV_HOST "SPARKC_EXECUTOR_HOST"    /* its node's name, for locality; default: its address */
#define SC_ENV_LOCAL_DIRS "SPARK_LOCAL_DIRS"  /* comma-separated; default: the working directory */

/* The start of the name of its directory in each of those, by the application's ID and its own. */
#define SC_EXECUTOR_DIRECTORY_FMT "sparkc-executor-%s-%u-"

#endif
