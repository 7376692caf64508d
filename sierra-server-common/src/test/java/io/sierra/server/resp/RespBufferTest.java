package io.sierra.server.resp;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RespBufferTest {
    private static final int LONG_BYTES = 10;

    private final List<String> closed = new ArrayList<>();

    @Test
    void writeNext_emitsBytesAndLargeValuesInOrder() throws IOException {
        RespBuffer frames = twoLongValues();

        assertThat(frames.lengthBytes()).isEqualTo(36);
        List<String> pieces = new ArrayList<>();
        while (frames.lengthBytes() > 0) {
            ByteBuf piece = Unpooled.buffer();
            frames.writeNext(piece, 8);
            assertThat(piece.readableBytes()).isBetween(1, 8);
            pieces.add(piece.toString(StandardCharsets.US_ASCII));
        }
        assertThat(String.join("", pieces))
                .isEqualTo("$12\r\nabcdefghijkl\r\n$10\r\n0123456789\r\n");
        assertThat(closed).containsExactly("abcdefghijkl", "0123456789");
    }

    @Test
    void heldBytes_areIndependentOfTheSizeOfLargeValues() {
        RespBuffer shorter = new RespBuffer(Unpooled.buffer(16));
        writer(shorter).value(LONG_BYTES, _ -> {}, () -> stored("x".repeat(LONG_BYTES)));
        RespBuffer longer = new RespBuffer(Unpooled.buffer(16));
        writer(longer).value(1 << 20, _ -> {}, () -> stored("x".repeat(1 << 20)));

        assertThat(longer.heldBytes()).isEqualTo(shorter.heldBytes()).isLessThan(8 << 10);
        assertThat(longer.lengthBytes()).isEqualTo(1 << 20);
    }

    @Test
    void move_preservesThePositionsOfLargeValues() throws IOException {
        RespBuffer frames = twoLongValues();
        RespBuffer target = new RespBuffer(Unpooled.buffer());
        RespWriter out = writer(target);
        out.writeInteger(1);
        out.writeFrames(frames, "$12\r\n\r\n".length());
        out.writeInteger(2);
        out.writeFrames(frames);

        assertThat(textOf(target))
                .isEqualTo(":1\r\n$12\r\nabcdefghijkl\r\n:2\r\n$10\r\n0123456789\r\n");
    }

    @Test
    void move_toAPlainBuffer_copiesLargeValues() {
        ByteBuf out = Unpooled.buffer();
        new RespWriter(out, RespVersion.RESP3).writeBulkString(twoLongValues());

        assertThat(out.toString(StandardCharsets.US_ASCII))
                .isEqualTo("$36\r\n$12\r\nabcdefghijkl\r\n$10\r\n0123456789\r\n\r\n");
        assertThat(closed).hasSize(2);
    }

    @Test
    void cut_closesTheDiscardedLargeValues() throws IOException {
        RespBuffer frames = twoLongValues();
        frames.truncate("$12\r\n\r\n".length());

        assertThat(closed).containsExactly("0123456789");
        assertThat(textOf(frames)).isEqualTo("$12\r\nabcdefghijkl\r\n");
    }

    @Test
    void release_closesAllLargeValues() {
        twoLongValues().release();

        assertThat(closed).hasSize(2);
    }

    private RespBuffer twoLongValues() {
        RespBuffer frames = new RespBuffer(Unpooled.buffer());
        RespWriter out = writer(frames);
        for (String value : List.of("abcdefghijkl", "0123456789")) {
            RespBuffer text = new RespBuffer(Unpooled.buffer());
            text.add(new RawStreamedValue(stored(value)));
            out.writeBulkString(text);
        }
        return frames;
    }

    private static RespWriter writer(RespBuffer frames) {
        return new RespWriter(frames, RespVersion.RESP3, LONG_BYTES);
    }

    private static String textOf(RespBuffer frames) throws IOException {
        ByteBuf out = Unpooled.buffer();
        frames.writeNext(out, Integer.MAX_VALUE);
        return out.toString(StandardCharsets.US_ASCII);
    }

    private StoredBytes stored(String text) {
        StoredBytes bytes = StoredBytes.of(text.getBytes(StandardCharsets.US_ASCII));
        return new StoredBytes() {
            @Override
            public int lengthBytes() {
                return bytes.lengthBytes();
            }

            @Override
            public void copy(int offset, ByteBuffer target) throws IOException {
                bytes.copy(offset, target);
            }

            @Override
            public void close() {
                closed.add(text);
            }
        };
    }
}
