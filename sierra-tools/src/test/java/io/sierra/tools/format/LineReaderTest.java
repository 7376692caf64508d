package io.sierra.tools.format;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LineReaderTest {
    private static final int MAX_LINE_BYTES = 100_000;

    @Test
    void next_stripsLineEndingsAndByteOrderMarks() throws Exception {
        assertThat(read("\ufeffa\r\n\n\ufeffb\rc\n\ufeff\n d "))
                .containsExactly("a", "", "b\rc", "", " d ");
        assertThat(read("a\n")).containsExactly("a");
        assertThat(read("")).isEmpty();
        assertThat(read("\n")).containsExactly("");
    }

    /** The varying lengths put buffer boundaries at different positions within lines. */
    @Test
    void next_linesOfAllLengths_areReadIntact() throws Exception {
        List<String> lines = new ArrayList<>();
        for (int length = 0; length < 700; length++) {
            lines.add("x".repeat(length) + "é");
        }
        lines.add("y".repeat(MAX_LINE_BYTES));

        assertThat(read("\ufeff" + String.join("\r\n\ufeff", lines))).isEqualTo(lines);
    }

    @Test
    void next_overlongLine_throwsAndIsSkipped() throws Exception {
        String text = "a\n" + "x".repeat(3 * MAX_LINE_BYTES) + "\nb\n";
        LineReader lines = lines(text);

        assertThat(text(requireNonNull(lines.next()))).isEqualTo("a");
        assertThatExceptionOfType(BadLineException.class)
                .isThrownBy(lines::next)
                .withMessageStartingWith("the line exceeds the memory limit of 100,000 bytes");
        assertThat(lines.lineNumber()).isEqualTo(2);
        assertThat(text(requireNonNull(lines.next()))).isEqualTo("b");
        assertThat(lines.lineNumber()).isEqualTo(3);
        assertThat(lines.next()).isNull();
    }

    private static List<String> read(String text) throws IOException, BadLineException {
        LineReader lines = lines(text);
        List<String> read = new ArrayList<>();
        for (ChunkedBuffer line = lines.next(); line != null; line = lines.next()) {
            read.add(text(line));
        }
        return read;
    }

    private static LineReader lines(String text) {
        return new LineReader(
                new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)), MAX_LINE_BYTES);
    }

    private static String text(ChunkedBuffer line) {
        return new String(line.copy(0, line.lengthBytes()), StandardCharsets.UTF_8);
    }
}
