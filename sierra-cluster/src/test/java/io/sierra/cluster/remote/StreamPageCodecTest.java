package io.sierra.cluster.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.routing.MessageReader;
import io.sierra.cluster.routing.MessageWriter;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.StreamListPage;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class StreamPageCodecTest {
    private static byte[] bytesOf(StreamListPage page) {
        MessageWriter out = new MessageWriter(100);
        StreamPageCodec.write(page, out);
        return out.toBytes();
    }

    private static StreamListPage pageWith(long events) {
        StreamId id = StreamId.of("客户");
        ListedStream stream =
                new ListedStream(id, id.defaultPartitionKey(), 3, /* lastVersion= */ 9, 1, events);
        return new StreamListPage(List.of(stream), Optional.of(id));
    }

    @Test
    void eventCountOfTrimmedStream_isEncodedAfterTheFieldsOfOlderReleases() {
        for (StreamListPage page : List.of(pageWith(10), pageWith(7))) {
            assertThat(StreamPageCodec.read(new MessageReader(bytesOf(page)))).isEqualTo(page);
        }
        assertThat(bytesOf(pageWith(7))).startsWith(bytesOf(pageWith(10)));
    }
}
