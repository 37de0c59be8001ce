#include "net/secure/seal.h"

#include <sodium.h>

#include "base/map.h"

enum { HEAD = 32, TAG = 16, WORDS = 8 }; /* WORDS: replay window, in words of 64 counters */
_Static_assert(HEAD + 16 + TAG == SC_SEAL_OVERHEAD, "the layout in seal.h");

struct sender {
    unsigned char instance[SC_INSTANCE_BYTES];
    uint64_t used;    /* when heard last, in frames; 0: a free slot */
    uint64_t highest; /* counter */
    uint64_t seen[WORDS];
};

struct locked { /* in locked memory */
    size_t n;
    unsigned char id[SC_KEYS_MAX][4], key[SC_KEYS_MAX][SC_KEY_BYTES];
    unsigned char secret[16];
};

struct sc_sealer {
    struct locked *keys;
    unsigned char aad[8 + SC_CLUSTER_LABEL_MAX]; /* the frame's first 8 bytes, then the label */
    size_t aad_n;
    unsigned char instance[SC_INSTANCE_BYTES];
    uint64_t counter, challenge, forgotten, frames;
    struct sender *senders; /* open addressing; a power of two, at most half full */
    size_t slots, n_senders, senders_max;
    uint64_t counts[SC_VERDICT_COUNT];
};

const char *sc_verdict_label(enum sc_verdict v) {
    static const char *const labels[] = {
#define SC_VERDICT(id, label, text) label,
#include "net/secure/verdicts.def"
#undef SC_VERDICT
    };
    return labels[v];
}

static void put_u64(unsigned char *p, uint64_t v) {
    for (unsigned i = 0; i < 8; i++) p[i] = (unsigned char)(v >> 8 * i);
}
static uint64_t get_u64(const unsigned char *p) {
    uint64_t v = 0;
    for (unsigned i = 0; i < 8; i++) v |= (uint64_t)p[i] << 8 * i;
    return v;
}

/* A new one each time a sender is forgotten: else its old frames would open again. */
static void next_challenge(struct sc_sealer *s) {
    unsigned char in[8], out[crypto_shorthash_BYTES];
    put_u64(in, s->forgotten);
    crypto_shorthash(out, in, sizeof in, s->keys->secret);
    s->challenge = get_u64(out) | 1; /* 0 means none */
}

void sc_sealer_rekey(struct sc_sealer *s, const struct sc_keyring *keys) {
    struct locked *l = s->keys;
    const unsigned char *key;
    char id[SC_KEY_ID_CHARS];
    for (l->n = 0; (key = sc_keyring_key(keys, l->n)); l->n++) {
        sc_key_id(key, id);
        memcpy(l->id[l->n], id, 4);
        sc_key_derive(key, "gossip", l->key[l->n]);
    }
}

struct sc_error *sc_sealer_new(const struct sc_seal_options *o, struct sc_sealer **ret) {
    size_t label = strlen(o->cluster);
    if (label > SC_CLUSTER_LABEL_MAX)
        return SC_ERR(INVALID_ARGUMENT, {"what", "cluster label"}, {"reason", "the value is longer than 255 bytes"});
    struct sc_sealer *s = calloc(1, sizeof *s);
    SC_TRY_ALLOC(s);
    s->slots = 64;
    s->senders = calloc(s->slots, sizeof *s->senders);
    s->keys = sodium_malloc(sc_round_up(sizeof *s->keys, 16)); /* the keyring has called sodium_init */
    if (!s->senders || !s->keys) {
        sc_sealer_free(s);
        return sc_error_no_memory();
    }
    memcpy(s->keys->secret, o->secret, sizeof s->keys->secret);
    memcpy(s->instance, o->instance, sizeof s->instance);
    memcpy(s->aad + 8, o->cluster, label);
    s->aad_n = 8 + label;
    s->senders_max = o->senders_max ? o->senders_max : 4096;
    sc_sealer_rekey(s, o->keys);
    next_challenge(s);
    *ret = s;
    return NULL;
}

void sc_sealer_free(struct sc_sealer *s) {
    if (!s) return;
    sodium_free(s->keys);
    free(s->senders);
    free(s);
}

uint64_t sc_sealer_count(const struct sc_sealer *s, enum sc_verdict v) { return s->counts[v]; }

/* ---- senders ---- */

static struct sender *find_slot(struct sender *t, size_t slots, const unsigned char *instance) {
    size_t i = sc_hash_bytes(instance, SC_INSTANCE_BYTES) & (slots - 1);
    while (t[i].used && memcmp(t[i].instance, instance, SC_INSTANCE_BYTES)) i = (i + 1) & (slots - 1);
    return &t[i];
}

/* Rebuilds the table with `slots` places, without `except`. */
static bool rebuild(struct sc_sealer *s, size_t slots, const struct sender *except) {
    struct sender *t = calloc(slots, sizeof *t);
    if (!t) return false;
    for (size_t i = 0; i < s->slots; i++)
        if (s->senders[i].used && &s->senders[i] != except) *find_slot(t, slots, s->senders[i].instance) = s->senders[i];
    free(s->senders);
    s->senders = t;
    s->slots = slots;
    return true;
}

