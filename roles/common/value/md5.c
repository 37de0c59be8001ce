#include "md5.h"

#define BLOCK_BYTES 64u
#define BLOCK_WORDS 16u
#define WIDTH 8u /* lanes of a vector; the steps of several vectors overlap */
#define VECTORS (SC_MD5_LANES / WIDTH)

typedef uint32_t lanes __attribute__((vector_size(WIDTH * sizeof(uint32_t))));

struct batch {
    lanes state[4][VECTORS];
    lanes words[BLOCK_WORDS][VECTORS];
};

/* floor(2^32 * |sin(i + 1)|) */
static const uint32_t sines[64] = {
    0xd76aa478, 0xe8c7b756, 0x242070db, 0xc1bdceee, 0xf57c0faf, 0x4787c62a, 0xa8304613, 0xfd469501,
    0x698098d8, 0x8b44f7af, 0xffff5bb1, 0x895cd7be, 0x6b901122, 0xfd987193, 0xa679438e, 0x49b40821,
    0xf61e2562, 0xc040b340, 0x265e5a51, 0xe9b6c7aa, 0xd62f105d, 0x02441453, 0xd8a1e681, 0xe7d3fbc8,
    0x21e1cde6, 0xc33707d6, 0xf4d50d87, 0x455a14ed, 0xa9e3e905, 0xfcefa3f8, 0x676f02d9, 0x8d2a4c8a,
    0xfffa3942, 0x8771f681, 0x6d9d6122, 0xfde5380c, 0xa4beea44, 0x4bdecfa9, 0xf6bb4b60, 0xbebfbc70,
    0x289b7ec6, 0xeaa127fa, 0xd4ef3085, 0x04881d05, 0xd9d4d039, 0xe6db99e5, 0x1fa27cf8, 0xc4ac5665,
    0xf4292244, 0x432aff97, 0xab9423a7, 0xfc93a039, 0x655b59c3, 0x8f0ccc92, 0xffeff47d, 0x85845dd1,
    0x6fa87e4f, 0xfe2ce6e0, 0xa3014314, 0x4e0811a1, 0xf7537e82, 0xbd3af235, 0x2ad7d2bb, 0xeb86d391};

static inline __attribute__((always_inline)) void compress_lanes(struct batch *x) {
    static const uint8_t rotations[4][4] = {{7, 12, 17, 22}, {5, 9, 14, 20}, {4, 11, 16, 23}, {6, 10, 15, 21}};
    static const uint8_t first_word[4] = {0, 1, 5, 0}, word_step[4] = {1, 5, 3, 7};
    lanes s[4][VECTORS];
    memcpy(s, x->state, sizeof s);
#pragma GCC unroll 64
    for (unsigned i = 0; i < 64; i++) {
        unsigned round = i / 16, bits = rotations[round][i % 4], a = (4 - i % 4) % 4;
        unsigned word = (first_word[round] + i * word_step[round]) % BLOCK_WORDS;
#pragma GCC unroll 2
        for (unsigned v = 0; v < VECTORS; v++) {
            lanes b = s[(a + 1) % 4][v], c = s[(a + 2) % 4][v], d = s[(a + 3) % 4][v];
            lanes sum = s[a][v] + x->words[word][v] + sines[i];
            if (round < 2)
                sum += round ? c ^ (d & (b ^ c)) : d ^ (b & (c ^ d));
            else
                sum += round == 2 ? b ^ c ^ d : c ^ (b | ~d);
            s[a][v] = b + (sum << bits | sum >> (32 - bits));
        }
    }
    for (unsigned k = 0; k < 4; k++)
        for (unsigned v = 0; v < VECTORS; v++)
            x->state[k][v] += s[k][v];
}

#if defined __x86_64__
__attribute__((target("avx2"))) static void compress_avx2(struct batch *x) {
    compress_lanes(x);
}
#endif

static void compress(struct batch *x) {
#if defined __x86_64__
    if (__builtin_cpu_supports("avx2")) {
        compress_avx2(x);
        return;
    }
#endif
    compress_lanes(x);
}

static size_t block_count(struct sc_str message) {
    return (message.n + sizeof(uint64_t)) / BLOCK_BYTES + 1;
}

/* A block of the message with its padding: a set bit, zeros, and the length in bits. Little-endian. */
static void load_block(struct sc_str message, size_t block, uint32_t *words) {
    size_t from = block * BLOCK_BYTES, left = message.n > from ? message.n - from : 0;
    if (left >= BLOCK_BYTES) {
        memcpy(words, message.p + from, BLOCK_BYTES);
        return;
    }
    memset(words, 0, BLOCK_BYTES);
    if (left)
        memcpy(words, message.p + from, left);
    if (message.n >= from)
        ((unsigned char *)words)[left] = 0x80;
    if (block + 1 == block_count(message))
        memcpy(words + BLOCK_WORDS - 2, &(uint64_t){(uint64_t)message.n * 8}, sizeof(uint64_t));
}

void sc_md5(const struct sc_str *messages, uint32_t n, unsigned char (*digests)[SC_MD5_BYTES]) {
    static const uint32_t initial[4] = {0x67452301, 0xefcdab89, 0x98badcfe, 0x10325476};
    uint32_t blocks[SC_MD5_LANES][BLOCK_WORDS];
    struct batch x = {0};
    size_t longest = 0;
    for (unsigned k = 0; k < 4; k++)
        for (unsigned v = 0; v < VECTORS; v++)
            x.state[k][v] += initial[k];
    for (uint32_t i = 0; i < n; i++)
        longest = SC_MAX(longest, block_count(messages[i]));
    for (size_t block = 0; block < longest; block++) {
        for (uint32_t i = 0; i < n; i++)
            load_block(messages[i], block, blocks[i]);
        for (uint32_t i = 0; i < n; i++)
#pragma GCC unroll 16
            for (unsigned k = 0; k < BLOCK_WORDS; k++)
                x.words[k][i / WIDTH][i % WIDTH] = blocks[i][k];
        compress(&x);
        for (uint32_t i = 0; i < n; i++)
            for (size_t k = 0; k < 4 && block + 1 == block_count(messages[i]); k++)
                memcpy(digests[i] + 4 * k, &(uint32_t){x.state[k][i / WIDTH][i % WIDTH]}, 4);
    }
}
