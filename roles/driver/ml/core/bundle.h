/* A saved object without files: a DataFrame for each directory of Spark's layout. Models travel between the engine and
 * a JVM like this (contrib/java/sparkc/ml), since a cluster may have no storage that all of its machines share.
 *
 * To a client, a bundle is an immutable object with the methods get(path), with(path, DataFrame) and load(). Paths
 * begin with a slash: "/metadata". Threading and lifetimes are those of ml.h. */
#ifndef SC_ML_BUNDLE_H
#define SC_ML_BUNDLE_H

#include "ml.h"

/* On c->bundle. `path` and `rows` must last as long as the request. A missing path is ML_INVALID_SAVED_MODEL. */
struct sc_error *sc_ml_bundle_put(struct sc_ml_call *c, struct sc_str path, struct sc_dataframe *rows);
struct sc_error *sc_ml_bundle_get(struct sc_ml_call *c, struct sc_str path, struct sc_plan_input *ret);

/* Returns the bundle of `model`, which is c's operator; an empty one for NULL. */
struct sc_error *sc_ml_bundle_of(struct sc_ml_call *c, struct sc_ml_object *model, struct sc_ml_result *ret);

#endif
