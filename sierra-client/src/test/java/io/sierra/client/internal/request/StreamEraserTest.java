package io.sierra.client.internal.request;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.Erased;
import io.sierra.client.resp.RespReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;
import org.junit.jupiter.api.Test;

final class StreamEraserTest {
    private static final Logger LOG = Logger.getLogger("io.sierra.client");

    private static Erased read(String stream, String reply) throws IOException {
        return StreamEraser.read(
                stream, new RespReader(new ByteArrayInputStream(reply.getBytes(UTF_8))));
    }

    @Test
    void read_warnsOfReceiptsThatMayRemain() throws IOException {
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(log, new SimpleFormatter());
        LOG.addHandler(handler);
        try {
            assertThat(read("checked", "%1\r\n+events\r\n:0\r\n").events()).isZero();
            assertThat(
                            read("user-1", "%2\r\n+events\r\n:0\r\n+unchecked_events\r\n:2000\r\n")
                                    .events())
                    .isZero();
        } finally {
            LOG.removeHandler(handler);
            handler.close();
        }

        assertThat(log.toString(UTF_8))
                .contains("the receipts of 2000 events of user-1 may remain")
                .doesNotContain("of checked");
    }
}
