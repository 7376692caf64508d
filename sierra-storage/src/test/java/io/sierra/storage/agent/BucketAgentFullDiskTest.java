package io.sierra.storage.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.testing.TestOptions;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a disk that cannot even overwrite allocated blocks, as with copy-on-write. */
final class BucketAgentFullDiskTest {
    @TempDir private Path directory;
    private volatile boolean isFull;
    private final List<AppendResult> answers = new ArrayList<>();

    private final AppendSink sink =
            new AppendSink() {
                @Override
                public void onCompleted(AppendRequest request, AppendResult result) {
                    answers.add(result);
                }

                @Override
                public void flush() {}
            };

    @Test
    void batchOnAFullDisk_getsAnImmediateReplyAndIsStoredLater() throws IOException {
        StoreOptions options = TestOptions.smallSegments(1, 1);
        try (EventStore store = EventStore.open(disk(), options)) {
            BucketAgent agent =
                    new BucketAgent(
                            store.partitioning(),
                            store.engine().buckets(),
                            new BucketAgent.Options(SyncPolicy.ALWAYS, 0, /* isEmbedded= */ false),
                            InstantSource.system(),
                            _ -> {},
                            e -> {
                                throw new AssertionError(e);
                            });
            append(agent);
            isFull = true;
            append(agent);
            append(agent);
            assertThat(store.engine().reader().watermark(0)).isEqualTo(1);
            isFull = false;
            append(agent);

            assertThat(answers.get(0)).isInstanceOf(AppendResult.Appended.class);
            assertThat(answers.get(1))
                    .isEqualTo(new AppendResult.Refused(new Failure.WriteDelayed(0)));
            assertThat(answers.get(2)).isEqualTo(new AppendResult.Refused(new Failure.DiskFull(0)));
            assertThat(answers.get(3))
                    .isInstanceOfSatisfying(
                            AppendResult.Appended.class,
                            appended -> assertThat(appended.firstPartitionSequence()).isEqualTo(2));
            assertThat(store.engine().reader().watermark(0)).isEqualTo(3);
        }
    }

    private void append(BucketAgent agent) {
        StreamId streamId = StreamId.of("stream");
        NewEvent event =
                new NewEvent(
                        streamId,
                        new byte[1],
                        null,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[0],
                        new byte[0]);
        PartitionKey key = streamId.defaultPartitionKey();
        assertThat(agent.offer(new AppendRequest(key, List.of(event), List.of(), sink) {}))
                .isNull();
        assertThat(agent.doWork(System.nanoTime())).isEqualTo(1);
    }

    private Device disk() throws IOException {
        Device device = FileDevice.open(directory);
        return proxy(
                Device.class,
                (_, method, arguments) ->
                        switch (method.getName()) {
                            case "overwritesInPlace" -> true; // wrongly, so the store trusts it
                            case "usableBytes" -> isFull ? 0L : Long.MAX_VALUE;
                            case "open", "create" ->
                                    file((DeviceFile) call(method, device, arguments));
                            default -> call(method, device, arguments);
                        });
    }

    private DeviceFile file(DeviceFile file) {
        return proxy(
                DeviceFile.class,
                (_, method, arguments) -> {
                    if (isFull && method.getName().equals("write")) {
                        throw new IOException("No space left on device");
                    }
                    return call(method, file, arguments);
                });
    }

    private static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(
                Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private static Object call(Method method, Object target, Object[] arguments) throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getCause();
        }
    }
}
