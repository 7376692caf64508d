package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;
import static io.sierra.crash.InvariantViolation.requireWithin;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.crash.AppendAttempt.Outcome;
import io.sierra.crash.AppendAttempt.Position;
import io.sierra.crash.AppendAttempt.SentEvent;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.FileDevice;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Erases streams while writers append to them, and tracks the outcomes. An acknowledged erasure
 * must hide its events permanently, and no other event may be hidden.
 */
final class ErasureTracker {
    private static final int MAX_PAUSE_MILLIS = 60;
    private static final int WAIT_TIMEOUT_SECONDS = 60;

    private final AppendLedger ledger;
    private final SplittableRandom random;

    /** Last version of each stream that is certainly erased. */
    private final Map<String, Long> erased = new ConcurrentHashMap<>();

    /** Streams with an unresolved erasure. Removed only after {@link #erased} is updated. */
    private final Set<String> unanswered = ConcurrentHashMap.newKeySet();

    ErasureTracker(AppendLedger ledger, SplittableRandom random) {
        this.ledger = ledger;
        this.random = random;
    }

    /** Erases random streams until the connection closes or {@code stop} is due. */
    void run(ScenarioConnection server, PipelinedWriter.StopCondition stop)
            throws IOException, InterruptedException {
        while (!stop.isDue()) {
            List<Map.Entry<String, UUID>> streams = List.copyOf(ledger.streams().entrySet());
            if (!streams.isEmpty()) {
                var stream = streams.get(random.nextInt(streams.size()));
                erase(server, stream.getKey(), stream.getValue());
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        }
    }

    private void erase(ScenarioConnection server, String stream, UUID key) throws IOException {
        var _ = onSent(stream);
        RespValue reply = server.call("EERASE", stream, "-", "+", "PARTITION_KEY", key);
        if (reply instanceof Dictionary answer) {
            onAnswer(stream, answer);
        }
    }

    /** Records an erasure before it is sent. Returns false if an earlier one is unresolved. */
    boolean onSent(String stream) {
        return unanswered.add(stream);
    }

    /** Records the reply to an erasure that starts at the beginning of the stream. */
    void onAnswer(String stream, Dictionary answer) throws IOException {
        if (answer.number("events") > 0) {
            erased.merge(stream, answer.number("last_version"), Math::max);
        }
        unanswered.remove(stream);
    }

    /** Records that the erasure was rejected, so that nothing was erased. */
    void onRejection(String stream) {
        unanswered.remove(stream);
    }

    /** Returns true if the event's erased flag is consistent with the erasures sent so far. */
    boolean allows(StoredEvent event, boolean isErased) {
        boolean isOpen = unanswered.contains(event.stream()); // read first: races with onAnswer
        boolean isCertain = event.streamVersion() <= erased.getOrDefault(event.stream(), -1L);
        return isErased == isCertain || (isErased && isOpen);
    }

    /** Waits until the server reports that no node has an erasure waiting for compaction. */
    void awaitCompaction(ScenarioConnection server) throws IOException, InterruptedException {
        requireWithin(
                WAIT_TIMEOUT_SECONDS,
                () ->
                        report(server) instanceof RespValue.Array(List<RespValue> nodes)
                                && nodes.stream().allMatch(ErasureTracker::isDone),
                () -> "erasures are not compacted: " + report(server));
    }

    private static boolean isDone(RespValue node) {
        return node instanceof Dictionary(Map<String, RespValue> fields)
                && fields.get("waiting") instanceof RespValue.Int(long waiting)
                && waiting == 0;
    }

    private static RespValue report(ScenarioConnection server) {
        try {
            return server.call("EERASED");
        } catch (IOException e) {
            return new RespValue.Failed(e.toString());
        }
    }

    /** Fails if any file still contains the payload of an erased event. */
    void requireRemovedFromDisk(Path data) throws IOException {
        Map<Long, Long> payloads = new HashMap<>();
        for (AppendAttempt attempt : ledger.with(Outcome.STORED)) {
            for (int i = 0; i < attempt.events().size(); i++) {
                SentEvent event = attempt.events().get(i);
                Position position = attempt.positions().get(i);
                ByteBuffer payload = longsOf(EventContentGenerator.payloadOf(event.id()));
                if (position.streamVersion() <= erased.getOrDefault(event.stream(), -1L)
                        && payload.remaining() >= 2 * Long.BYTES) {
                    payloads.put(payload.getLong(0), payload.getLong(Long.BYTES));
                }
            }
        }
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(data);
                Device device = FileDevice.open(data)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                ByteBuffer bytes = longsOf(storedAndDecoded(device, data, file));
                for (int at = 0; at + 2 * Long.BYTES <= bytes.limit(); at++) {
                    Long second = payloads.get(bytes.getLong(at));
                    if (second != null && second == bytes.getLong(at + Long.BYTES)) {
                        found.add(file + " at " + at);
                    }
                }
            }
        }
        require(found.isEmpty(), "%d erased events are still on disk: %s", found.size(), found);
    }

    private static byte[] storedAndDecoded(Device device, Path data, Path file) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        Files.copy(file, bytes);
        if (BucketDirectory.isCompressed(file)) {
            bytes.write(AtomicFile.read(device, data.relativize(file).toString()));
        }
        return bytes.toByteArray();
    }

    private static ByteBuffer longsOf(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    int count() {
        return erased.size();
    }
}
