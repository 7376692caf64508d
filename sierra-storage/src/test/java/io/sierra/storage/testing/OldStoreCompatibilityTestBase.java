package io.sierra.storage.testing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.MemoryDevice;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.read.EventView;
import io.sierra.testing.PollingSupport;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Unpacks the archives of earlier releases, and compares a store with their events. */
public abstract class OldStoreCompatibilityTestBase {
    private static final int NANOS_PER_MILLI = 1_000_000;

    /** An acknowledged event, with every field that clients see. */
    protected record OldEvent(
            int partitionId,
            long partitionSequence,
            UUID eventId,
            UUID partitionKey,
            UUID transactionId,
            String streamId,
            long streamVersion,
            long timestampMillis,
            String name,
            String metadata,
            String payload) {

        static OldEvent of(JsonNode fields) {
            return new OldEvent(
                    fields.get(0).intValue(),
                    fields.get(1).longValue(),
                    UUID.fromString(fields.get(2).textValue()),
                    UUID.fromString(fields.get(3).textValue()),
                    UUID.fromString(fields.get(4).textValue()),
                    fields.get(5).textValue(),
                    fields.get(6).longValue(),
                    fields.get(7).longValue(),
                    fields.get(8).textValue(),
                    fields.get(9).textValue(),
                    fields.get(10).textValue());
        }

        static OldEvent of(EventView view) {
            StoredEvent text = StoredEvent.of(view);
            return new OldEvent(
                    view.partitionId(),
                    view.partitionSequence(),
                    new UUID(view.eventIdMostSignificantBits(), view.eventIdLeastSignificantBits()),
                    new UUID(
                            view.partitionKeyMostSignificantBits(),
                            view.partitionKeyLeastSignificantBits()),
                    new UUID(
                            view.transactionIdMostSignificantBits(),
                            view.transactionIdLeastSignificantBits()),
                    text.streamId(),
                    view.streamVersion(),
                    view.timestampNanos() / NANOS_PER_MILLI,
                    text.name(),
                    hex(view.metadataLengthBytes(), view::copyMetadata),
                    hex(view.payloadLengthBytes(), view::copyPayload));
        }

        private static String hex(int lengthBytes, Consumer<ByteBuffer> copy) {
            ByteBuffer bytes = ByteBuffer.allocate(lengthBytes);
            copy.accept(bytes);
            return HexFormat.of().formatHex(bytes.array());
        }

        EventId id() {
            return new EventId(eventId.getMostSignificantBits(), eventId.getLeastSignificantBits());
        }

        public PartitionKey key() {
            return new PartitionKey(
                    partitionKey.getMostSignificantBits(), partitionKey.getLeastSignificantBits());
        }
    }

    /** Returns a disk with the contents of one directory of a test archive. */
    protected static Device unpack(String commit, String directory) throws IOException {
        Device disk = new MemoryDevice();
        try (ZipInputStream zip = archive(commit)) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                String path = entry.getName();
                if (path.startsWith(directory) && !entry.isDirectory()) {
                    write(disk, path.substring(directory.length()), zip.readAllBytes());
                }
            }
        }
        return disk;
    }

    private static void write(Device disk, String path, byte[] bytes) throws IOException {
        int nameStart = path.lastIndexOf('/') + 1;
        if (nameStart > 0) {
            disk.createDirectories(path.substring(0, nameStart - 1));
        }
        try (DeviceFile file = disk.create(path)) {
            file.write(ByteBuffer.wrap(bytes), 0);
        }
    }

    protected static List<OldEvent> events(String commit) throws IOException {
        ObjectMapper json = new ObjectMapper();
        List<OldEvent> events = new ArrayList<>();
        try (ZipInputStream zip = archive(commit)) {
            ZipEntry entry = zip.getNextEntry();
            while (!Objects.requireNonNull(entry).getName().equals("events.jsonl")) {
                entry = zip.getNextEntry();
            }
            for (String line : new String(zip.readAllBytes(), UTF_8).lines().toList()) {
                events.add(OldEvent.of(json.readTree(line)));
            }
        }
        return events;
    }

    private static ZipInputStream archive(String commit) {
        String name = "/stores/" + commit + ".zip";
        return new ZipInputStream(
                Objects.requireNonNull(
                        OldStoreCompatibilityTestBase.class.getResourceAsStream(name), name));
    }

    protected static EventStore open(Device disk) throws IOException {
        StoreMetadata meta = StoreMetadata.read(disk);
        EventStore store =
                EventStore.open(
                        disk,
                        StoreOptions.defaults()
                                .withPartitioning(meta.partitionCount(), meta.bucketCount())
                                .withSegmentSizeBytes(meta.segmentSizeBytes()));
        for (int id = 0; id < meta.partitionCount(); id++) {
            assertThat(store.engine().failureOf(id)).isNull();
        }
        return store;
    }

    protected static List<OldEvent> eventsOf(EventStore store) throws IOException {
        List<OldEvent> events = new ArrayList<>();
        for (int id = 0; id < store.partitioning().partitionCount(); id++) {
            store.scanPartition(
                    id, 0, Long.MAX_VALUE, Long.MAX_VALUE, event -> events.add(OldEvent.of(event)));
        }
        return events;
    }

    /** Looks up events by id, and each stream from first to last version. */
    protected static void assertIndexesFind(EventStore store, List<OldEvent> events)
            throws IOException {
        Map<String, List<OldEvent>> streams = new HashMap<>();
        for (OldEvent event : events) {
            streams.computeIfAbsent(event.streamId(), _ -> new ArrayList<>()).add(event);
            List<OldEvent> found = new ArrayList<>();
            store.get(event.id(), view -> found.add(OldEvent.of(view)));
            assertThat(found).containsExactly(event);
        }
        for (List<OldEvent> stream : streams.values()) {
            OldEvent first = stream.getFirst();
            List<OldEvent> found = new ArrayList<>();
            store.engine()
                    .reader()
                    .scanStream(
                            StreamId.of(first.streamId()),
                            first.key(),
                            0,
                            Long.MAX_VALUE,
                            Long.MAX_VALUE,
                            store.engine().reader().watermark(first.partitionId()),
                            view -> found.add(OldEvent.of(view)));
            assertThat(found).isEqualTo(stream);
        }
    }

    /** Appends more than a segment, across all partitions. Returns the number of events. */
    protected static int appendMore(EventStore store, List<OldEvent> events) {
        Map<Integer, OldEvent> last = new TreeMap<>();
        events.forEach(event -> last.put(event.partitionId(), event));
        int appended = 0;
        for (int round = 1; round <= 2; round++) {
            for (OldEvent event : last.values()) {
                long version = event.streamVersion() + round;
                NewEvent next =
                        TestEventFactory.event(
                                event.streamId(),
                                TestEventFactory.id(appended),
                                new ExpectedVersion.Exactly(version - 1),
                                new byte[10_000]);
                AppendResult result = store.append(event.key(), List.of(next));
                while (result instanceof AppendResult.Refused(Failure.MailboxFull _)) {
                    PollingSupport.pause(); // until indexes are written
                    result = store.append(event.key(), List.of(next));
                }
                assertThat(result)
                        .isInstanceOfSatisfying(
                                AppendResult.Appended.class,
                                told ->
                                        assertThat(told.firstPartitionSequence())
                                                .isGreaterThan(event.partitionSequence()));
                appended++;
            }
        }
        return appended;
    }
}
