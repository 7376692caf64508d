package io.sierra.server.commands.workers;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.server.commands.Words;
import io.sierra.server.commands.keys.EntryId;
import io.sierra.server.commands.keys.EntryPosition;
import io.sierra.server.connection.RefusedException;
import io.sierra.server.streams.Entry;
import io.sierra.server.streams.PendingList;
import io.sierra.server.streams.StoredStream;
import java.io.IOException;
import java.util.Objects;

/**
 * An end of a range of pending entries.
 *
 * @param isExclusive whether an entry with this id is outside
 */
record Bound(EntryId id, boolean isExclusive) {
    /** Takes the beginning of a range. */
    static Bound takeStart(Words words) {
        Bound start = take(words, /* missingVersion= */ 0);
        if (start.isExclusive && start.id.equals(EntryId.MAX)) {
            throw new RefusedException("ERR invalid start ID for the interval");
        }
        return start;
    }

    /** Takes the end of a range. */
    static Bound takeEnd(Words words) {
        Bound end = take(words, /* missingVersion= */ Long.MAX_VALUE);
        if (end.isExclusive && end.id.equals(EntryId.MIN)) {
            throw new RefusedException("ERR invalid end ID for the interval");
        }
        return end;
    }

    private static Bound take(Words words, long missingVersion) {
        if (words.takeKeyword("-")) {
            return new Bound(EntryId.MIN, /* isExclusive= */ false);
        }
        if (words.takeKeyword("+")) {
            return new Bound(EntryId.MAX, /* isExclusive= */ false);
        }
        String text = new String(Objects.requireNonNullElse(words.peekWord(), new byte[0]), UTF_8);
        boolean isExclusive = text.startsWith("(");
        EntryId id =
                EntryId.parse(text.substring(isExclusive ? 1 : 0).getBytes(UTF_8), missingVersion);
        if (id == null) {
            throw EntryId.invalid();
        }
        words.skip();
        return new Bound(id, isExclusive);
    }

    /** First version of a range that begins here. */
    long first(StoredStream stream, PendingList list) throws IOException {
        return place(stream, list, /* isBehind= */ isExclusive);
    }

    /** Exclusive end of the versions of a range that ends here. */
    long end(StoredStream stream, PendingList list) throws IOException {
        return place(stream, list, /* isBehind= */ !isExclusive);
    }

    /** Asks the list first: it is in memory, and has entries that were trimmed. */
    private long place(StoredStream stream, PendingList list, boolean isBehind) throws IOException {
        if (id.equals(EntryId.MIN) || id.equals(EntryId.MAX)) {
            return id.version();
        }
        if (list.find(new Entry(id.millis(), id.version())) != null) {
            return isBehind ? id.version() + 1 : id.version();
        }
        EntryPosition positions = positionsIn(stream);
        if (list.find(new Entry(id.millis(), id.version() - 1)) != null && !positions.has(id)) {
            return id.version();
        }
        return isBehind ? positions.after(id) : positions.from(id);
    }

    static EntryPosition positionsIn(StoredStream stream) {
        return new EntryPosition(stream.reader(), stream.id(), stream.key(), stream.watermark());
    }
}
