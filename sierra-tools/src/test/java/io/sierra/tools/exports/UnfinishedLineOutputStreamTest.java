package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import org.junit.jupiter.api.Test;

class UnfinishedLineOutputStreamTest {
    @Test
    void output_endsWithACompleteLineOnlyAfterClose() throws IOException {
        byte[] lines = "{\"a\":{\"b\":{}}}\n{\"c\":1}\n".getBytes(UTF_8);
        for (int split = 0; split <= lines.length; split++) {
            ByteArrayOutputStream received = new ByteArrayOutputStream();
            try (OutputStream out = new UnfinishedLineOutputStream(received)) {
                out.write(lines, 0, split);
                assertThat(received.toString(UTF_8)).doesNotEndWith("}").doesNotEndWith("\n");
                out.write(lines, split, lines.length - split);
                assertThat(received.toString(UTF_8)).endsWith("\"c\":1");
            }
            assertThat(received.toByteArray()).isEqualTo(lines);
        }
    }
}
