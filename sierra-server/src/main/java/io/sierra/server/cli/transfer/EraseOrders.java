package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.groups.PositionStreams;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.erase.Expiry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Lines that order to erase events. The server alone stores such events, so each becomes an {@code
 * EERASE}. They are carried out last, when all events are there and have their new versions.
 *
 * <p>Orders to expire are never carried out: an export has only the events that were left, and
 * these may have the versions now that such an order names.
 */
final class EraseOrders {
    private static final Set<String> NAMES_OF_EXPIRY =
            Set.of(Expiry.Trim.EVENT_NAME, Expiry.Prefix.EVENT_NAME);

    /** A line, and the versions of a stream that it names. */
    private record Order(
            Batch.Item item, String stream, @Nullable UUID key, NewVersions.Range versions) {}

    private final Tombstones tombstones;
    private final List<Order> orders = new ArrayList<>();
    private final NewVersions newVersions = new NewVersions();

    EraseOrders(Tombstones tombstones) {
        this.tombstones = tombstones;
    }

    /** Whether a line is such an order. */
    static boolean isOrder(EventLine event) {
        return event.name().equals(Erasure.EVENT_NAME) && isAmongOrders(event);
    }

    /** Whether a line has ordered events to expire. */
    static boolean isOfExpiry(EventLine event) {
        return NAMES_OF_EXPIRY.contains(event.name()) && isAmongOrders(event);
    }

    private static boolean isAmongOrders(EventLine event) {
        return Arrays.equals(
                event.stream().getBytes(StandardCharsets.UTF_8), Erasure.STREAM.utf8());
    }

    /**
     * Notes an order.
     *
     * @param streams gives the stream the key that it has in the store
     */
    void add(EventFile.Place place, EventLine event, TaggedStreams streams)
            throws BadLineException {
        Erasure erasure = Erasure.parse(0, 0, 0, 0, event.payload());
        if (erasure == null || erasure.expiry() != null) {
            throw new BadLineException("the payload does not specify which events to erase");
        }
        String stream = erasure.streamId().toString();
        UUID key = streams.moved(stream, keyIn(event.payload()));
        NewVersions.Range versions =
                new NewVersions.Range(erasure.firstVersion(), erasure.lastVersion());
        orders.add(new Order(new Batch.Item(place, event), stream, key, versions));
    }

    /** Notes a line before it is stored or skipped. */
    void onRead(EventLine line) {
        newVersions.expect(line);
    }

    /** Notes the version that a line's event has in the store. */
    void onStored(EventLine line, long version) {
        newVersions.note(line, version);
    }

    private static UUID keyIn(byte[] payload) throws BadLineException {
        try {
            PartitionKey key = Erasure.keyIn(payload);
            return key.toUuid();
        } catch (IOException | IllegalArgumentException e) {
            throw new BadLineException("the payload has no partition_key", e);
        }
    }

    /**
     * Erases what the orders name, as far as the streams have it.
     *
     * @param onRefused receives orders that the server does not accept, and the reason
     * @return number of erased events
     */
    long carryOut(ServerLink link, Patience patience, BiConsumer<Batch.Item, String> onRefused)
            throws IOException {
        long events = 0;
        for (Order order : orders) {
            for (List<Object> command : commandsOf(order, link)) {
                RespValue reply = answer(command, link, patience);
                if (!(reply instanceof RespValue.Failed refusal)) {
                    events += reply.asDictionary().number("events");
                } else if (!refusal.message()
                        .contains(PositionStreams.STAYS)) { // older ones are not here
                    onRefused.accept(order.item(), refusal.message());
                }
            }
        }
        return events;
    }

    private List<List<Object>> commandsOf(Order order, ServerLink link) throws IOException {
        List<List<Object>> commands = new ArrayList<>();
        for (NewVersions.Range range : rangesOf(order, link)) {
            List<Object> command =
                    new ArrayList<>(List.of("EERASE", order.stream(), range.first(), range.last()));
            Batch.addOption(command, "PARTITION_KEY", order.key());
            Batch.addOption(
                    command,
                    "EVENT_ID",
                    commands.isEmpty() ? order.item().event().eventId() : null);
            commands.add(command);
        }
        return commands;
    }

    private List<NewVersions.Range> rangesOf(Order order, ServerLink link) throws IOException {
        StreamRef stream = new StreamRef(order.stream(), order.key());
        NewVersions.Range old = order.versions();
        Long millis = order.item().event().timestampMillis();
        if (newVersions.hasLinesOf(stream)
                || millis == null
                || old.first() > tombstones.lastTrimmedVersion(stream)) {
            return newVersions.of(stream, old);
        }
        // The erased events were trimmed before the export. If the stream has started over at
        // version 0 here, newer events have their versions.
        long last = lastVersionUntil(millis, stream, old, link);
        return last < old.first() ? List.of() : List.of(new NewVersions.Range(old.first(), last));
    }

    /** The version before the first event in a range that is newer than a time. */
    private static long lastVersionUntil(
            long millis, StreamRef stream, NewVersions.Range range, ServerLink link)
            throws IOException {
        long last = range.first() - 1;
        while (last < range.last()) {
            List<RespValue.Dictionary> events = stream.firstPage(last + 1, range.last(), link);
            if (events.isEmpty()) {
                break;
            }
            for (RespValue.Dictionary event : events) {
                if (event.number("timestamp") > millis) {
                    return last;
                }
                last = event.number("stream_version");
            }
        }
        return last;
    }

    private static RespValue answer(List<Object> command, ServerLink link, Patience patience)
            throws IOException {
        while (true) {
            RespValue reply = link.ask(client -> client.call(command.toArray()));
            if (!(reply instanceof RespValue.Failed refusal) || !Batch.isTemporary(refusal)) {
                patience.onProgress();
                return reply;
            }
            patience.pause(refusal.message());
        }
    }
}
