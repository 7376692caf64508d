package io.sierra.protocol.consumer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class StreamPrefixesTest {
    @Test
    void joinedForm_isUnambiguous_forAnyText() {
        String supplementary = Character.toString(Character.MIN_SUPPLEMENTARY_CODE_POINT);
        StreamPrefixes prefixes =
                new StreamPrefixes(List.of("客户\n", supplementary, "größe" + supplementary));
        assertThat(StreamPrefixes.split(prefixes.joined())).isEqualTo(prefixes);
        assertThat(StreamPrefixes.split(supplementary).each()).containsExactly(supplementary);
    }

    @Test
    void hash_ignoresOrderAndDuplicates_andKeepsTheFormOfOnePrefix() {
        assertThat(new StreamPrefixes(List.of("b", "a", "b")).hashedBytes())
                .containsExactly('a', 0xFF, 'b');
        assertThat(StreamPrefixes.of("größe").hashedBytes()).isEqualTo("größe".getBytes(UTF_8));
    }

    @Test
    void common_endsAtACharacter() {
        assertThat(new StreamPrefixes(List.of("a😀", "a😁")).common()).isEqualTo("a");
    }
}
