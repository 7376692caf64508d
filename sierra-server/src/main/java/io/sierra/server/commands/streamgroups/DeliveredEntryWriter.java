package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequestResult.Delivery;
import io.sierra.consumers.streamgroups.GroupStreamView;
import io.sierra.consumers.streamgroups.LoadedConsumerGroups;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.server.resp.RedisEntryReplies;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads delivered entries from their stream and writes them as a RESP array. */
final class DeliveredEntryWriter {
    enum Form {
        /** Id and fields. */
        ENTRY,
        /** Id and fields. A deleted entry has nil fields and stays pending. */
        HISTORY,
        /** Id, fields, idle time and number of earlier deliveries. */
        WITH_DELIVERY_INFO,
        ID
    }

    private final List<Delivery> deliveries;
    private final Form form;
    private final List<TrackedEntry> deleted = new ArrayList<>();

    /** Index of the next delivery to write. */
    private int next;

    DeliveredEntryWriter(List<Delivery> deliveries, Form form) {
        this.deliveries = deliveries;
        this.form = form;
    }

    /**
     * Writes the array. Erased or trimmed entries are omitted and leave the pending list, except in
     * the {@code HISTORY} form.
     */
    void write(LoadedConsumerGroups groups, String group, GroupCallReply reply, RespWriter out)
            throws IOException {
        RespBuffer entries = reply.newFrames();
        try {
            RespWriter writer = reply.writerTo(entries);
            while (next < deliveries.size()) {
                writeRun(groups.stream(), writer);
            }
            groups.dropPendingEntries(group, deleted);
            out.writeArrayHeader(count());
            out.writeFrames(entries);
        } finally {
            entries.release();
        }
    }

    int count() {
        return deliveries.size() - deleted.size();
    }

    /** Returns the erased or trimmed entries that were omitted. */
    List<TrackedEntry> deleted() {
        return deleted;
    }

    /** Writes the next run of consecutive versions, with a single read. */
    private void writeRun(GroupStreamView stream, RespWriter out) throws IOException {
        int start = next;
        long first = versionAt(start);
        int length = 1;
        while (start + length < deliveries.size() && versionAt(start + length) == first + length) {
            length++;
        }
        if (first + length > stream.nextVersion()) { // must not be mistaken for a deleted entry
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
                        skipDeleted(start + (int) (event.streamVersion() - first), out);
                        write(deliveries.get(next++), event, out);
                    }
                    return true;
                });
        skipDeleted(start + length, out);
    }

    private long versionAt(int index) {
        return deliveries.get(index).entry().version();
    }

    private void skipDeleted(int endIndex, RespWriter out) {
        for (; next < endIndex; next++) {
            TrackedEntry entry = deliveries.get(next).entry();
            if (form == Form.HISTORY) {
                out.writeArrayHeader(2);
                out.writeBulkString(entry.id());
                out.writeNullArray();
            } else {
                deleted.add(entry);
            }
        }
    }

    private void write(Delivery delivery, EventView event, RespWriter out) {
        switch (form) {
            case ENTRY, HISTORY -> RedisEntryReplies.writeEntry(event, out);
            case ID -> out.writeBulkString(delivery.entry().id());
            case WITH_DELIVERY_INFO -> {
                out.writeArrayHeader(4);
                out.writeBulkString(delivery.entry().id());
                RedisEntryReplies.writeFields(event, out);
                out.writeInteger(delivery.idleMillis());
                out.writeInteger(delivery.earlier());
            }
        }
    }
}
