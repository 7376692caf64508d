package io.sierra.crash;

import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.RespValue.Dictionary;
import io.sierra.crash.Attempt.Outcome;
import io.sierra.crash.Attempt.Position;
import io.sierra.crash.Attempt.Sent;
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
 * A client that erases streams while others append to them, and what is certain about that: an
 * acknowledged erasure hides its events for ever, and nothing is hidden without one.
 */
final class ErasedStreams {
    private static final int MAX_PAUSE_MILLIS = 60;
    private static final int PATIENCE_SECONDS = 60;

    private final Ledger ledger;
    private final SplittableRandom random;

    /** Last version of each stream that is certainly erased. */
    private final Map<String, Long> erased = new ConcurrentHashMap<>();

    /** Streams with an erasure of unknown outcome. They leave after {@link #erased} has it. */
    private final Set<String> unanswered = ConcurrentHashMap.newKeySet();

    ErasedStreams(Ledger ledger, SplittableRandom random) {
        this.ledger = ledger;
        this.random = random;
    }

    /** Erases random streams until the connection ends or {@code stop} is due. */
    void run(Connection server, Writer.Stop stop) throws IOException, InterruptedException {
        while (!stop.isDue()) {
            List<Map.Entry<String, UUID>> streams = List.copyOf(ledger.streams().entrySet());
            if (!streams.isEmpty()) {
                var stream = streams.get(random.nextInt(streams.size()));
                erase(server, stream.getKey(), stream.getValue());
            }
            TimeUnit.MILLISECONDS.sleep(random.nextInt(MAX_PAUSE_MILLIS));
        }
    }

    private void erase(Connection server, String stream, UUID key) throws IOException {
        var _ = onSent(stream);
        RespValue reply = server.call("EERASE", stream, "-", "+", "PARTITION_KEY", key);
        if (reply instanceof Dictionary answer) {
            onAnswer(stream, answer);
        }
    }

    /** Notes an erasure before it is sent; false if an earlier one has no outcome. */
    boolean onSent(String stream) {
        return unanswered.add(stream);
    }

    /** Notes the answer to an erasure from the stream's beginning. */
    void onAnswer(String stream, Dictionary answer) throws IOException {
        if (answer.number("events") > 0) {
            erased.merge(stream, answer.number("last_version"), Math::max);
        }
        unanswered.remove(stream);
    }

    /** Notes a refusal, by which nothing is erased. */
    void onRefusal(String stream) {
        unanswered.remove(stream);
    }

    /** Whether a stored event may be shown like this. */
    boolean allows(StoredEvent event, boolean isErased) {
        boolean isOpen = unanswered.contains(event.stream()); // first, or an answer is missed
        boolean isCertain = event.streamVersion() <= erased.getOrDefault(event.stream(), -1L);
        return isErased == isCertain || (isErased && isOpen);
    }

    /** Waits until this server says that all erasures are carried out, on all nodes. */
    void awaitEnd(Connection server) throws IOException, InterruptedException {
        Violation.unlessWithin(
                PATIENCE_SECONDS,
                () ->
                        report(server) instanceof RespValue.Array(List<RespValue> nodes)
                                && nodes.stream().allMatch(ErasedStreams::isDone),
                () -> "erasures are not carried out: " + report(server));
    }

    private static boolean isDone(RespValue node) {
        return node instanceof Dictionary(Map<String, RespValue> fields)
                && fields.get("waiting") instanceof RespValue.Int(long waiting)
                && waiting == 0;
    }

    private static RespValue report(Connection server) {
        try {
            return server.call("EERASED");
        } catch (IOException e) {
            return new RespValue.Failed(e.toString());
        }
    }

    /** Searches all files for payloads that are erased. */
    void requireGone(Path data) throws IOException {
        Map<Long, Long> payloads = new HashMap<>();
        for (Attempt attempt : ledger.with(Outcome.STORED)) {
            for (int i = 0; i < attempt.events().size(); i++) {
                Sent event = attempt.events().get(i);
                Position position = attempt.positions().get(i);
                ByteBuffer payload = longsOf(Content.payloadOf(event.id()));
                if (position.streamVersion() <= erased.getOrDefault(event.stream(), -1L)
                        && payload.remaining() >= 2 * Long.BYTES) {
                    payloads.put(payload.getLong(0), payload.getLong(Long.BYTES));
                }
            }
        }
        List<String> found = new ArrayList<>();
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                ByteBuffer bytes = longsOf(Files.readAllBytes(file));
                for (int at = 0; at + 2 * Long.BYTES <= bytes.limit(); at++) {
                    Long second = payloads.get(bytes.getLong(at));
                    if (second != null && second == bytes.getLong(at + Long.BYTES)) {
                        found.add(file + " at " + at);
                    }
                }
            }
        }
        Violation.unless(
                found.isEmpty(), "%d erased events are still there: %s", found.size(), found);
    }

    private static ByteBuffer longsOf(byte[] bytes) {
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    int count() {
        return erased.size();
    }
}
