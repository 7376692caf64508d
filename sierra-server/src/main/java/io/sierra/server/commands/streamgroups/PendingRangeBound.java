package io.sierra.server.commands.streamgroups;

import io.sierra.consumers.streamgroups.GroupStreamView;
import io.sierra.consumers.streamgroups.PendingEntriesList;
import io.sierra.consumers.streamgroups.TrackedEntry;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.streams.EntryId;
import io.sierra.server.commands.streams.EntryIdResolver;
import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;

/** The inclusive or exclusive start or end of a range of pending entries. */
record PendingRangeBound(EntryId id, boolean isExclusive) {
    /** Far longer than a valid id. No memory is reserved for a copy of a longer argument. */
    private static final int MAX_EXCLUSIVE_BYTES = 256;

    static PendingRangeBound takeStart(ArgumentCursor words) {
        PendingRangeBound start = take(words, /* missingVersion= */ 0);
        if (start.isExclusive && start.id.equals(EntryId.MAX)) {
            throw new CommandRejectedException("ERR invalid start ID for the interval");
        }
        return start;
    }

    static PendingRangeBound takeEnd(ArgumentCursor words) {
        PendingRangeBound end = take(words, /* missingVersion= */ Long.MAX_VALUE);
        if (end.isExclusive && end.id.equals(EntryId.MIN)) {
            throw new CommandRejectedException("ERR invalid end ID for the interval");
        }
        return end;
    }

    private static PendingRangeBound take(ArgumentCursor words, long missingVersion) {
        if (words.takeKeyword("-")) {
            return new PendingRangeBound(EntryId.MIN, /* isExclusive= */ false);
        }
        if (words.takeKeyword("+")) {
            return new PendingRangeBound(EntryId.MAX, /* isExclusive= */ false);
        }
        byte[] word = Objects.requireNonNullElse(words.peekWord(), new byte[0]);
        boolean isExclusive = word.length > 0 && word[0] == '(';
        if (isExclusive && word.length > MAX_EXCLUSIVE_BYTES) {
            throw EntryId.invalidIdError();
        }
        EntryId id =
                EntryId.parse(
                        isExclusive ? Arrays.copyOfRange(word, 1, word.length) : word,
                        missingVersion);
        if (id == null) {
            throw EntryId.invalidIdError();
        }
        words.skip();
        return new PendingRangeBound(id, isExclusive);
    }

    /** Returns the first version of a range that starts at this bound. */
    long first(GroupStreamView stream, PendingEntriesList list) throws IOException {
        return resolve(stream, list, /* isAfter= */ isExclusive);
    }

    /** Returns the exclusive end version of a range that ends at this bound. */
    long end(GroupStreamView stream, PendingEntriesList list) throws IOException {
        return resolve(stream, list, /* isAfter= */ !isExclusive);
    }

    /** Maps the id to a version. The pending list is tried first: it has trimmed entries too. */
    private long resolve(GroupStreamView stream, PendingEntriesList list, boolean isAfter)
            throws IOException {
        if (id.equals(EntryId.MIN) || id.equals(EntryId.MAX)) {
            return id.version();
        }
        if (list.find(new TrackedEntry(id.millis(), id.version())) != null) {
            return isAfter ? id.version() + 1 : id.version();
        }
        EntryIdResolver positions = positionsIn(stream);
        if (list.find(new TrackedEntry(id.millis(), id.version() - 1)) != null
                && !positions.hasEntry(id)) {
            return id.version();
        }
        return isAfter ? positions.firstVersionAfter(id) : positions.firstVersionAtOrAfter(id);
    }

    static EntryIdResolver positionsIn(GroupStreamView stream) {
        return new EntryIdResolver(stream.reader(), stream.id(), stream.key(), stream.watermark());
    }
}
