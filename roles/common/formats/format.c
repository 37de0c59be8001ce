#include "format.h"

#include "avro/avro.h"
#include "binary/binary.h"
#include "csv/reader.h"
#include "hivetext/hivetext.h"
#include "inference/files.h"
#include "json/json.h"
#include "libsvm/libsvm.h"
#include "names.h"
#include "orc/orc.h"
#include "roles/common/formats/parquet/read/reader.h"
#include "range/range.h"
#include "text/text.h"
#include "xml/xml.h"

const struct sc_format *sc_format_find(struct sc_str name) {
    static const struct sc_format *const formats[] = {
#define SC_FORMAT(name, format) &format,
#include "formats.def"
#undef SC_FORMAT
    };
    name = sc_format_short_name(name);
    for (size_t i = 0; i < SC_COUNTOF(formats); i++)
        if (sc_str_ieqc(name, formats[i]->name)) return formats[i];
    return NULL;
}

bool sc_format_has(struct sc_str name, enum sc_format_flag flag) {
    const struct sc_format *f = sc_format_find(name);
    return f && f->flags & flag;
}
