package io.sierra.server.text;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HexFormat;
import java.util.Locale;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class UuidParserTest {
    private static final String TEXT = "fedcba98-7654-3210-8123-456789abcdef";

    @Test
    void everyByteInEveryDigit_isParsedOrRejected() {
        for (int position = 0; position < TEXT.length(); position++) {
            for (int value = 0; value < 256 && TEXT.charAt(position) != '-'; value++) {
                byte[] text = TEXT.getBytes(US_ASCII);
                text[position] = (byte) value;
                UUID expected =
                        HexFormat.isHexDigit(value)
                                ? UUID.fromString(new String(text, US_ASCII))
                                : null;
                assertThat(UuidParser.parse(text)).isEqualTo(expected);
            }
        }
    }

    @Test
    void plainUpperCaseDigits_areParsed() {
        byte[] text = TEXT.replace("-", "").toUpperCase(Locale.ROOT).getBytes(US_ASCII);
        assertThat(UuidParser.parse(text)).isEqualTo(UUID.fromString(TEXT));
    }
}
