package io.sierra.protocol.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ExcerptTest {
    @Test
    void shortArgument_isUnchanged() {
        for (String text : List.of("", "größe", "客户", "x".repeat(256))) {
            assertThat(Excerpt.of(text)).isEqualTo(text);
            assertThat(Excerpt.of(text.getBytes(UTF_8))).isEqualTo(text);
        }
    }

    @Test
    void longArgument_isTruncatedBetweenCharacters() {
        for (String character : List.of("x", "ö", "客", "😀")) {
            for (int offset = 253; offset <= 256; offset++) {
                String text = "a".repeat(offset) + character.repeat(100);
                int fitting = (256 - offset) / character.getBytes(UTF_8).length;
                String expected = "a".repeat(offset) + character.repeat(fitting) + "...";

                assertThat(Excerpt.of(text)).isEqualTo(expected);
                assertThat(Excerpt.of(text.getBytes(UTF_8))).isEqualTo(expected);
            }
        }
    }

    @Test
    void malformedUtf8_isTruncated() {
        byte[] continuations = new byte[1000];
        Arrays.fill(continuations, (byte) 0x80);

        assertThat(Excerpt.of(continuations)).hasSizeBetween(250, 259).endsWith("...");
        assertThat(Excerpt.prefix(continuations, 1)).isEmpty();
    }

    @Test
    void longMessage_losesItsMiddle() {
        assertThat(Excerpt.ofMessage("0123456789a", 11)).isEqualTo("0123456789a");
        assertThat(Excerpt.ofMessage("0123456789ab", 11)).isEqualTo("0123...89ab");
        assertThat(Excerpt.ofMessage("😀".repeat(9), 9)).isEqualTo("😀...😀");
    }
}
