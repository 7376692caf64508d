package io.sierra.server.text;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

final class ByteSearchTest {
    @Test
    void everyByte_isClassified_atEveryPosition() {
        int end = 20;
        for (int value = 0; value < 256; value++) {
            for (int at = 1; at < end; at++) {
                byte[] text = new byte[end + 1];
                Arrays.fill(text, 1, end, (byte) ' ');
                text[at] = (byte) value;
                assertThat(ByteSearch.indexOfNonAscii(text, 1, end))
                        .isEqualTo(value > 127 ? at : end);
                assertThat(ByteSearch.indexOfControlCharacter(text, 1, end))
                        .isEqualTo(value < 32 ? at : end);
                assertThat(ByteSearch.indexOfJsonSpecial(text, 1, end))
                        .isEqualTo(value < 32 || value == '"' || value == '\\' ? at : end);
            }
        }
    }
}
