package io.sierra.client.test;

import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.protocol.id.PartitionKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses and executes a scan of a stream ({@code ESCAN}) or a partition ({@code EPSCAN}), in either
 * direction, in the in-memory test store.
 */
final class InMemoryScanCommand {
    private static final long DEFAULT_COUNT = 100;
    private static final long NO_MORE = -1;

    /** The most events that a filtered scan examines per page. */
    private static final long MAX_LOOKED_AT = 10_000;

    private final boolean ofStream;
    private final long first;
    private final long last;
    private boolean isBackwards;
    private @Nullable PartitionKey key;
    private long count = DEFAULT_COUNT;
    private long fromMillis;
    private long toMillis = Long.MAX_VALUE;
    private List<String> names = List.of();
    private int previewBytes = -1;
    private List<String> fields = List.of();
    private boolean isSelective;
    private boolean isConsistent;

    InMemoryScanCommand(ArgumentParser words, boolean ofStream) throws CommandException {
        this.ofStream = ofStream;
        boolean fromOldest = words.isNext("-");
        boolean fromNewest = words.isNext("+");
        long start = end(words);
        boolean toOldest = words.isNext("-");
        boolean toNewest = words.isNext("+");
        long end = end(words);
        if ((fromOldest && toOldest) || (fromNewest && toNewest)) {
            throw new CommandException("INVALIDARG the start and the end of the range must differ");
        }
        isBackwards = fromNewest || toOldest;
        while (words.hasNext()) {
            if (words.skipIf("REV")) {
                if (fromOldest || toNewest) {
                    throw new CommandException(
                            "INVALIDARG with REV, the range must go from newest to oldest, such as"
                                    + " + - REV or 100 50 REV");
                }
                isBackwards = true;
            } else {
                readOption(words);
            }
        }
        if (count == 0 && isSelective) {
            throw new CommandException("INVALIDARG number 0 must not be less than 1");
        }
        if (previewBytes >= 0 && !fields.isEmpty()) {
            throw new CommandException("INVALIDARG FIELDS cannot be combined with PREVIEW");
        }
        first = isBackwards ? end : start;
        last = isBackwards ? start : end;
    }

    private static long end(ArgumentParser words) throws CommandException {
        if (words.skipIf("-")) {
            return 0;
        }
        return words.skipIf("+") ? Long.MAX_VALUE : words.number("range value (-, +, or number)");
    }

    private void readOption(ArgumentParser words) throws CommandException {
        if (words.skipIf("COUNT")) {
            count = words.number("number after COUNT");
        } else if (ofStream && words.skipIf("PARTITION_KEY")) {
            key = words.key();
        } else if (ofStream && words.skipIf("CONSISTENT")) {
            isConsistent = true;
        } else if (words.skipIf("FIELDS")) {
            fields = readFields(words);
        } else if (words.skipIf("PREVIEW")) {
            previewBytes =
                    (int)
                            Math.min(
                                    Integer.MAX_VALUE,
                                    words.number("number of bytes after PREVIEW"));
        } else {
            isSelective = true;
            if (words.skipIf("FROMTIME")) {
                fromMillis = words.millis("FROMTIME");
            } else if (words.skipIf("TOTIME")) {
                toMillis = words.millis("TOTIME");
            } else if (words.skipIf("NAMES")) {
                names = words.eventNames();
            } else {
                throw words.unexpected("an option of a scan or end of input");
            }
        }
    }

    private static List<String> readFields(ArgumentParser words) throws CommandException {
        long wanted = words.number("number of fields after FIELDS");
        List<String> selected = new ArrayList<>();
        do {
            String field = words.next("field after FIELDS").toLowerCase(Locale.ROOT);
            if (wanted == 0
                    || !InMemoryEvent.FIELDS.containsKey(field)
                    || selected.contains(field)) {
                throw new CommandException(
                        "INVALIDARG FIELDS needs one or more distinct fields of an event");
            }
            selected.add(field);
        } while (selected.size() < wanted);
        return selected;
    }

    /** Returns the value of the {@code PARTITION_KEY} option, or null. */
    @Nullable PartitionKey key() {
        return key;
    }

    /** Scans the log of a stream, and writes one page as the reply. */
    void answer(InMemoryEventLog stream, PartitionKey streamKey, ReplyBuilder out) {
        writePage(stream, /* moreFields= */ isConsistent ? 4 : 0, out);
        if (isConsistent) {
            InMemoryReadHandler.writeBounds(stream, out);
            out.simple("partition_key").simple(streamKey);
        }
    }

    /** Scans the log of a partition, and writes one page as the reply. */
    void answer(InMemoryEventLog partition, ReplyBuilder out) {
        writePage(partition, /* moreFields= */ 0, out);
    }

    private void writePage(InMemoryEventLog events, int moreFields, ReplyBuilder out) {
        List<InMemoryEvent> page = new ArrayList<>();
        long next = read(events, page);
        out.map((isSelective ? 3 : 2) + moreFields).simple("has_more").bool(next != NO_MORE);
        out.simple("events").array(page.size());
        if (fields.isEmpty()) {
            page.forEach(event -> event.writeTo(out, previewBytes));
        } else {
            page.forEach(event -> event.writeFields(out, fields));
        }
        if (isSelective) {
            out.simple("next");
            if (next == NO_MORE) {
                out.nothing();
            } else {
                out.number(next);
            }
        }
    }

    /** Fills the page, and returns the start of the next page or {@link #NO_MORE}. */
    private long read(InMemoryEventLog events, List<InMemoryEvent> page) {
        boolean looksAhead = ofStream && !isSelective;
        long newest = ofStream && !isBackwards ? last : Math.min(last, events.end() - 1);
        long lookedAt = 0;
        long number = isBackwards ? events.lastUpTo(newest) : events.firstFrom(first);
        while (first <= number && number <= newest) {
            boolean isFull = page.size() >= count;
            if ((isFull && !looksAhead) || (isSelective && lookedAt == MAX_LOOKED_AT)) {
                return number;
            }
            InMemoryEvent event = events.at(number);
            if (event == null) {
                return NO_MORE;
            }
            if (isFull) {
                return number;
            }

            if (isSelected(event)) {
                page.add(event);
            }
            lookedAt++;
            number = isBackwards ? events.lastUpTo(number - 1) : events.firstFrom(number + 1);
        }
        return NO_MORE;
    }

    private boolean isSelected(InMemoryEvent event) {
        return event.timestampMillis() >= fromMillis
                && event.timestampMillis() < toMillis
                && (names.isEmpty() || names.contains(event.name()));
    }
}
