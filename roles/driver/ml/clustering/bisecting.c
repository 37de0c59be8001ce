/* BisectingKMeans (Steinbach, Karypis and Kumar, 2000). All clusters of a level are split by the same passes. Rows do
 * not store their cluster: each pass finds it from the root, with one dot product for each level. */
#include <float.h>
#include <math.h>

#include "clustering.h"
#include "roles/common/functions/math/jvm_random.h"

#define DEPTH_MAX 63u
#define PERTURBATION 1e-4
#define COLUMNS "index INT, size BIGINT, center VECTOR, norm DOUBLE, cost DOUBLE, height DOUBLE, children ARRAY<INT>"
enum { INDEX, SIZE, CENTER, NORM, COST, HEIGHT, CHILDREN, N_COLUMNS };

struct node {
    double *center;
    double count, weight, cost;
    uint32_t n_children; /* Spark may save one */
    struct node *children[2];
    int32_t index; /* of a leaf's center, or the complement of that of a split */
};

struct tree {
    struct sc_centers centers; /* as of the last flatten */
    struct node *nodes;        /* the root first */
    uint32_t n_nodes;
};

static struct sc_error *new_tree(struct sc_ml_call *c, struct sc_ml_object *model, size_t n_nodes, uint32_t size) {
    struct sc_arena *a = &model->shared.mem;
    const size_t k = n_nodes / 2 + 1;
    if (!size)
        return sc_ml_data_error(c, "the feature vectors have size 0");
    SC_TRY(sc_clustering_check_size(c, n_nodes, (size_t)size + SC_CENTER_SUM));
    struct tree *t = SC_NEW(a, struct tree);
    double *centers = SC_NEW_N(a, double, (n_nodes * size));
    SC_TRY_ALLOC(model->state = t);
    SC_TRY_ALLOC(centers);
    t->centers = (struct sc_centers){.size = size, .cosine = sc_centers_are_cosine(c)};
    SC_TRY_ALLOC(t->nodes = SC_NEW_N(a, struct node, n_nodes));
    SC_TRY_ALLOC(t->centers.values = SC_NEW_N(a, double, (k * size)));
    SC_TRY_ALLOC(t->centers.children = SC_NEW_N(a, int32_t, 2 * k));
    SC_TRY_ALLOC(t->centers.planes = SC_NEW_N(a, double, (k * ((size_t)size + 1))));
    for (size_t i = 0; i < n_nodes; i++)
        t->nodes[i].center = centers + i * size;
    return NULL;
}

static int32_t flatten_node(struct sc_centers *m, struct node *node) {
    if (node->n_children == 1)
        return flatten_node(m, node->children[0]);
    if (!node->n_children) {
        memcpy(m->values + (size_t)m->k * m->size, node->center, m->size * sizeof(double));
        node->index = (int32_t)m->k++;
        return node->index;
    }
    const size_t split = m->n_splits++;
    const double *left = node->children[0]->center, *right = node->children[1]->center;
    double *plane = m->planes + split * ((size_t)m->size + 1);
    plane[m->size] = 0;
    for (uint32_t i = 0; i < m->size; i++) {
        plane[i] = right[i] - left[i];
        plane[m->size] += m->cosine ? 0 : plane[i] * (right[i] + left[i]) / 2;
    }
    for (size_t side = 0; side < 2; side++)
        m->children[2 * split + side] = flatten_node(m, node->children[side]);
    node->index = ~(int32_t)split;
    return node->index;
}

static void flatten(struct tree *t) {
    t->centers.k = t->centers.n_splits = 0;
    flatten_node(&t->centers, t->nodes);
}

struct training {
    struct sc_ml_call *c;
    const struct sc_ast_rel *rows;
    struct tree *tree;
    double *sums;
    struct node **parents; /* that are being split */
    struct sc_jvm_random random;
    double count_min;
};

/* An iteration of Lloyd's algorithm for the nodes from `first` on, which are leaves. */
static struct sc_error *update_leaves(struct training *job, uint32_t first, bool *ret_has_moved) {
    const struct sc_centers *m = &job->tree->centers;
    flatten(job->tree);
    SC_TRY(sc_centers_sum(job->c, m, job->rows, job->sums));
    *ret_has_moved = false;
    for (struct node *node = job->tree->nodes + first; node < job->tree->nodes + job->tree->n_nodes; node++) {
        const double *sums = job->sums + (size_t)node->index * ((size_t)m->size + SC_CENTER_SUM);
        const double move = sc_centers_move(m, sums, node->center);
        *ret_has_moved |= move > 0;
        node->count = sums[SC_CENTER_COUNT];
        node->weight = sums[SC_CENTER_WEIGHT];
        node->cost = fmax(m->cosine ? node->weight - sc_dot(sums + SC_CENTER_SUM, node->center, m->size)
                                    : sums[SC_CENTER_COST] - node->weight * move,
                          0);
    }
    return NULL;
}

