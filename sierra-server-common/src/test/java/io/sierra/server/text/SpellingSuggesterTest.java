package io.sierra.server.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpellingSuggesterTest {
    @ParameterizedTest
    @CsvSource({
        "PAYLOAD, 0",
        "PAYLOD, 1",
        "PAYLOADS, 1",
        "PAYLOUD, 1",
        "PAYLAOD, 1",
        "APYLAOD, 2",
        "PAYOLDA, 2",
        "'', 7"
    })
    void distance_countsTypos(String word, int typos) {
        assertThat(SpellingSuggester.distance(word, "PAYLOAD")).isEqualTo(typos);
        assertThat(SpellingSuggester.distance("PAYLOAD", word)).isEqualTo(typos);
        assertThat(SpellingSuggester.isOneEditApart(word, "PAYLOAD")).isEqualTo(typos == 1);
    }
}
