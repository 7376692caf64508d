package io.sierra.storage.read;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.HexFormat;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TextMatcherTest {
    private static boolean finds(String text, byte[] bytes) {
        return new TextMatcher(text).find(bytes, bytes.length);
    }

    @ParameterizedTest
    @CsvSource({
        "order-1, ORDER-1",
        "größe, GRÖSSE",
        "größe, GRÖẞE",
        "ЗАКАЗ, заказ",
        "ΟΔΟΣ, οδος",
        "İstanbul, istanbul",
        "ırmak, IRMAK",
        "客户, 客户",
        "𐐀😀, 𐐨😀"
    })
    void find_ignoresCase(String one, String other) {
        assertThat(finds(one, ("<" + other + ">").getBytes(UTF_8))).isTrue();
        assertThat(finds(other, one.getBytes(UTF_8))).isTrue();
    }

    @ParameterizedTest
    @CsvSource({"größe, grosse", "客户, 客人", "@, `", "[, {", "ab, a"})
    void find_differentText_doesNotMatch(String text, String other) {
        assertThat(finds(text, other.getBytes(UTF_8))).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "ab, ffc36162, true",
        "ab, e56162, true",
        "ab, 61ff62, false",
        "ab, 61c362, false",
        "ö, 80c3c3b6, true",
        "A, c181, false",
        "A, e08181, false",
        "\uFFFD, ff, false"
    })
    void find_invalidUtf8_neitherMatchesNorHidesMatches(String text, String hex, boolean isFound) {
        assertThat(finds(text, HexFormat.of().parseHex(hex))).isEqualTo(isFound);
    }

    @Test
    void find_everyLetter_matchesItsOtherCases() {
        for (int letter = 0; letter <= Character.MAX_CODE_POINT; letter++) {
            for (int other :
                    new int[] {Character.toUpperCase(letter), Character.toLowerCase(letter)}) {
                if (other != letter) {
                    assertThat(
                                    finds(
                                            Character.toString(other),
                                            Character.toString(letter).getBytes(UTF_8)))
                            .as("U+%X as U+%X", letter, other)
                            .isTrue();
                }
            }
        }
    }

    @Test
    void find_arbitraryChunkBoundaries_agreesWithStringSearch() {
        Random random = new Random(1);
        int found = 0;
        for (int round = 0; round < 20_000; round++) {
            String text = someText(random, 1 + random.nextInt(5));
            String whole = someText(random, random.nextInt(60));
            byte[] bytes = whole.getBytes(UTF_8);
            int cut = random.nextInt(bytes.length + 1);
            byte[] rest = Arrays.copyOfRange(bytes, cut, bytes.length);
            TextMatcher matcher = new TextMatcher(text);

            boolean isFound = matcher.find(bytes, cut) || matcher.find(rest, rest.length);

            assertThat(isFound)
                    .as("%s in %s", text, whole)
                    .isEqualTo(
                            whole.toUpperCase(Locale.ROOT).contains(text.toUpperCase(Locale.ROOT)));
            found += isFound ? 1 : 0;
        }
        assertThat(found).isBetween(5_000, 15_000);
    }

    private static String someText(Random random, int length) {
        int[] letters = "aAasSßö客😀".codePoints().toArray();
        StringBuilder text = new StringBuilder();
        random.ints(length, 0, letters.length).forEach(i -> text.appendCodePoint(letters[i]));
        return text.toString();
    }
}