static void split(struct training *job, struct node *parent) {
    struct tree *t = job->tree;
    const uint32_t size = t->centers.size;
    /* The radius counts too, or a cluster around the origin could not be split. */
    const double scale = sqrt(fmax(sc_dot(parent->center, parent->center, size), parent->cost / parent->weight));
    parent->n_children = 2;
    parent->children[0] = &t->nodes[t->n_nodes++];
    parent->children[1] = &t->nodes[t->n_nodes++];
    for (uint32_t i = 0; i < size; i++) {
        const double noise = PERTURBATION * scale * sc_jvm_next_double(&job->random);
        parent->children[0]->center[i] = parent->center[i] - noise;
        parent->children[1]->center[i] = parent->center[i] + noise;
    }
    for (size_t side = 0; t->centers.cosine && side < 2; side++)
        sc_centers_normalize(parent->children[side]->center, size);
}

static int by_count(const void *x, const void *y) {
    const struct node *a = *(struct node *const *)x, *b = *(struct node *const *)y;
    return a->count != b->count ? (a->count < b->count) - (a->count > b->count) : (a > b) - (a < b);
}

/* Takes back the splits that left a child without rows. */
static void drop_empty_children(struct training *job, uint32_t first, size_t n_parents) {
    struct tree *t = job->tree;
    t->n_nodes = first;
    for (size_t i = 0; i < n_parents; i++) {
        struct node *parent = job->parents[i];
        parent->n_children = parent->children[0]->count > 0 && parent->children[1]->count > 0 ? 2 : 0;
        for (size_t side = 0; side < parent->n_children; side++) {
            const struct node unused = t->nodes[t->n_nodes];
            t->nodes[t->n_nodes] = *parent->children[side];
            *parent->children[side] = unused;
            parent->children[side] = &t->nodes[t->n_nodes++];
        }
    }
}

/* Splits the largest of the nodes from `first` on. */
static struct sc_error *split_level(struct training *job, uint32_t first, uint32_t k) {
    struct tree *t = job->tree;
    const uint32_t end = t->n_nodes, n_needed = k - (end / 2 + 1);
    size_t n = 0;
    for (struct node *node = t->nodes + first; node < t->nodes + end; node++)
        if (node->count >= job->count_min && node->cost > DBL_EPSILON * node->weight)
            job->parents[n++] = node;
    if (n > n_needed) {
        qsort(job->parents, n, sizeof(struct node *), by_count);
        n = n_needed;
    }
    for (size_t i = 0; i < n; i++)
        split(job, job->parents[i]);
    bool has_moved = n > 0;
    for (int64_t left = SC_MAX(sc_ml_int(job->c, "maxIter"), 1); has_moved && left > 0; left--)
        SC_TRY(update_leaves(job, end, &has_moved));
    drop_empty_children(job, end, n);
    return NULL;
}

static double leaf_cost(const struct tree *t) {
    double cost = 0;
    for (uint32_t i = 0; i < t->n_nodes; i++)
        cost += t->nodes[i].n_children ? 0 : t->nodes[i].cost;
    return cost;
}

static struct sc_error *fit(struct sc_ml_call *c, const struct sc_plan_input *data, struct sc_ml_object *model) {
    struct sc_ml_training set;
    bool has_moved;
    SC_TRY(sc_ml_training(c, data, SC_ML_UNLABELED, NULL, 0, &set));
    const uint32_t k = (uint32_t)sc_ml_int(c, "k"), size = set.features.size;
    const double minimum = sc_ml_double(c, "minDivisibleClusterSize");
    SC_TRY(new_tree(c, model, 2 * (size_t)k - 1, size));
    struct tree *t = model->state;
    struct training job = {c, set.rows.rel, t, .random = sc_java_random(sc_ml_int(c, "seed")),
                           .count_min = ceil(minimum >= 1 ? minimum : minimum * (double)set.features.count)};
    SC_TRY_ALLOC(job.sums = SC_NEW_N(c->p->a, double, (k * ((size_t)size + SC_CENTER_SUM))));
    SC_TRY_ALLOC(job.parents = SC_NEW_N(c->p->a, struct node *, k));
    memcpy(t->nodes->center, set.features.mean, size * sizeof(double));
    t->n_nodes = 1;
    SC_TRY(update_leaves(&job, 0, &has_moved));
    for (uint32_t depth = 1, first = 0; depth < DEPTH_MAX && first < t->n_nodes; depth++) {
        const uint32_t end = t->n_nodes;
        SC_TRY(split_level(&job, first, k));
        first = end;
    }
    flatten(t);
    SC_TRY(sc_centers_publish(model));
    SC_TRY(sc_clustering_summarize(c, model, data, (int32_t)sc_ml_int(c, "maxIter")));
    return sc_ml_set(model->summary, "trainingCost", sc_ml_double_value(leaf_cost(t)));
}

