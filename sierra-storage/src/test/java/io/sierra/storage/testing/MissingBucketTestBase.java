package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.MemoryDevice;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;

/** A store with two buckets. Partition 0 has one event, and partition 1 fills segments. */
public abstract class MissingBucketTestBase {
    protected static final StoreOptions OPTIONS = TestOptions.smallSegments(2, 2);
    protected static final String BUCKET = "buckets/00001";

    protected final MemoryDevice disk = new MemoryDevice();
    protected List<String> payloads = List.of();

    @BeforeEach
    protected void create() throws IOException {
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            store.append(0, "intact");
        }
    }

    protected void fillUpTo(int segments) throws IOException {
        try (TestStore store = new TestStore(OPTIONS, disk)) {
            while (store.store().engine().bucket(1).status().segments() < segments) {
                store.append(1, store.store().engine().reader().watermark(1) + "x".repeat(30_000));
            }
            payloads = store.payloads(1);
        }
    }

    protected static void assertOnlyBucketIsOffline(MemoryDevice device, String reason)
            throws IOException {
        try (TestStore store = new TestStore(OPTIONS, device)) {
            assertThat(store.payloads(0)).containsExactly("intact");
            assertThatThrownBy(() -> store.payloads(1)).hasMessageContaining(reason);
            assertThat(store.tryAppend(1, "rejected"))
                    .isInstanceOfSatisfying(
                            AppendResult.Refused.class,
                            rejected ->
                                    assertThat(rejected.failure())
                                            .isInstanceOf(Failure.PartitionFailed.class));
        }
    }
}
