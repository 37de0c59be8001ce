#include "rows.h"

void sc_status_rows_add(struct sc_status_rows *rows, uint64_t key, const void *record) {
    if (rows->n == rows->capacity) {
        size_t capacity = SC_MAX(rows->capacity * 2, (size_t)64);
        struct sc_status_row *items = realloc(rows->items, capacity * sizeof *items);
        if (!items) {
            rows->failed = true;
            return;
        }
        rows->items = items;
        rows->capacity = capacity;
    }
    rows->items[rows->n++] = (struct sc_status_row){key, record};
}

static void distribute(const struct sc_status_row *from, struct sc_status_row *to, size_t n, unsigned shift) {
    size_t starts[256] = {0};
    for (size_t i = 0; i < n; i++)
        starts[from[i].key >> shift & 255]++;
    for (size_t digit = 0, total = 0; digit < SC_COUNTOF(starts); digit++) {
        size_t count = starts[digit];
        starts[digit] = total;
        total += count;
    }
    for (size_t i = 0; i < n; i++)
        to[starts[from[i].key >> shift & 255]++] = from[i];
}

/* LSD radix sort over the bytes in which the keys differ: a stage's page sorts its tasks by a dozen metrics. */
void sc_status_rows_sort(struct sc_status_rows *rows) {
    uint64_t differences = 0;
    for (size_t i = 1; i < rows->n; i++)
        differences |= rows->items[i].key ^ rows->items[0].key;
    if (!differences)
        return;
    struct sc_status_row *spare = malloc(rows->capacity * sizeof *spare);
    if (!spare) {
        rows->failed = true;
        return;
    }
    for (unsigned shift = 0; shift < 64; shift += 8) {
        if (!(differences >> shift & 255))
            continue;
        struct sc_status_row *sorted = spare;
        distribute(rows->items, sorted, rows->n, shift);
        spare = rows->items;
        rows->items = sorted;
    }
    free(spare);
}

void sc_status_rows_reverse(struct sc_status_rows *rows) {
    for (size_t i = 0; i < rows->n / 2; i++) {
        struct sc_status_row row = rows->items[i];
        rows->items[i] = rows->items[rows->n - 1 - i];
        rows->items[rows->n - 1 - i] = row;
    }
}

void sc_status_rows_free(struct sc_status_rows *rows) {
    free(rows->items);
    *rows = (struct sc_status_rows){0};
}

struct sc_status_rows sc_status_list_by_age(const struct sc_collection *c) {
    struct sc_status_rows rows = {0};
    for (const struct sc_status_entry *entry = sc_collection_first(c); entry; entry = sc_collection_next(c, entry))
        sc_status_rows_add(&rows, entry->key, entry);
    return rows;
}

struct sc_status_rows sc_status_list(const struct sc_collection *c) {
    struct sc_status_rows rows = sc_status_list_by_age(c);
    sc_status_rows_sort(&rows);
    return rows;
}

struct sc_status_rows sc_status_list_attempts(const struct sc_status *status) {
    struct sc_status_rows rows = {0};
    const struct sc_collection *c = &status->stages;
    for (const struct sc_status_stage *stage = sc_collection_first(c); stage; stage = sc_collection_next(c, stage))
        for (const struct sc_status_attempt *attempt = stage->latest; attempt; attempt = attempt->previous)
            sc_status_rows_add(&rows, stage->entry.key << 32 | attempt->id, attempt);
    sc_status_rows_sort(&rows);
    return rows;
}

static void add_tasks(struct sc_status_rows *rows, const struct sc_link_list *list, bool only_successful) {
    for (struct sc_link_node *node = list->first; node; node = node->next) {
        const struct sc_status_task *task = SC_CONTAINER_OF(node, struct sc_status_task, in_attempt);
        if (!only_successful || task->run.state == SC_RUN_SUCCEEDED)
            sc_status_rows_add(rows, task->id, task);
    }
}

struct sc_status_rows sc_status_list_tasks(const struct sc_status_attempt *attempt) {
    struct sc_status_rows rows = {0};
    add_tasks(&rows, &attempt->finished_tasks, false);
    add_tasks(&rows, &attempt->running_tasks, false);
    sc_status_rows_sort(&rows);
    return rows;
}

struct sc_status_rows sc_status_list_successful_tasks(const struct sc_status_attempt *attempt) {
    struct sc_status_rows rows = {0};
    add_tasks(&rows, &attempt->finished_tasks, true);
    sc_status_rows_sort(&rows);
    return rows;
}

struct sc_status_rows sc_status_list_shares(const struct sc_status_attempt *attempt) {
    struct sc_status_rows rows = {0};
    for (struct sc_link_node *node = attempt->shares.first; node; node = node->next) {
        const struct sc_status_share *share = SC_CONTAINER_OF(node, struct sc_status_share, in_attempt);
        sc_status_rows_add(&rows, share->executor, share);
    }
    sc_status_rows_sort(&rows);
    return rows;
}

uint64_t sc_status_quantile(const struct sc_status_rows *rows, double quantile) {
    size_t position = (size_t)(quantile * (double)rows->n);
    return rows->items[SC_MIN(position, rows->n - 1)].key;
}
