#ifndef SC_PARQUET_READER_H
#define SC_PARQUET_READER_H

#include "roles/common/formats/scan/files.h"

extern const struct sc_format sc_format_parquet;

/* A sc_file_load_fn: the footer becomes the file's meta. */
struct sc_error *sc_pq_load_file(struct sc_table_file *f, const struct sc_cancel *cancel);
struct sc_error *sc_pq_inspect(struct sc_arena *a, const struct sc_reader_env *env, const struct sc_file_info *file, const struct sc_option *options,
                               uint32_t n_options, struct sc_file_facts *ret);

/* The format's members for writing, in writer.c. */
struct sc_error *sc_pq_suffix(struct sc_arena *a, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options, const char **ret);
struct sc_error *sc_pq_create(const struct sc_writer_env *env, const struct sc_schema *schema, const struct sc_option *options, uint32_t n_options,
                              struct sc_sink *sink, struct sc_file_writer **ret);
struct sc_error *sc_pq_put(struct sc_file_writer *w, const struct sc_batch *b);
struct sc_error *sc_pq_finish(struct sc_file_writer *w, struct sc_written *ret);
void sc_pq_discard(struct sc_file_writer *w);

#endif
