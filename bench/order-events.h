// The events of an invented web shop. Ids and numbers are random, so the events compress like real ones.
#include <stdint.h>

// In a template, # is a random hexadecimal digit, % a decimal digit other than 0, and ~ a letter.
static const char ORDER_STREAM[] = "order-########-####-4###-a###-############";
static const char ORDER_METADATA[] = "{\"correlation_id\":\"########-####-4###-a###-############\","
                                     "\"causation_id\":\"########-####-4###-a###-############\"}";

// Each payload has 128 bytes, by which the client recognizes it in a reply.
static const char *const ORDER_PAYLOADS[] = {
    "{\"sku\":\"SKU-%%%%%%%\",\"title\":\"M~~~~~~~ Olive Cotton Blanket\",\"quantity\":%,\"price_cents\":%%%99,"
    "\"at\":\"2025-0%-1%T1%:2%:3%.%%%%%Z\"}",
    "{\"product_id\":\"########-####-4###-a###-############\",\"tax\":0.19,\"quantity\":%,\"price_cents\":%%99,"
    "\"at\":\"2025-0%-2%T0%:4%:1%.%%%Z\"}",
};

// Fills in a template. Equal seeds give equal texts, and different seeds below 2^32 differ in the first eight #.
static void expand(char *to, const char *template, uint32_t seed) {
  uint64_t state = seed;
  uint32_t unique = seed * 2654435761u;
  for (int digits = 0; (*to = *template); to++, template++) {
    if (*to != '#' && *to != '%' && *to != '~') continue;
    state = state * 6364136223846793005u + 1442695040888963407u;
    if (*to == '#') *to = "0123456789abcdef"[digits < 8 ? unique >> 4 * digits++ & 15 : state >> 60];
    else *to = *to == '%' ? '1' + (state >> 40) % 9 : 'a' + (state >> 40) % 26;
  }
}
