/* Which of a server's methods of authentication a client takes, and the SASL client for it. Any thread. */
#ifndef SC_HADOOP_SASL_H
#define SC_HADOOP_SASL_H

#include "connection.h"

/* `offers` are those of the server `peer` on `host`; *ret_method is one of them. Free *ret even after an error. */
struct sc_error *sc_hadoop_sasl_new(const struct sc_hadoop_service *service, const char *host, const char *peer,
                                    const Hadoop__Sasl *offers, Hadoop__SaslMethod **ret_method, struct sc_sasl **ret);

#endif
