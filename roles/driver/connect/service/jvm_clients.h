/* What Spark's JVM clients know of error conditions. Any thread. `client_type` is that of a request; it may be NULL. */
#ifndef SC_CONNECT_JVM_CLIENTS_H
#define SC_CONNECT_JVM_CLIENTS_H

#include <stdbool.h>

#define SC_JVM_ANY_CONDITION "_LEGACY_ERROR_TEMP_3100" /* its template is its one parameter, "message" */
#define SC_JVM_PARAMETERS_MAX 16u                      /* of a template */

bool sc_is_jvm_client(const char *client_type);
/* For an exception with these Java classes, the most specific first, up to a NULL. */
bool sc_jvm_client_uses_template(char *const *hierarchy);
/* The names of the template's parameters, separated by spaces. NULL: the client may not have the condition. */
const char *sc_jvm_client_parameters(const char *client_type, const char *condition);

#endif
