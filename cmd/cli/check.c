/* sparkc check, which is written in Python, and the process that answers its questions about the engine. */
#include "roles/driver/check/check.h"
#include "cmd/cmd.h"
#include "cmd/python/checker.h"
#include "options.h"

#define FIELDS_MAX 65536u
#define REQUEST_BYTES_MAX ((size_t)64 << 20)

int sc_cmd_check(int argc, char **argv) {
    const char *json = NULL;
    struct sc_opt_list excluded = {0};
    const struct sc_opt opts[] = {
        {"--json", NULL, NULL, NULL, "print the findings as one JSON document", &json, NULL},
        {"--exclude", NULL, "PATTERN", NULL, "skip the files and directories whose name or path matches; repeatable",
         NULL, &excluded},
    };
    int n = 0;
    const int status = sc_cmd_options(argc, argv, "[OPTIONS] PATH...", opts, SC_COUNTOF(opts), &n);
    if (status >= 0)
        return status;
    if (!n)
        return sc_cmd_usage(argv[0], "missing path (a project's directory, or files)");
    const struct sc_python_check check = {.as_json = json != NULL,
                                          .excluded = excluded.v,
                                          .n_excluded = excluded.n,
                                          .paths = argv + 1,
                                          .n_paths = (size_t)n};
    sc_cmd_fail(sc_python_exec_checker(&check));
    return 2; /* 1 would mean a blocker */
}

static struct sc_error *bad_request(void) {
    return SC_ERR(INVALID_ARGUMENT, {"what", "Invalid request"}, {"reason", "it is cut short or too large"});
}

/* A length of four bytes, little-endian. */
static bool read_length(uint32_t *ret) {
    unsigned char b[4];
    if (fread(b, 1, sizeof b, stdin) != sizeof b)
        return false;
    *ret = b[0] | (uint32_t)b[1] << 8 | (uint32_t)b[2] << 16 | (uint32_t)b[3] << 24;
    return true;
}

/* Reads n fields, each with its length before it, and prints the answer as a line. */
static struct sc_error *answer(struct sc_checker *checker, struct sc_arena *a, uint32_t n, struct sc_buf *out) {
    if (!n || n > FIELDS_MAX)
        return bad_request();
    struct sc_str *fields = SC_NEW_N(a, struct sc_str, n);
    size_t left = REQUEST_BYTES_MAX;
    SC_TRY_ALLOC(fields);
    for (uint32_t i = 0, length = 0; i < n; i++, left -= length) {
        if (!read_length(&length) || length > left)
            return bad_request();
        char *bytes = sc_arena_alloc(a, (size_t)length + 1);
        SC_TRY_ALLOC(bytes);
        if (fread(bytes, 1, length, stdin) != length)
            return bad_request();
        bytes[length] = 0;
        fields[i] = (struct sc_str){bytes, length};
    }
    out->n = 0;
    SC_TRY(sc_checker_answer(checker, fields, n, out));
    if (fwrite(out->p, 1, out->n, stdout) != out->n || putchar('\n') == EOF || fflush(stdout))
        return SC_ERR(IO, {"action", "write"}, {"path", "standard output"}, {"reason", "the checker has ended"});
    return NULL;
}

int sc_cmd_check_engine(int argc, char **argv) {
    struct sc_checker checker = {0};
    struct sc_arena mem = {0};
    struct sc_buf out = {0};
    struct sc_error *e = NULL;
    if (argc > 1)
        return sc_cmd_usage(argv[0], "takes no arguments");
    for (uint32_t n = 0; !e && read_length(&n); sc_arena_reset(&mem))
        e = answer(&checker, &mem, n, &out);
    sc_buf_free(&out);
    sc_arena_free(&mem);
    sc_checker_free(&checker);
    return e ? sc_cmd_fail(e) : 0;
}
