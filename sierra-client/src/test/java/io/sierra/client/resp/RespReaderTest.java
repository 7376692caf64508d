package io.sierra.client.resp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RespReaderTest {
    private static final String REPLY =
            "%3\r\n+a\r\n$5\r\n\r\nü\r\r\n+b\r\n*3\r\n:-17\r\n_\r\n#t\r\n+c\r\n*0\r\n";

    /** Creates a reader that gets a few bytes at a time, as from a network. */
    private static RespReader reader(String text, int bytesAtATime) {
        InputStream all = new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
        return new RespReader(
                new InputStream() {
                    @Override
                    public int read() throws IOException {
                        return all.read();
                    }

                    @Override
                    public int read(byte[] target, int offset, int length) throws IOException {
                        return all.read(target, offset, Math.min(length, bytesAtATime));
                    }
                });
    }

    @Test
    void read_parsesEveryType_atAnyFragmentSize() throws IOException {
        for (int bytes = 1; bytes < REPLY.length(); bytes++) {
            RespReader in =
                    reader(REPLY + "-ERR größe\r\n>1\r\n+x\r\n$-1\r\n=5\r\ntxt:é\r\n", bytes);
            RespValue.Dictionary map = in.read().asDictionary();
            assertThat(map.text("a")).isEqualTo("\r\nü\r");
            assertThat(map.get("b"))
                    .isEqualTo(
                            new RespValue.Array(
                                    List.of(
                                            new RespValue.Int(-17),
                                            new RespValue.Null(),
                                            new RespValue.Bool(true))));
            assertThat(map.get("c")).isEqualTo(new RespValue.Array(List.of()));
            assertThat(in.read()).isEqualTo(new RespValue.Failed("ERR größe"));
            assertThat(in.read()).isInstanceOf(RespValue.Push.class);
            assertThat(in.read()).isEqualTo(new RespValue.Null());
        }
    }

    @Test
    void skip_consumesExactlyOneValue() throws IOException {
        for (int bytes = 1; bytes < REPLY.length(); bytes++) {
            RespReader in = reader(REPLY + "$3\r\nabc\r\n:5\r\n", bytes);
            in.skip();
            in.skip();
            assertThat(in.number()).isEqualTo(5);
        }
    }

    @Test
    void skipIf_consumesOnlyExactMatch() throws IOException {
        for (int bytes = 1; bytes < 30; bytes++) {
            RespReader in = reader("+id\r\n:1\r\n+identity\r\n+x\r\n", bytes);
            assertThat(in.skipIf("identity".getBytes(StandardCharsets.UTF_8))).isFalse();
            assertThat(in.skipIf("i".getBytes(StandardCharsets.UTF_8))).isFalse();
            assertThat(in.skipIf("id".getBytes(StandardCharsets.UTF_8))).isTrue();
            assertThat(in.number()).isOne();
            assertThat(in.skipIf("id".getBytes(StandardCharsets.UTF_8))).isFalse();
            assertThat(in.text()).isEqualTo("identity");
            assertThat(in.skipIf("xyz".getBytes(StandardCharsets.UTF_8))).isFalse();
            assertThat(in.text()).isEqualTo("x");
        }
    }

    @Test
    void uuid_parsesValid_andRejectsInvalid() throws IOException {
        UUID id = UUID.randomUUID();
        assertThat(reader("+" + id + "\r\n", 7).uuid()).isEqualTo(id);
        assertThatThrownBy(() -> reader("+abc\r\n", 7).uuid())
                .isInstanceOf(ProtocolException.class);
    }

    @Test
    void read_truncatedOrInvalidInput_throws() throws IOException {
        assertThatThrownBy(() -> reader("", 1).read())
                .isInstanceOf(EOFException.class)
                .hasMessage("the connection was closed");
        assertThatThrownBy(() -> reader("$5\r\nab", 1).read())
                .hasMessageContaining("in the middle of");
        assertThatThrownBy(() -> reader("HTTP/1.1 400\r\n", 9).read())
                .isInstanceOf(ProtocolException.class)
                .hasMessageContaining("invalid RESP reply");
    }

    @Test
    void encode_roundTripsThroughReader() throws IOException {
        byte[] command =
                RespConnection.encode(List.of("EAPPEND", "größe-客户", 17, new byte[1234], ""));
        RespReader in = new RespReader(new ByteArrayInputStream(command));
        assertThat(((RespValue.Array) in.read()).elements())
                .extracting(Object::toString)
                .startsWith("EAPPEND", "größe-客户", "17")
                .endsWith("");
        assertThat(in.hasMore()).isFalse();
    }
}
