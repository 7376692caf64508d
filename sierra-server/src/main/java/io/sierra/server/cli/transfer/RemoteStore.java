package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.EventBackup;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.ExpiredRange;
import io.sierra.storage.read.StreamKey;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** All events of a running server, or of its cluster, for a backup. */
public final class RemoteStore implements EventBackup.Source, AutoCloseable {
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int PAGE_EVENTS = 1000;

    /** Pause before a node is asked again for events that it will learn of in a moment. */
    private static final long PAUSE_MILLIS = 20;

    private final ServerLink link;
    private final Cut cut;

    /**
     * The end of a backup.
     *
     * @param store for which it is made
     * @param ends exclusive, by partition
     */
    public record Cut(MetaFile store, List<Long> ends, boolean isOfOneInstant) {}

    /**
     * Connects, and sets the end after all events that are acknowledged by now.
     *
     * @throws CommandFailedException if there is no answer, or a refusal
     */
    public RemoteStore(RemoteServer server) throws IOException {
        link = new ServerLink(server, PATIENCE);
        try {
            cut = read(link.ask(client -> client.call("ECUT")).asDictionary());
        } catch (RespValue.RefusedException e) {
            link.close();
            throw new CommandFailedException("the server returned an error: " + e.getMessage(), e);
        } catch (IOException | RuntimeException e) {
            link.close();
            throw e;
        }
    }

    private static Cut read(RespValue.Dictionary reply) throws IOException {
        List<Long> ends = new ArrayList<>();
        for (RespValue end : elements(reply, "ends")) {
            ends.add(end.asNumber());
        }
        Set<String> features = new HashSet<>();
        if (reply.entries().containsKey("features")) {
            for (RespValue name : elements(reply, "features")) {
                features.add(name.toString());
            }
        }
        Features.requireKnown(features, "the server");
        MetaFile store =
                MetaFile.ofEvents(
                                UUID.fromString(
                                        reply.text(features.isEmpty() ? "store_id" : "store")),
                                ends.size(),
                                Math.toIntExact(reply.number("num_buckets")),
                                reply.number("segment_size_bytes"))
                        .with(features);
        boolean isOfOneInstant =
                reply.get("one_instant") instanceof RespValue.Bool(boolean value) && value;
        return new Cut(store, List.copyOf(ends), isOfOneInstant);
    }

    private static List<RespValue> elements(RespValue.Dictionary reply, String key)
            throws IOException {
        return switch (reply.get(key)) {
            case RespValue.Array(var elements) -> elements;
            case RespValue other -> throw RespValue.unexpected(other);
        };
    }

    /** The end of the backup. */
    public Cut cut() {
        return cut;
    }

    @Override
    public EventBackup.Cut cutAgain() throws IOException {
        Cut later = read(link.ask(client -> client.call("ECUT")).asDictionary());
        return new EventBackup.Cut(later.store().features(), later.ends(), later.isOfOneInstant());
    }

    /** Reports to the server that the backup is complete; older versions do not support that. */
    public void noteCompleted() {
        try {
            RespValue _ = link.ask(client -> client.call("ECUT", "DONE"));
        } catch (IOException _) {
            // The backup is valid without the report.
        }
    }

    @Override
    public void read(int partitionId, long first, long end, EventBackup.Receiver receiver)
            throws IOException {
        long next = first;
        long lastNewsNanos = System.nanoTime();
        boolean hasAll = false;
        while (next < end) {
            Object[] command = {
                "EPSCAN", "" + partitionId, "" + next, "" + (end - 1), "COUNT", "" + PAGE_EVENTS
            };
            List<RespValue> events =
                    elements(link.ask(client -> client.call(command)).asDictionary(), "events");
            for (RespValue element : events) {
                EventBackup.Event event = event(element.asDictionary());
                receiver.receive(event);
                next = event.sequence() + 1;
            }
            if (!events.isEmpty()) {
                lastNewsNanos = System.nanoTime();
            } else if (hasAll) {
                return; // the rest has expired
            } else if (reaches(partitionId, end)) {
                hasAll = true;
            } else if (System.nanoTime() - lastNewsNanos > PATIENCE.toNanos()) {
                throw new IOException(
                        "timed out waiting for the server to return committed event %d of partition %d"
                                .formatted(next, partitionId));
            } else {
                ServerLink.pause(PAUSE_MILLIS);
            }
        }
    }

    /** Whether the node shows a partition up to an exclusive end. */
    private boolean reaches(int partitionId, long end) throws IOException {
        ExpiredRange last = gone(partitionId, end - 1, end);
        return last != null && last.endSequence() == end;
    }

    @Override
    public @Nullable ExpiredRange gone(int partitionId, long first, long end) throws IOException {
        RespValue reply =
                link.ask(client -> {
                    RespValue answer =
                            client.call("ECUT", "GONE", "" + partitionId, "" + first, "" + end);
                    boolean isOlder =
                            answer instanceof RespValue.Failed refusal
                                    && refusal.message().contains("syntax error");
                    return isOlder ? answer : answer.asDictionary();
                });
        if (!(reply instanceof RespValue.Dictionary answer)) {
            return null;
        }
        List<ExpiredRange.LastVersion> versions = new ArrayList<>();
        for (RespValue element : elements(answer, "last_versions")) {
            RespValue.Dictionary last = element.asDictionary();
            UUID key = uuid(last, "stream_hash");
            versions.add(
                    new ExpiredRange.LastVersion(
                            last.number("sequence"),
                            new StreamKey(
                                    key.getMostSignificantBits(), key.getLeastSignificantBits()),
                            last.number("version")));
        }
        return new ExpiredRange(answer.number("end"), answer.number("lost"), versions);
    }

    @Override
    public void readOrders(int partitionId, long first, EventBackup.Receiver receiver)
            throws IOException {
        String from = "+";
        while (true) {
            Object[] command = {
                "ESCAN",
                Erasure.STREAM.toString(),
                from,
                "-",
                "PARTITION_KEY",
                Erasure.keyOf(partitionId).toString(),
                "COUNT",
                "" + PAGE_EVENTS
            };
            List<RespValue> events =
                    elements(link.ask(client -> client.call(command)).asDictionary(), "events");
            if (events.isEmpty()) {
                return;
            }
            for (RespValue element : events) {
                EventBackup.Event order = event(element.asDictionary());
                if (order.sequence() < first) {
                    return;
                }
                receiver.receive(order);
                if (order.streamVersion() == 0) {
                    return;
                }
                from = "" + (order.streamVersion() - 1);
            }
        }
    }

    private static EventBackup.Event event(RespValue.Dictionary event) throws IOException {
        EventId id = EventId.of(uuid(event, "event_id"));
        boolean isErased = event.entries().containsKey("erased");
        return new EventBackup.Event(
                new NewEvent(
                        StreamId.ofUtf8(event.bytes("stream_id")),
                        event.bytes(isErased ? "erased" : "event_name"),
                        id,
                        new ExpectedVersion.Any(),
                        event.number("timestamp"),
                        event.bytes("payload"),
                        event.bytes("metadata")),
                id,
                PartitionKey.of(uuid(event, "partition_key")),
                uuid(event, "transaction_id"),
                event.number("partition_sequence"),
                event.number("stream_version"),
                isErased);
    }

    private static UUID uuid(RespValue.Dictionary event, String key) throws IOException {
        return UUID.fromString(event.text(key));
    }

    @Override
    public void close() {
        link.close();
    }
}
