package io.sierra.server.commands.events;

import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.protocol.event.EventSelection;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.server.commands.ArgumentCursor;
import io.sierra.server.commands.EventFilterOptionParser;
import io.sierra.server.commands.EventFormatOptionParser;
import io.sierra.server.resp.EventReplyFormat;
import io.sierra.storage.read.ScanRange;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses the range and options of ESCAN and EPSCAN. */
final class ScanArguments {
    private static final long DEFAULT_COUNT = 100;
    private static final long NOT_GIVEN = -1;
    private static final String OPTIONS =
            "COUNT, REV, FROMTIME, TOTIME, NAMES, CONTAINS, PREVIEW, FIELDS, FORMAT or end of"
                    + " input";

    private static final long OLDEST = -2;

    private static final long NEWEST = -3;

    private final ArgumentCursor words;
    private final boolean ofStream;
    private final EventFilterOptionParser filter;
    private final long start;
    private final long end;
    private boolean isBackwards;
    private boolean isConsistent;
    private long fromMillis = NOT_GIVEN;
    private long toMillis = NOT_GIVEN;
    private List<byte[]> names = List.of();
    private String text = "";
    private @Nullable PartitionKey partitionKey;
    private long count = NOT_GIVEN;
    private int previewBytes = ScanRequest.WHOLE;
    private EventReplyFormat fields = EventReplyFormat.MAP;

    /**
     * Parses the two required bounds and the options. A start of {@code +} or an end of {@code -}
     * selects a backward scan. Two descending numbers do not, because a client that pages up to a
     * fixed end finally requests such a range and expects an empty page.
     *
     * @param positionName "version" or "sequence", for error messages
     */
    ScanArguments(ArgumentCursor words, String positionName, boolean ofStream) {
        this.words = words;
        this.ofStream = ofStream;
        filter = new EventFilterOptionParser(words, StreamPrefixes.MAX_COUNT);
        start = takeBound();
        end = takeBound();
        if (start == NEWEST && end == NEWEST) {
            throw ArgumentCursor.invalidArgument("start " + positionName + " cannot be '+'");
        }
        if (start == OLDEST && end == OLDEST) {
            throw ArgumentCursor.invalidArgument("end " + positionName + " cannot be '-'");
        }
        isBackwards = start == NEWEST || end == OLDEST;
        while (!words.atEnd()) {
            takeOption();
        }
        if (previewBytes != ScanRequest.WHOLE && !fields.equals(EventReplyFormat.MAP)) {
            throw ArgumentCursor.invalidArgument(
                    (fields.isJson() ? "FORMAT JSON" : "FIELDS")
                            + " cannot be combined with PREVIEW");
        }
    }

    /** Returns the partition key that the client supplied, or null. */
    @Nullable PartitionKey partitionKey() {
        return partitionKey;
    }

    boolean isConsistent() {
        return isConsistent;
    }

    /** Returns the parsed scan, whose range has the lower bound first in either direction. */
    ScanRequest scan() {
        long first = isBackwards ? end : start;
        long last = isBackwards ? start : end;
        EventSelection selection =
                new EventSelection(
                        fromMillis == NOT_GIVEN ? EventSelection.ALL.fromMillis() : fromMillis,
                        toMillis == NOT_GIVEN ? EventSelection.ALL.toMillis() : toMillis,
                        names,
                        text);
        return new ScanRequest(
                new ScanRange(
                        first == OLDEST ? 0 : first,
                        last == NEWEST ? Long.MAX_VALUE : last,
                        isBackwards,
                        selection),
                count == NOT_GIVEN ? DEFAULT_COUNT : count,
                previewBytes,
                fields,
                filter.prefixes());
    }

    private long takeBound() {
        if (words.takeKeyword("-")) {
            return OLDEST;
        }
        if (words.takeKeyword("+")) {
            return NEWEST;
        }
        return words.takeNumber("range value (-, +, or number)");
    }

    private void takeOption() {
        if (words.takeKeyword("COUNT")) {
            long taken = words.takeNumber("number after COUNT");
            ArgumentCursor.requireNotDuplicate(count == NOT_GIVEN, "count");
            count = taken;
        } else if (words.takeKeyword("FIELDS")) {
            fields = EventFormatOptionParser.takeFields(words, fields);
        } else if (words.takeKeyword("FORMAT")) {
            fields = EventFormatOptionParser.takeFormat(words, fields);
        } else if (ofStream && words.takeKeyword("PARTITION_KEY")) {
            PartitionKey taken = words.takePartitionKeyOptionValue();
            ArgumentCursor.requireNotDuplicate(partitionKey == null, "partition key");
            partitionKey = taken;
        } else if (ofStream && words.takeKeyword("CONSISTENT")) {
            ArgumentCursor.requireNotDuplicate(!isConsistent, "CONSISTENT");
            isConsistent = true;
        } else if (words.takeKeyword("REV")) {
            if (start == OLDEST || end == NEWEST) {
                throw ArgumentCursor.invalidArgument(
                        "with REV, the range must go from newest to oldest, such as + - REV or 100"
                                + " 50 REV");
            }
            isBackwards = true;
        } else if (words.takeKeyword("FROMTIME")) {
            ArgumentCursor.requireNotDuplicate(fromMillis == NOT_GIVEN, "FROMTIME");
            fromMillis = words.takeTime("FROMTIME");
        } else if (words.takeKeyword("TOTIME")) {
            ArgumentCursor.requireNotDuplicate(toMillis == NOT_GIVEN, "TOTIME");
            toMillis = words.takeTime("TOTIME");
        } else if (words.takeKeyword("NAMES")) {
            ArgumentCursor.requireNotDuplicate(names.isEmpty(), "names");
            names = words.takeEventNames("NAMES");
        } else if (words.takeKeyword("CONTAINS")) {
            ArgumentCursor.requireNotDuplicate(text.isEmpty(), "CONTAINS");
            text = words.takeSearchedText();
        } else if (words.takeKeyword("PREVIEW")) {
            String expected = "number of bytes after PREVIEW";
            long taken = words.takeNumber(expected);
            if (taken > Integer.MAX_VALUE) {
                throw words.unexpectedArgumentError(expected);
            }
            ArgumentCursor.requireNotDuplicate(previewBytes == ScanRequest.WHOLE, "preview");
            previewBytes = (int) taken;
        } else if (ofStream || !filter.takeStreamPrefix()) {
            String ownOptions = ofStream ? "PARTITION_KEY, CONSISTENT, " : "STREAMPREFIX, ";
            throw words.unexpectedArgumentError(ownOptions + OPTIONS);
        }
    }
}
