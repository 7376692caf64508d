package io.sierra.server.cli.transfer;

import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.agrona.collections.LongHashSet;
import org.jspecify.annotations.Nullable;

/**
 * Writes pending deadlines as lines. A deadline is exported if the last event of its stream is, and
 * names that event, so that an import can tell whether the deadline is still pending.
 */
final class DeadlineExporter {
    private final ReconnectingClient link;
    private final RetryBackoff backoff;
    private final String prefix;
    private final Selection selection;

    /** Hashes of the event ids of the deadlines that were already examined. */
    private final LongHashSet seen = new LongHashSet();

    private long written;
    private long withoutEvents;
    private @Nullable String refusal;

    /** Tells whether the export includes an event. */
    interface Selection {
        boolean includes(RespValue.Dictionary event) throws IOException;
    }

    DeadlineExporter(
            ReconnectingClient link, RetryBackoff backoff, String prefix, Selection selection) {
        this.link = link;
        this.backoff = backoff;
        this.prefix = prefix;
        this.selection = selection;
    }

    /** Writes the pending deadlines that no earlier call has written. */
    void export(EventLineWriter writer) throws IOException {
        List<Object> command = List.of("ELATERS", "PREFIX", prefix);
        while (true) {
            RespValue reply = link.callAll(List.of(command), backoff).getFirst();
            if (reply instanceof RespValue.Failed error && error.code().equals("NOPERM")) {
                refusal = error.message();
                return;
            }
            if (reply instanceof RespValue.Failed error
                    && error.message().startsWith("ERR unknown command")) {
                return; // an older release has no deadlines
            }
            List<RespValue.Dictionary> page = StreamRef.entriesOf(reply, "deadlines");
            write(page, writer);
            if (!reply.asDictionary().get("has_more").equals(new RespValue.Bool(true))) {
                return;
            }
            command =
                    List.of("ELATERS", "PREFIX", prefix, "AFTER", page.getLast().text("stream_id"));
        }
    }

    private void write(List<RespValue.Dictionary> page, EventLineWriter writer) throws IOException {
        Map<StreamRef, RespValue.Dictionary> deadlines = new LinkedHashMap<>();
        for (RespValue.Dictionary deadline : page) {
            StreamRef stream =
                    new StreamRef(
                            deadline.text("stream_id"),
                            UUID.fromString(deadline.text("partition_key")));
            UUID id = UUID.fromString(deadline.text("event_id"));
            if (seen.add(
                    (31 * stream.hash() + id.getMostSignificantBits()) * 31
                            + id.getLeastSignificantBits())) {
                deadlines.put(stream, deadline);
            }
        }
        Map<StreamRef, RespValue.Dictionary> lastEvents =
                StreamRef.lastEvents(List.copyOf(deadlines.keySet()), link, backoff);
        for (Map.Entry<StreamRef, RespValue.Dictionary> deadline : deadlines.entrySet()) {
            RespValue.Dictionary last = lastEvents.get(deadline.getKey());
            if (last == null) {
                withoutEvents++;
            } else if (last.number("stream_version") == deadline.getValue().number("stream_version")
                    && selection.includes(last)) {
                writer.writeDeadline(deadline.getValue(), last.text("event_id"));
                written++;
            }
        }
    }

    void report(PrintWriter err) {
        if (written > 0) {
            err.printf("exported %,d pending deadlines%n", written);
        }
        if (withoutEvents > 0) {
            err.printf(
                    "skipped %,d pending deadlines: all events of their streams have expired%n",
                    withoutEvents);
        }
        if (refusal != null) {
            err.println("the export does not include pending deadlines: " + refusal);
        }
    }
}
