package io.sierra.storage.catalogue;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.testing.SteppedStore;
import io.sierra.storage.testing.TestEventFactory;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests that the number of catalog files depends on the live streams, not on the store's age. */
@SystemTest
final class ShrunkenCatalogueTest {
    private static final int STREAMS_PER_SEGMENT = 800;
    private static final String LONG_NAME = "x".repeat(40);

    private final SteppedStore fixture = new SteppedStore(1, STREAMS_PER_SEGMENT / 4);

    ShrunkenCatalogueTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        fixture.close();
    }

    private void append(NewEvent event) {
        assertThat(fixture.store.append(Tombstone.partitionKeyOf(0), List.of(event)))
                .isInstanceOf(AppendResult.Appended.class);
        fixture.settle();
    }

    private void fillSegments(String prefix, int segments) {
        for (int i = 0; i < segments * STREAMS_PER_SEGMENT; i++) {
            append(NewEvent.of(prefix + i + LONG_NAME, "Added", new byte[0]));
        }
    }

    private long streamsWith(String prefix) throws IOException {
        return fixture.store
                .engine()
                .reader()
                .countEvents(
                        TestEventFactory.utf8(prefix),
                        EventGrouping.NONE,
                        fixture.store.engine().reader().watermarks(fixture.store.partitioning()))
                .streams();
    }

    @Test
    void filesOfExpiredStreams_areMergedIntoTheNextLargeFile() throws IOException {
        fillSegments("order-", 6);
        fillSegments("account-", 1);
        append(
                ExpiryTombstoneFactory.createPrefixExpiry(
                        0, "order-", List.of(), 0, 6 * STREAMS_PER_SEGMENT));
        assertThat(fixture.catalogFiles()).hasSize(3);

        fixture.compact();

        assertThat(fixture.catalogFiles()).hasSize(1);
        fixture.restart();
        assertThat(streamsWith("order-")).isZero();
        assertThat(streamsWith("account-")).isEqualTo(STREAMS_PER_SEGMENT);
    }
}
