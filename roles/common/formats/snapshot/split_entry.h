/* A reader's copy of its split's entry, with the deleted rows. Those are decoded when a batch first needs them, and
 * kept while further splits of the file follow. One thread. */
#ifndef SC_SNAPSHOT_SPLIT_ENTRY_H
#define SC_SNAPSHOT_SPLIT_ENTRY_H

#include "entry.h"

struct sc_split_entry { /* zeroed: that of a split without a payload */
    struct sc_file_entry entry;
    struct sc_str payload;
    struct sc_arena mem;
    uint64_t *deleted;   /* a bit for each row of the file */
    uint32_t *undeleted; /* a batch's selection */
};

struct sc_error *sc_split_entry_take(struct sc_split_entry *s, const struct sc_split *split, bool is_same_file);
/* Narrows the selection of a batch that begins at row `first` of a file, and ends within its `rows`. The selection is
 * valid until the next call. The errors are those of sc_file_entry_deleted_rows. */
struct sc_error *sc_split_entry_drop_deleted(struct sc_split_entry *s, const struct sc_reader_env *env,
                                             struct sc_str path, uint64_t rows, uint64_t first, struct sc_batch *b);
void sc_split_entry_free(struct sc_split_entry *s);

#endif