static void describe_node(struct sc_arena *a, const struct sc_centers *m, const struct node *node,
                          struct sc_ml_value *row) {
    int32_t children[2];
    double height = 0;
    for (uint32_t side = 0; side < node->n_children; side++) {
        const double square = sc_squared_distance(node->center, node->children[side]->center, m->size);
        children[side] = node->children[side]->index;
        height = fmax(height, m->cosine ? square / 2 : sqrt(square));
    }
    row[INDEX] = sc_ml_int_value(node->index);
    row[SIZE] = sc_ml_long_value((int64_t)node->count);
    row[CENTER] = sc_ml_vector_value(a, sc_vector_dense(node->center, m->size));
    row[NORM] = sc_ml_double_value(sqrt(sc_dot(node->center, node->center, m->size)));
    row[COST] = sc_ml_double_value(node->cost);
    row[HEIGHT] = sc_ml_double_value(height);
    row[CHILDREN] = sc_ml_ints_value(a, children, node->n_children);
}

static struct sc_error *save(struct sc_ml_call *c, struct sc_ml_object *model) {
    const struct tree *t = model->state;
    struct sc_ml_value *cells = SC_NEW_N(c->p->a, struct sc_ml_value, (size_t)t->n_nodes * N_COLUMNS);
    SC_TRY_ALLOC(cells);
    for (size_t i = 0; i < t->n_nodes; i++)
        describe_node(c->p->a, &t->centers, &t->nodes[i], cells + i * N_COLUMNS);
    SC_TRY(sc_ml_write(c, "data/data", sc_clustering_as_mllib(c, sc_clustering_table(c, COLUMNS, cells, t->n_nodes))));
    json_t *line = json_pack("{ss ss si ss sf}", "class", "org.apache.spark.mllib.clustering.BisectingKMeansModel",
                             "version", "3.0", "rootId", t->nodes->index, "distanceMeasure",
                             t->centers.cosine ? "cosine" : "euclidean", "trainingCost", leaf_cost(t));
    SC_TRY_ALLOC(line);
    struct sc_error *e = sc_ml_write_json(c, "data/metadata", line);
    json_decref(line);
    return e;
}

/* `rows` are ordered by index. */
static const struct sc_value *find_row(const struct sc_plan_rows *rows, int64_t index) {
    uint64_t at = 0;
    for (uint64_t n = rows->n; n > 1; n -= n / 2)
        at += rows->v[at + n / 2][INDEX].i <= index ? n / 2 : 0;
    return rows->v[at][INDEX].i == index ? rows->v[at] : NULL;
}

/* Appends a node and its descendants to the tree. */
static struct sc_error *load_node(struct sc_ml_call *c, const struct sc_plan_rows *rows, int64_t index, uint32_t depth,
                                  struct tree *t) {
    const struct sc_value *row = find_row(rows, index);
    if (!row || t->n_nodes == rows->n || depth > DEPTH_MAX || row[CHILDREN].n_items > 2)
        return sc_ml_corrupt(c, "its nodes are not a binary tree at node %" PRId64, index);
    struct node *node = &t->nodes[t->n_nodes++];
    node->count = (double)SC_MIN(row[SIZE].i, INT64_MAX / 2);
    node->cost = isfinite(row[COST].f) ? row[COST].f : 0;
    node->n_children = row[CHILDREN].n_items;
    node->index = -(int32_t)(rows->n + t->n_nodes); /* stays if there is one child; no split has it */
    SC_TRY(sc_clustering_read_vector(c, &row[CENTER], t->centers.size, node->center));
    if (t->centers.cosine)
        sc_centers_normalize(node->center, t->centers.size);
    for (uint32_t side = 0; side < node->n_children; side++) {
        node->children[side] = &t->nodes[t->n_nodes];
        SC_TRY(load_node(c, rows, row[CHILDREN].items[side].i, depth + 1, t));
    }
    return NULL;
}

static struct sc_error *load(struct sc_ml_call *c, struct sc_ml_object *model) {
    struct sc_plan_input in;
    struct sc_plan_rows rows;
    struct sc_vector first;
    json_t *line;
    SC_TRY(sc_ml_read_json(c, "data/metadata", &line));
    const bool has_root = json_is_integer(json_object_get(line, "rootId"));
    const int64_t root = json_integer_value(json_object_get(line, "rootId"));
    json_decref(line);
    SC_TRY(sc_ml_read(c, "data/data", COLUMNS, &in));
    SC_TRY(sc_plan_collect(c->p, SC_QUERY(c->p, "SELECT * FROM t0 ORDER BY 1", in.rel), &rows));
    if (!has_root || !rows.n)
        return sc_ml_corrupt(c, "it has no root node");
    SC_TRY(sc_vector_of_value(c->p->a, &rows.v[0][CENTER], &first));
    SC_TRY(new_tree(c, model, rows.n, first.size));
    SC_TRY(load_node(c, &rows, root, 0, model->state));
    flatten(model->state);
    return sc_centers_publish(model);
}

const struct sc_ml_class sc_ml_bisecting_kmeans = {"clustering.BisectingKMeans", &sc_ml_bisecting_kmeans_model, fit};
const struct sc_ml_class sc_ml_bisecting_kmeans_model = {"clustering.BisectingKMeansModel",
                                                         .transform = sc_centers_transform, .save = save, .load = load,
                                                         .methods = sc_centers_methods};
