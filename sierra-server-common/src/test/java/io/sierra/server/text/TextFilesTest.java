package io.sierra.server.text;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.charset.Charset;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class TextFilesTest {
    @ParameterizedTest
    @ValueSource(strings = {"größe", "\uFEFFgröße"})
    void decode_utf8_omitsTheByteOrderMark(String text) throws NotUtf8Exception {
        assertThat(TextFiles.decode("a.txt", text.getBytes(UTF_8))).isEqualTo("größe");
    }

    @ParameterizedTest
    @CsvSource({"UTF-16, 1", "UTF-16LE, 1", "UTF-16BE, 1", "UTF-32LE, 1", "ISO-8859-1, 2"})
    void otherEncoding_isRejectedWithFileAndLine(Charset encoding, int line) {
        byte[] bytes = "name\ngröße\n".getBytes(encoding);
        String message = "a.txt is not UTF-8 in line " + line + ": save it as UTF-8";

        assertThatThrownBy(() -> TextFiles.decode("a.txt", bytes)).hasMessage(message);
        assertThatThrownBy(() -> TextFiles.checkEncoding("a.txt", bytes)).hasMessage(message);
    }

    @Test
    void incompleteLastCharacter_isAllowedOnlyInTheStartOfAFile() throws NotUtf8Exception {
        byte[] bytes = Arrays.copyOf("aö".getBytes(UTF_8), 2);

        TextFiles.checkEncoding("a.txt", bytes);
        assertThatThrownBy(() -> TextFiles.decode("a.txt", bytes))
                .isInstanceOf(NotUtf8Exception.class);
    }
}
