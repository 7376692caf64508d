package io.sierra.server.commands.workers;

import io.sierra.server.resp.EntryReplies;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespWriter;
import io.sierra.server.streams.Entry;
import io.sierra.server.streams.Outcome.Delivery;
import io.sierra.server.streams.StoredGroups;
import io.sierra.server.streams.StoredStream;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads the entries that were given out, and writes them as an array. */
final class DeliveredEntries {
    /** What is shown of an entry. */
    enum Form {
        /** Id and fields. */
        ENTRY,
        /** The same, with nil for the fields of one that is gone, which stays pending. */
        HISTORY,
        /** Id, fields, idle time and earlier deliveries. */
        WITH_PAST,
        /** The id alone. */
        ID
    }

    private final List<Delivery> deliveries;
    private final Form form;
    private final List<Entry> gone = new ArrayList<>();

    /** Index of the next delivery. */
    private int next;

    DeliveredEntries(List<Delivery> deliveries, Form form) {
        this.deliveries = deliveries;
        this.form = form;
    }

    /** Writes the array. Entries that are erased or trimmed leave the group's list instead. */
    void write(StoredGroups groups, String group, CallReply reply, RespWriter out)
            throws IOException {
        Frames entries = reply.newFrames();
        try {
            RespWriter writer = reply.writerTo(entries);
            while (next < deliveries.size()) {
                writeRun(groups.stream(), writer);
            }
            groups.drop(group, gone);
            out.arrayHeader(count());
            out.frames(entries);
        } finally {
            entries.release();
        }
    }

    /** Number of entries that were written. */
    int count() {
        return deliveries.size() - gone.size();
    }

    /** The entries that have left the list. */
    List<Entry> gone() {
        return gone;
    }

    /** Writes deliveries of consecutive versions, with one read. */
    private void writeRun(StoredStream stream, RespWriter out) throws IOException {
        int start = next;
        long first = versionAt(start);
        int length = 1;
        while (start + length < deliveries.size() && versionAt(start + length) == first + length) {
            length++;
        }
        if (first + length > stream.end()) { // or it would count as gone
            throw new IOException(
                    "version "
                            + first
                            + " of stream "
                            + stream.id()
                            + " has not reached this node yet");
        }
        stream.visit(
                first,
                first + length,
                event -> {
                    if (!event.isErased()) {
                        passGone(start + (int) (event.streamVersion() - first), out);
                        write(deliveries.get(next++), event, out);
                    }
                    return true;
                });
        passGone(start + length, out);
    }

    private long versionAt(int index) {
        return deliveries.get(index).entry().version();
    }

    private void passGone(int endIndex, RespWriter out) {
        for (; next < endIndex; next++) {
            Entry entry = deliveries.get(next).entry();
            if (form == Form.HISTORY) {
                out.arrayHeader(2);
                out.bulk(entry.id());
                out.nullArray();
            } else {
                gone.add(entry);
            }
        }
    }

    private void write(Delivery delivery, EventView event, RespWriter out) {
        switch (form) {
            case ENTRY, HISTORY -> EntryReplies.entry(event, out);
            case ID -> out.bulk(delivery.entry().id());
            case WITH_PAST -> {
                out.arrayHeader(4);
                out.bulk(delivery.entry().id());
                EntryReplies.fields(event, out);
                out.integer(delivery.idleMillis());
                out.integer(delivery.earlier());
            }
        }
    }
}
