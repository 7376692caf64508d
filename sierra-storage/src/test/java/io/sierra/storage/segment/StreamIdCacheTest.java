package io.sierra.storage.segment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.StreamId;
import org.junit.jupiter.api.Test;

class StreamIdCacheTest {
    private final StreamIdCache streamIds = new StreamIdCache();

    @Test
    void repeatedStreamName_returnsCachedInstance() {
        StreamId met = streamIds.of("orders-1".getBytes(UTF_8));

        assertThat(streamIds.of("orders-1".getBytes(UTF_8))).isSameAs(met);
    }

    @Test
    void collidingStreamNames_returnDistinctIds() {
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 5_000; i++) {
                String name = "orders-" + i;
                assertThat(streamIds.of(name.getBytes(UTF_8))).isEqualTo(StreamId.of(name));
            }
        }
    }
}
