package io.sierra.server.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.OwnEvents;
import io.sierra.server.access.Access;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.groups.PositionStreams;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Groups and processors in the lines of a file. Their positions count the events of the store that
 * the file is from, and mean others here. So these lines are not stored. When all events are here,
 * whoever had handled everything gets positions behind them.
 */
final class OldPositions {
    /** Where those begin that had not handled everything. */
    enum Unfinished {
        START,
        END
    }

    private static final byte[] BY_IMPORT = OwnEvents.BY_IMPORT.getBytes(UTF_8);

    private static final Pattern HEAD = Pattern.compile("\\{\"stream\":\"\\$(group|processor)-");

    private static final int HEAD_BYTES = 24;

    /** Most kinds of events that are told apart by their streams. */
    private static final int MAX_KINDS = 100_000;

    /**
     * Events of a partition in the other store.
     *
     * @param streams letters with which the names of their streams begin
     */
    private record Kind(int partition, String name, String streams) {}

    /** Sequence after the last event of each kind; their number if lines do not tell places. */
    private final Map<Kind, Long> ends = new HashMap<>();

    /** Newest positions, by stream. */
    private final Map<String, Batch.Item> newest = new TreeMap<>();

    /** Whether a line has positions, in the form that an export writes. */
    static boolean areIn(ByteBlocks line) {
        byte[] head = line.copy(0, Math.min(line.lengthBytes(), HEAD_BYTES));
        return HEAD.matcher(new String(head, UTF_8)).lookingAt();
    }

    /** Reads a line ahead; null after the last one. What is wrong is for the import to tell. */
    static @Nullable ByteBlocks next(EventFile file) {
        while (true) {
            try {
                return file.readLine();
            } catch (BadLineException _) {
                // the next one may be good
            } catch (IOException _) {
                return null;
            }
        }
    }

    /** Takes a line with positions; notes any other one, which has to be stored. */
    boolean takes(EventFile.Place place, EventLine event) {
        if (PositionStreams.hasPositions(event.stream(), event.name())) {
            newest.put(event.stream(), new Batch.Item(place, event));
            return true;
        }
        if (event.isErased() && PositionStreams.isOne(event.stream())) {
            return true;
        }
        if (!event.isErased()
                && !EraseOrders.isOrder(event)
                && !Access.isStreamOfUsers(event.stream().getBytes(UTF_8))) {
            String streams = ends.size() < MAX_KINDS ? lettersOf(event.stream()) : "";
            Kind kind = new Kind(event.partitionId(), event.name(), streams);
            boolean hasPlace = event.partitionId() >= 0;
            ends.merge(
                    kind,
                    hasPlace ? event.partitionSequence() + 1 : 1,
                    hasPlace ? Math::max : Long::sum);
        }
        return false;
    }

    private static String lettersOf(String stream) {
        int end = 0;
        while (end < stream.length() && Character.isLetter(stream.charAt(end))) {
            end++;
        }
        return stream.substring(0, end);
    }

    /** What was left for a group or processor to do, in words; empty if nothing was. */
    private String leftFor(OldState state) {
        Map<Integer, Long> events = new HashMap<>();
        Set<String> names = new TreeSet<>();
        ends.forEach((kind, end) -> {
            long left = end - state.next(kind.partition());
            if (left > 0 && state.selects(kind.name(), kind.streams())) {
                events.merge(kind.partition(), left, kind.partition() < 0 ? Long::sum : Math::max);
                names.add(kind.name());
            }
        });
        long count = events.values().stream().mapToLong(Long::longValue).sum();
        return count == 0 ? "" : "up to %,d events: %s".formatted(count, String.join(", ", names));
    }

    /**
     * Asks for a decision about those that had not handled everything.
     *
     * @throws CommandFailedException if there are any; says what they had left
     */
    void requireFinished(ServerLink link) throws IOException {
        List<String> unfinished = new ArrayList<>();
        for (Batch.Item item : newest.values()) {
            OldState state = OldState.of(item.event());
            String left = state == null ? "" : leftFor(state);
            if (!left.isEmpty() && !hasOwn(item.event(), link)) {
                unfinished.add("%n  %s (%s)".formatted(item.event().stream(), left));
            }
        }
        if (!unfinished.isEmpty()) {
            throw new CommandFailedException(
                    "these consumers had unprocessed events, and their checkpoints are not valid in"
                            + " another store:"
                            + String.join("", unfinished)
                            + "%nLet the consumers catch up and export again, or choose where they resume: --unfinished=START redelivers all events, and --unfinished=END skips the unprocessed events"
                                    .formatted());
        }
    }

    /**
     * The positions to store here.
     *
     * @param storedEnds sequences after the imported events, by partition
     * @param unfinished null: those that had events left get no positions
     * @param tell takes a line of text about those that stay as they are
     */
    List<Batch.Item> moved(
            Map<Integer, Long> storedEnds,
            @Nullable Unfinished unfinished,
            ServerLink link,
            Consumer<String> tell)
            throws IOException {
        long[] start = new long[link.ask(RespClient::partitionCount)];
        long[] end = start.clone();
        storedEnds.forEach((partition, next) -> end[partition] = next);
        List<Batch.Item> moved = new ArrayList<>();
        for (Batch.Item item : newest.values()) {
            EventLine line = item.event();
            OldState state = OldState.of(line);
            if (state == null) {
                continue;
            }
            boolean isFinished = leftFor(state).isEmpty();
            if (hasOwn(line, link)) {
                tell.accept(
                        line.stream() + " already has checkpoints in this store, which are kept");
            } else if (isFinished || unfinished != null) {
                boolean isAtEnd = isFinished || unfinished == Unfinished.END;
                byte[] payload =
                        state.at(isAtEnd ? end : start, id -> isAtEnd ? find(id, link) : null);
                moved.add(new Batch.Item(item.place(), line.withContents(payload, BY_IMPORT)));
            }
        }
        return moved;
    }

    /** Whether there are positions in this store that somebody has used. */
    private static boolean hasOwn(EventLine line, ServerLink link) throws IOException {
        StreamRef stream = StreamRef.of(line);
        RespValue last = link.ask(client -> client.call(stream.command("ESVER").toArray()));
        if (last instanceof RespValue.Null) {
            return false;
        }
        List<RespValue.Dictionary> events =
                stream.firstPage(last.asNumber(), last.asNumber(), link);
        if (events.isEmpty()) {
            return true;
        }
        RespValue.Dictionary newest = events.getFirst();
        // Earlier releases have stored the lines as they are.
        boolean isLine =
                newest.text("event_id").equals(String.valueOf(line.eventId()))
                        && (newest.number("partition_id") != line.partitionId()
                                || newest.number("partition_sequence") != line.partitionSequence());
        return !isLine && !Arrays.equals(newest.bytes("metadata"), BY_IMPORT);
    }

    /** Partition and sequence of an event here, with a dot between them. */
    private static @Nullable String find(UUID id, ServerLink link) throws IOException {
        RespValue found = link.ask(client -> client.call("EGET", id));
        return found instanceof RespValue.Dictionary event
                ? event.number("partition_id") + "." + event.number("partition_sequence")
                : null;
    }
}
