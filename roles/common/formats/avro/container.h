/* Private: what stands around the records of an Avro file. https://avro.apache.org/docs/1.12.0/specification/#object-container-files */
#ifndef SC_AVRO_CONTAINER_H
#define SC_AVRO_CONTAINER_H

#include "roles/common/formats/scan/files.h"
#include "roles/common/serde/avro/calendar.h"
#include "base/buf.h"

#define SC_AVRO_SYNC 16u /* bytes of the marker between blocks */
#define SC_AVRO_MAGIC "Obj\1"
#define SC_AVRO_BLOCK_MAX ((size_t)512 << 20) /* bytes, unpacked */

#define SC_AVRO_KEY_VERSION "org.apache.spark.version"
#define SC_AVRO_KEY_ZONE "org.apache.spark.timeZone"
#define SC_AVRO_KEY_HYBRID "org.apache.spark.legacyDateTime"

enum sc_avro_codec { SC_AVRO_RAW, SC_AVRO_DEFLATE, SC_AVRO_SNAPPY, SC_AVRO_ZSTD, SC_AVRO_BZIP2, SC_AVRO_XZ, SC_AVRO_CODECS };

struct sc_avro_header {
    struct sc_arena mem;
    struct sc_str schema;   /* JSON */
    uint8_t codec;          /* enum sc_avro_codec */
    unsigned char sync[SC_AVRO_SYNC];
    uint64_t data_at;       /* the first block */
    struct sc_avro_origin origin;
};

/* For sc_table_file_get: the file's meta is a struct sc_avro_header. */
struct sc_error *sc_avro_load(struct sc_table_file *f, const struct sc_cancel *cancel);

const char *sc_avro_codec_name(unsigned codec); /* as files have it: "null", "zstandard" */
/* The bytes of a block as they were before they were packed: from->p itself, or in `to`. False: they are damaged or, if `to` has failed, too large or there is no memory. */
bool sc_avro_unpack(uint8_t codec, struct sc_str from, struct sc_buf *to, struct sc_str *ret);
/* Appends them packed; `level` is for deflate, zstandard and xz. */
struct sc_error *sc_avro_pack(uint8_t codec, int level, struct sc_str from, struct sc_buf *to);

#endif
