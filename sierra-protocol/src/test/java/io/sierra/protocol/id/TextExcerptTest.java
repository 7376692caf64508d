package io.sierra.protocol.id;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

final class TextExcerptTest {
    @Test
    void shortArgument_isUnchanged() {
        for (String text : List.of("", "größe", "客户", "x".repeat(256))) {
            assertThat(TextExcerpt.of(text)).isEqualTo(text);
            assertThat(TextExcerpt.of(text.getBytes(UTF_8))).isEqualTo(text);
        }
    }

    @Test
    void longArgument_isTruncatedBetweenCharacters() {
        for (String character : List.of("x", "ö", "客", "😀")) {
            for (int offset = 253; offset <= 256; offset++) {
                String text = "a".repeat(offset) + character.repeat(100);
                int fitting = (256 - offset) / character.getBytes(UTF_8).length;
                String expected = "a".repeat(offset) + character.repeat(fitting) + "...";

                assertThat(TextExcerpt.of(text)).isEqualTo(expected);
                assertThat(TextExcerpt.of(text.getBytes(UTF_8))).isEqualTo(expected);
            }
        }
    }

    @Test
    void malformedUtf8_isTruncated() {
        byte[] continuations = new byte[1000];
        Arrays.fill(continuations, (byte) 0x80);

        assertThat(TextExcerpt.of(continuations)).hasSizeBetween(250, 259).endsWith("...");
        assertThat(TextExcerpt.prefix(continuations, 1)).isEmpty();
    }

    @Test
    void longMessage_losesItsMiddle() {
        assertThat(TextExcerpt.ofMessage("0123456789a", 11)).isEqualTo("0123456789a");
        assertThat(TextExcerpt.ofMessage("0123456789ab", 11)).isEqualTo("0123...89ab");
        assertThat(TextExcerpt.ofMessage("😀".repeat(9), 9)).isEqualTo("😀...😀");
    }
}
