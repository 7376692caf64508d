package io.sierra.backup.restore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class TombstoneAppenderTest {
    private static final StoreOptions OPTIONS =
            StoreOptions.defaults()
                    .withPartitioning(1, 1)
                    .withSegmentSizeBytes(StoreOptions.MIN_SEGMENT_BYTES);

    private int rejections;

    private long appendTwo() throws IOException {
        AppendResult full = new AppendResult.Refused(new Failure.MailboxFull(0));
        TombstoneAppender appender =
                new TombstoneAppender(
                        (store, key, events) ->
                                rejections-- > 0
                                        ? CompletableFuture.completedFuture(full)
                                        : store.appendAsync(key, events),
                        _ -> {});
        try (EventStore store = EventStore.open(new MemoryDevice(), OPTIONS)) {
            for (String prefix : List.of("a", "b")) {
                appender.append(
                        store,
                        0,
                        ExpiryTombstoneFactory.createPrefixExpiry(0, prefix, List.of(), 0, 0));
            }
            appender.flush(store);
            return store.engine().reader().watermark(0);
        }
    }

    @Test
    void rejectedTombstones_areStoredOnce() throws IOException {
        rejections = 5;
        assertThat(appendTwo()).isEqualTo(2);
    }

    @Test
    void stalledCompaction_failsTheRestore() {
        rejections = Integer.MAX_VALUE;
        assertThatThrownBy(this::appendTwo).hasMessageContaining("compaction is stalled");
    }
}
