package io.sierra.storage.testing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.TestStores;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.write.SegmentSizeThresholds;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/** An in-memory store with one bucket, whose clock and background work a test advances. */
public final class SteppedStore implements AutoCloseable {
    private static final String CATALOGUE = "buckets/00000/catalogue";

    public final MemoryDevice disk = new MemoryDevice();
    public long nowMillis = 1_700_000_000_000L;
    public EventStore store;

    /** True to fail each attempt to open a file of the selection index. */
    public boolean lacksDescriptors;

    /** The path of a file that cannot be opened for reading. */
    public String unreadablePath = "";

    /** The bytes that have been read from the files of the selection index. */
    public long selectionBytesRead;

    private final int partitions;
    private final int eventsPerPart;
    private ManuallySteppedExecutors background = new ManuallySteppedExecutors(2);
    private int starts;

    public SteppedStore(int partitions, int eventsPerPart) throws IOException {
        this.partitions = partitions;
        this.eventsPerPart = eventsPerPart;
        store = open();
    }

    private EventStore open() throws IOException {
        background = new ManuallySteppedExecutors(2);
        Object device =
                Proxy.newProxyInstance(
                        Device.class.getClassLoader(),
                        new Class<?>[] {Device.class},
                        (_, method, arguments) -> {
                            if (lacksDescriptors
                                    && method.getName().equals("openForReading")
                                    && arguments[0].toString().endsWith(".sel")) {
                                throw new IOException("Too many open files");
                            }
                            if (method.getName().equals("openForReading")
                                    && arguments[0].equals(unreadablePath)) {
                                throw new IOException("Input/output error");
                            }
                            Object result = invoke(disk, method, arguments);
                            return method.getName().equals("openForReading")
                                            && arguments[0].toString().endsWith(".sel")
                                    ? countingReads(result)
                                    : result;
                        });
        return TestStores.open(
                (Device) device,
                TestOptions.smallSegments(partitions, 1)
                        .withSegmentSizeBytes(Math.max(1 << 17, 1_024L * eventsPerPart)),
                new SegmentSizeThresholds(
                        Long.MAX_VALUE, Long.MAX_VALUE, eventsPerPart, /* maxParts= */ 4),
                background,
                (InstantSource) () -> Instant.ofEpochMilli(nowMillis),
                starts++);
    }

    private Object countingReads(Object file) {
        return Proxy.newProxyInstance(
                DeviceFile.class.getClassLoader(),
                new Class<?>[] {DeviceFile.class},
                (_, method, arguments) -> {
                    Object result = invoke(file, method, arguments);
                    if (method.getName().equals("read")) {
                        selectionBytesRead += ((Number) result).longValue();
                    }
                    return result;
                });
    }

    private static Object invoke(Object target, Method method, Object[] arguments)
            throws Throwable {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException e) {
            throw e.getTargetException();
        }
    }

    public static PartitionKey keyOf(int partitionId) {
        return TestStore.key(partitionId);
    }

    public void restart() throws IOException {
        store.close();
        store = open();
    }

    public void settle() {
        assertThat(background.settle(100_000)).isTrue();
    }

    /** Returns false if a background task keeps failing. */
    public boolean trySettle() {
        return background.settle(100);
    }

    /** Applies all tombstones to the files. */
    public void compact() throws IOException {
        for (int i = 0; i < 4; i++) {
            settle();
            nowMillis += StoreOptions.DEFAULT_ERASE_DELAY_MILLIS;
            store.engine().bucket(0).runMaintenance();
        }
        settle();
    }

    /** Returns the paths of the selection index. */
    public List<String> selectionFiles() throws IOException {
        return disk.list(CATALOGUE).stream()
                .filter(name -> name.endsWith(".sel"))
                .map(name -> CATALOGUE + "/" + name)
                .toList();
    }

    /** Returns the names of the catalog's files. */
    public List<String> catalogFiles() throws IOException {
        return disk.list(CATALOGUE).stream().filter(name -> !name.endsWith(".sel")).toList();
    }

    @Override
    public void close() throws IOException {
        store.close();
    }
}
