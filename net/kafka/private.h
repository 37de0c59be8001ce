/* Private to the directory. */
#ifndef SC_NET_KAFKA_PRIVATE_H
#define SC_NET_KAFKA_PRIVATE_H

#include <librdkafka/rdkafka.h>

#include "base/map.h"
#include "kafka.h"

/* Settings are pairs of a name and a value, each followed by a NUL. The names are librdkafka's, except for these. */
#define SC_KAFKA_API_TIMEOUT "default.api.timeout.ms"
#define SC_KAFKA_MAX_BLOCK "max.block.ms"

#define SC_KAFKA_POLL_MS 100 /* between looks at the cancellation */
/* What a consumer fetches ahead. */
#define SC_KAFKA_AHEAD_RECORDS 50000
#define SC_KAFKA_AHEAD_KIB 8192
/* What it asks for at once, unless the settings have a size. */
#define SC_KAFKA_FETCH_BYTES (1 << 20)
#define SC_KAFKA_FETCH_BYTES_MAX (4 << 20)
#define SC_KAFKA_BATCH_BYTES_MAX 1000000 /* unless the settings have a size */

struct sc_rdkafka {
#define SC_FN(name) __typeof__(name) *name; /* NOLINT(bugprone-macro-parentheses) */
#include "net/lazy/rdkafka.def"
#undef SC_FN
};

struct sc_kafka_cursor {
    rd_kafka_topic_t *topic; /* NULL until it fetches */
    bool is_fetching;
    struct sc_kafka_read read; /* range.from advances; range.topic is the client's copy, or NULL */
    int64_t log_end;           /* all records before it have arrived */
    rd_kafka_message_t *message;
    rd_kafka_message_t *taken[256]; /* from librdkafka's queue; those from next_taken on follow `message` */
    size_t n_taken, next_taken;
    bool is_pending;               /* `message` has not been returned yet */
    size_t run_records, run_bytes; /* since the queue was last empty */
    struct sc_kafka_record record;
};

struct sc_kafka_watch {
    rd_kafka_queue_t *queue; /* of all partitions */
    struct sc_kafka_watched {
        rd_kafka_topic_t *topic;
        int32_t number;
        bool has_reached_end;
    } * partitions; /* from malloc */
    size_t n, n_at_end;
};

struct sc_kafka_unsent {
    struct sc_str topic;
    int32_t partition;
    rd_kafka_resp_err_t code;
    struct sc_kafka_record record;
};

/* Records that were not written because a broker has denied their topic or partition, in their order. */
struct sc_kafka_returned {
    struct sc_arena mem;
    SC_VEC(struct sc_kafka_unsent) records;
};

struct sc_kafka_batches {
    int64_t bytes;        /* of the next handle, too; 0: the settings have the size */
    struct sc_map limits; /* by topic */
    sc_ms unasked_until_ms;
};

struct sc_kafka_client {
    struct sc_rdkafka fn;
    rd_kafka_t *handle;
    struct sc_kafka_link *link; /* of the handle; client.c */
    enum sc_kafka_role role;
    struct sc_arena mem;
    struct sc_arena header_mem; /* of one record */
    struct sc_str settings;
    sc_ms timeout_ms;
    char last_error[512]; /* of a connection; librdkafka goes on trying */
    bool is_refused;      /* by authentication or TLS, so that trying again is useless */
    struct sc_kafka_cursor cursor;
    struct {
        int64_t bytes, bytes_max; /* of the next handle, too; 0: the settings have the size */
    } fetch;
    struct sc_kafka_watch watch;
    rd_kafka_topic_t *target;     /* of the last record sent */
    struct sc_error *undelivered; /* the first such record */
    struct sc_kafka_batches batches;
    struct sc_kafka_returned returned;
    sc_ms max_block_ms;           /* for which they are sent again */
    sc_ms denied_ms;              /* when that began; 0: a record has been acknowledged since */
    struct sc_kafka_client *next; /* in a pool */
    sc_ms idle_since_ms;
};

/* client.c */

sc_ms sc_kafka_now_ms(void);
/* KAFKA, with the last error of a connection if there is one. */
struct sc_error *sc_kafka_failure(const struct sc_kafka_client *c, const char *action, const char *reason);
/* Takes librdkafka's reports, waiting up to wait_ms for one. Fails if it is useless to go on. */
struct sc_error *sc_kafka_poll(struct sc_kafka_client *c, const char *action, int wait_ms,
                               const struct sc_cancel *cancel);
void sc_kafka_forget_errors(struct sc_kafka_client *c);

static inline bool sc_kafka_is_denial(rd_kafka_resp_err_t code) {
    return code == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART || code == RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC ||
           code == RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION;
}

static inline bool sc_kafka_is_tls(struct sc_str protocol) {
    return sc_str_ieqc(protocol, "SSL") || sc_str_ieqc(protocol, "SASL_SSL");
}

/* consumer.c, watch.c, producer.c, batches.c, chain.c, jaas.c, settings.c */

void sc_kafka_cursor_close(struct sc_kafka_client *c);
void sc_kafka_cursor_rest(struct sc_kafka_client *c); /* between ranges: stops fetching unless it has got records */
/* Gives the record the headers of the message, in `a`. Their keys and values stay the message's. */
struct sc_error *sc_kafka_take_headers(struct sc_kafka_client *c, struct sc_arena *a, const rd_kafka_message_t *m,
                                       struct sc_kafka_record *record);
void sc_kafka_watch_stop(struct sc_kafka_client *c);
void sc_kafka_take_report(struct sc_kafka_client *c, const rd_kafka_message_t *message); /* of a record's delivery */
/* What c->batches.bytes must be before a record of the topic is queued. May wait for a broker. */
struct sc_error *sc_kafka_choose_batch_size(struct sc_kafka_client *c, const char *topic,
                                            const struct sc_cancel *cancel, int64_t *ret_bytes);
/* May set *ret_fd, also with an error, to a file that the caller closes once the handle is made. */
struct sc_error *sc_kafka_set_chain(struct sc_kafka_client *c, rd_kafka_conf_t *conf, int *ret_fd);
/* The user name and the password of a PlainLoginModule or ScramLoginModule, in `a`. */
struct sc_error *sc_kafka_parse_jaas(struct sc_arena *a, struct sc_str text, struct sc_str *ret_user,
                                     struct sc_str *ret_password);
const char *sc_kafka_find_setting(struct sc_str settings, const char *wanted); /* NULL: it has none */

#endif
