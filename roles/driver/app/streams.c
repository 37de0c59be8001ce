#include "streams.h"

#include "private.h"

void sc_app_publish_stream(struct sc_app *app, struct sc_stream_metrics *m) {
    if (!app)
        return;
    pthread_mutex_lock(&app->lock);
    m->next = app->streams;
    app->streams = m;
    pthread_mutex_unlock(&app->lock);
}

void sc_app_withdraw_stream(struct sc_app *app, struct sc_stream_metrics *m) {
    if (!app)
        return;
    pthread_mutex_lock(&app->lock);
    struct sc_stream_metrics **link = &app->streams;
    while (*link != m)
        link = &(*link)->next;
    *link = m->next;
    pthread_mutex_unlock(&app->lock);
}

static void collect_query(const struct sc_stream_metrics *m, struct sc_snapshot *s) {
    uint64_t buckets[SC_BUCKETS];
    for (uint32_t i = 0; i < SC_BUCKETS; i++)
        buckets[i] = m->batch_ms.n[i];
    sc_snapshot_add_buckets(s, SC_M_STREAM_BATCH_TIME, buckets, m->batch_ms.sum, 1e-3,
                            (const char *const[SC_LABELS_MAX]){m->name, m->id});
    SC_SAMPLE(s, STREAM_INPUT, sc_counter_get(&m->input_rows), m->name, m->id);
    SC_SAMPLE(s, STREAM_LAG, m->lag, m->name, m->id);
    SC_SAMPLE(s, STREAM_WATERMARK, (double)m->watermark_ms / 1e3, m->name, m->id);
    SC_SAMPLE(s, STREAM_STATE_ROWS, m->state_rows, m->name, m->id);
    SC_SAMPLE(s, STREAM_STATE_MEMORY, m->state_bytes, m->name, m->id);
}

void sc_app_collect_streams(void *app, struct sc_snapshot *s) {
    struct sc_app *a = app;
    pthread_mutex_lock(&a->lock);
    for (const struct sc_stream_metrics *m = a->streams; m; m = m->next)
        collect_query(m, s);
    pthread_mutex_unlock(&a->lock);
}

void sc_app_publish_server(struct sc_app *app, struct sc_server_metrics *m) {
    if (!app)
        return;
    pthread_mutex_lock(&app->lock);
    app->server_metrics = m;
    pthread_mutex_unlock(&app->lock);
}

void sc_app_collect_server(void *app, struct sc_snapshot *s) {
    struct sc_app *a = app;
    pthread_mutex_lock(&a->lock);
    if (a->server_metrics)
        a->server_metrics->collect(a->server_metrics, s);
    pthread_mutex_unlock(&a->lock);
}
