/* Hadoop's credentials: tokens and secrets by alias, as in the file that HADOOP_TOKEN_FILE_LOCATION names. Any thread.
 *
 *   "HDTS" | 0 | count | alias, identifier, password, kind, service of each token | count | alias, bytes of each secret
 *   "HDTS" | 1 | varint length | Credentials of rpc.proto
 *
 * In version 0, counts and lengths are Hadoop's variable-length integers. */
#ifndef SC_HADOOP_CREDENTIALS_H
#define SC_HADOOP_CREDENTIALS_H

#include "wire.h"

#define SC_HADOOP_CREDENTIALS_VARIABLE "HADOOP_TOKEN_FILE_LOCATION"

/* In `a`. NULL: the file is not valid, or memory ran out. */
const Hadoop__Credentials *sc_hadoop_parse_credentials(struct sc_arena *a, struct sc_str file);
const Hadoop__Token *sc_hadoop_token_of_kind(const Hadoop__Credentials *c, const char *kind); /* NULL: there is none */
struct sc_str sc_hadoop_secret(const Hadoop__Credentials *c, const char *alias);              /* .p NULL: likewise */

/* Appends a token as version 0 has it, without an alias. */
void sc_hadoop_put_token(struct sc_buf *b, const Hadoop__Token *token);
/* Appends a whole file of version 0 that has these tokens and one secret. */
void sc_hadoop_put_credentials(struct sc_buf *b, Hadoop__Credential *const *tokens, size_t n, const char *alias,
                               struct sc_str secret);

/* The reverse of sc_hadoop_put_token, in `a`. NULL: it is not valid, or memory ran out. */
Hadoop__Token *sc_hadoop_parse_token(struct sc_arena *a, struct sc_str bytes);
/* The same from the text that stands in a URL. */
Hadoop__Token *sc_hadoop_token_from_text(struct sc_arena *a, struct sc_str text);
/* Of a delegation token, since 1970: when it was issued, and beyond when it cannot be renewed. False: it is none. */
bool sc_hadoop_token_dates(const Hadoop__Token *token, int64_t *ret_issued_ms, int64_t *ret_last_ms);
/* With copies of both, in `a`. NULL when memory runs out. */
Hadoop__Credential *sc_hadoop_credential(struct sc_arena *a, const char *alias, const Hadoop__Token *token);

/* Those of this process's container, in `a`; *ret is NULL if the variable is not set. IO: the file cannot be used. */
struct sc_error *sc_hadoop_own_credentials(struct sc_arena *a, const Hadoop__Credentials **ret);
/* The first token of this kind among them; *ret is NULL if there is none. */
struct sc_error *sc_hadoop_own_token(struct sc_arena *a, const char *kind, const Hadoop__Token **ret);

#endif
