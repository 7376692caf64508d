package io.sierra.storage.engine;

import static io.sierra.storage.testing.TestStore.event;
import static io.sierra.storage.testing.TestStore.key;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.EventStore;
import io.sierra.storage.bucket.BucketStore;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a store whose directory lock was taken by a process that could not see the lock. */
class LostDirectoryLockTest {
    private static final String REASON = "another process has locked ";

    @TempDir private Path directory;
    private Path data;
    private EventStore store;
    private BucketStore bucket;

    @BeforeEach
    void open() throws IOException {
        store = EventStore.open(directory, TestOptions.smallSegments(1, 1));
        bucket = store.engine().bucket(0);
        data = directory.resolve("buckets/00000/segments/0000000000/data.evts");
        assertThat(append()).isInstanceOf(AppendResult.Appended.class);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private AppendResult append() {
        return store.append(key(0), List.of(event(0, "x")));
    }

    private void take() throws IOException {
        Files.writeString(directory.resolve("LOCK"), "%-19d\n".formatted(1));
    }

    @Test
    void appendAfterLockLoss_isRejectedAndWritesNothing() throws IOException {
        byte[] before = Files.readAllBytes(data);
        take();
        assertThat(append())
                .isInstanceOfSatisfying(
                        AppendResult.Refused.class,
                        rejected ->
                                assertThat(rejected.failure())
                                        .isInstanceOf(Failure.WriteFailed.class)
                                        .asString()
                                        .contains(REASON));
        store.close();
        assertThat(Files.readAllBytes(data)).startsWith(before);
    }

    @Test
    void lockLossDuringSync_doesNotCommitTheAppend() throws IOException {
        bucket.stageAppend(key(0), List.of(event(0, "x")), BucketStore.ALONE_TERM, 0);
        bucket.write();
        take();
        assertThatIOException().isThrownBy(bucket::sync).withMessageStartingWith(REASON);
        assertThat(bucket.failure()).contains(REASON);
    }

    @Test
    void closeAfterLockLoss_doesNotModifyTheSegment() throws IOException {
        byte[] before = Files.readAllBytes(data);
        take();
        assertThatIOException().isThrownBy(store::close).withMessageStartingWith(REASON);
        assertThat(Files.readAllBytes(data)).startsWith(before);
    }
}
