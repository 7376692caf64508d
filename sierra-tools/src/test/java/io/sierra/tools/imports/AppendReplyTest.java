package io.sierra.tools.imports;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.ProtocolException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class AppendReplyTest {
    private static RespReader readerOf(String lines) {
        String text = lines.replace("|", "\r\n") + "\r\n";
        return new RespReader(new ByteArrayInputStream(text.getBytes(UTF_8)));
    }

    @Test
    void keysInAnyOrder_andUnknownKeys_leaveTheNextReplyIntact() throws IOException {
        RespReader in =
                readerOf(
                        "%4|+stream_version|:3|+leader|:9|+partition_id|:1|+partition_sequence|:2"
                                + "|-WRONGVER at 4");

        assertThat(AppendReply.read(in)).isEqualTo(new AppendReply.Stored(1, 2, 3));
        assertThat(AppendReply.read(in))
                .isEqualTo(new AppendReply.Rejected(new RespValue.Failed("WRONGVER at 4")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"+OK", "%2|+partition_id|:1|+partition_sequence|:2"})
    void replyWithoutAPosition_isNoSuccess(String reply) {
        assertThatThrownBy(() -> AppendReply.read(readerOf(reply)))
                .isInstanceOf(ProtocolException.class);
    }
}
