#include "driver_launch.h"

#include <sodium.h>

#include "net/secure/driver_key.h"

static struct sc_error *encode_start(const struct sc_driver_launch *l, const struct sc_worker_order *order,
                                     struct sc_buf *ret) {
    /* The submitter's addresses mean nothing here: the driver reaches the master and is reached as this worker is. */
    const char *host = l->options->host ? l->options->host : "127.0.0.1";
    const char *const settings[][2] = {
        {"spark.master", l->options->masters},
        {"spark.sparkc.driverId", order->app_id},
        {"spark.driver.bindAddress", host},
        {"spark.driver.host", l->options->public_host ? l->options->public_host : host},
    };
    Sc__KeyValue pairs[SC_COUNTOF(settings)], *conf[SC_COUNTOF(settings)];
    for (size_t i = 0; i < SC_COUNTOF(settings); i++) {
        sc__key_value__init(&pairs[i]);
        pairs[i].key = (char *)(uintptr_t)settings[i][0];
        pairs[i].value = (char *)(uintptr_t)settings[i][1];
        conf[i] = &pairs[i];
    }
    unsigned char key[SC_KEY_BYTES];
    sc_driver_key(sc_keyring_key(l->keys, 0), key);
    Sc__DriverStart start = SC__DRIVER_START__INIT;
    start.bundle = (ProtobufCBinaryData){order->start_bytes, (uint8_t *)(uintptr_t)order->start};
    start.key = (ProtobufCBinaryData){sizeof key, key};
    start.conf = conf;
    start.n_conf = SC_COUNTOF(conf);
    start.lease_until_ms = order->lease_until;
    struct sc_error *e = sc_msg_encode(ret, SC_MSG_DriverStart, &start.base);
    sodium_memzero(key, sizeof key);
    return e;
}

struct sc_error *sc_driver_launch(const struct sc_driver_launch *l, const struct sc_worker_order *order) {
    struct sc_arena a = {0};
    struct sc_buf start = {0};
    struct sc_error *e = encode_start(l, order, &start);
    const struct sc_launch what = {.child = order->child,
                                   .argv = (const char *const[]){l->program, "guard", order->app_id, l->program, NULL},
                                   .dir = sc_arena_printf(&a, "%s/%s", l->work_dir, order->app_id),
                                   .start = start.p,
                                   .start_bytes = start.n};
    if (!e && !(what.dir && sc_launcher_start(l->launcher, &what)))
        e = sc_error_no_memory();
    sc_buf_free(&start);
    sc_arena_free(&a);
    return e;
}