/* The one that has been silent longest. */
static bool forget_one(struct sc_sealer *s) {
    struct sender *oldest = NULL;
    for (size_t i = 0; i < s->slots; i++)
        if (s->senders[i].used && (!oldest || s->senders[i].used < oldest->used)) oldest = &s->senders[i];
    if (!rebuild(s, s->slots, oldest)) return false;
    s->n_senders--;
    s->forgotten++;
    next_challenge(s);
    return true;
}

static struct sender *add_sender(struct sc_sealer *s, const unsigned char *instance) {
    if (s->n_senders >= s->senders_max && !forget_one(s)) return NULL;
    if (2 * (s->n_senders + 1) > s->slots && !rebuild(s, 2 * s->slots, NULL)) return NULL;
    struct sender *from = find_slot(s->senders, s->slots, instance);
    *from = (struct sender){0};
    memcpy(from->instance, instance, SC_INSTANCE_BYTES);
    s->n_senders++;
    return from;
}

/* RFC 6479: a ring of words, so that moving on clears words and shifts nothing. False: seen, or too old to tell. */
static bool is_new(struct sender *from, uint64_t counter) {
    uint64_t word = counter / 64, top = from->highest / 64;
    if (counter > from->highest) {
        for (uint64_t i = 0; i < SC_MIN(word - top, (uint64_t)WORDS); i++) from->seen[(top + 1 + i) % WORDS] = 0;
        from->highest = counter;
    } else if (top - word >= WORDS) {
        return false;
    }
    uint64_t bit = (uint64_t)1 << counter % 64, *at = &from->seen[word % WORDS];
    if (*at & bit) return false;
    *at |= bit;
    return true;
}

/* ---- frames ---- */

void sc_seal(struct sc_sealer *s, uint64_t echo, const void *msg, size_t n, unsigned char *ret) {
    memcpy(ret, "SG\x01", 4);
    memcpy(ret + 4, s->keys->id[0], 4);
    memcpy(ret + 8, s->instance, SC_INSTANCE_BYTES);
    put_u64(ret + 24, ++s->counter);
    put_u64(ret + HEAD, s->challenge);
    put_u64(ret + HEAD + 8, echo);
    if (n) memcpy(ret + HEAD + 16, msg, n);
    memcpy(s->aad, ret, 8);
    crypto_aead_xchacha20poly1305_ietf_encrypt(ret + HEAD, NULL, ret + HEAD, 16 + n, s->aad, s->aad_n, NULL, ret + 8,
                                               s->keys->key[0]);
}

static enum sc_verdict decrypt(struct sc_sealer *s, unsigned char *frame, size_t n) {
    if (n < SC_SEAL_OVERHEAD || memcmp(frame, "SG\x01", 4)) return SC_VERDICT_MALFORMED;
    if (!memcmp(frame + 8, s->instance, SC_INSTANCE_BYTES)) return SC_VERDICT_OWN;
    enum sc_verdict v = SC_VERDICT_WRONG_KEY;
    memcpy(s->aad, frame, 8);
    for (size_t i = 0; i < s->keys->n; i++) {
        if (memcmp(frame + 4, s->keys->id[i], 4)) continue;
        if (crypto_aead_xchacha20poly1305_ietf_decrypt(frame + HEAD, NULL, NULL, frame + HEAD, n - HEAD, s->aad, s->aad_n,
                                                       frame + 8, s->keys->key[i]) == 0)
            return SC_VERDICT_OPENED;
        v = SC_VERDICT_FORGED;
    }
    return v;
}

static enum sc_verdict judge(struct sc_sealer *s, unsigned char *frame, size_t n, struct sc_unsealed *ret) {
    enum sc_verdict v = decrypt(s, frame, n);
    if (v != SC_VERDICT_OPENED) return v;
    struct sc_unsealed u = {.challenge = get_u64(frame + HEAD), .msg = frame + HEAD + 16, .n = n - SC_SEAL_OVERHEAD};
    memcpy(u.instance, frame + 8, SC_INSTANCE_BYTES);
    struct sender *from = find_slot(s->senders, s->slots, u.instance);
    if (!from->used) {
        if (get_u64(frame + HEAD + 8) != s->challenge || !(from = add_sender(s, u.instance))) v = SC_VERDICT_STRANGER;
    }
    if (v == SC_VERDICT_OPENED) {
        if (!is_new(from, get_u64(frame + 24))) return SC_VERDICT_REPLAYED;
        from->used = ++s->frames;
    }
    *ret = u;
    return v;
}

enum sc_verdict sc_unseal(struct sc_sealer *s, unsigned char *frame, size_t n, struct sc_unsealed *ret) {
    enum sc_verdict v = judge(s, frame, n, ret);
    s->counts[v]++;
    return v;
}
