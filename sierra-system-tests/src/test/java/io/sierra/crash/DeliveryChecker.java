package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import io.sierra.crash.WorkerDeliveryJournal.LineType;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks a growing {@link WorkerDeliveryJournal} against the delivery guarantees. Not thread-safe.
 */
final class DeliveryChecker {
    private record StreamGroup(String stream, String group) {}

    /** The journal lines about one entry. Line numbers start at 1; 0 means none. */
    private static final class EntryHistory {
        long newLine;
        long acknowledgedLine;
        long acknowledgedFirstLine;
        long deliveries;
    }

    private final Path file;
    private final Map<StreamGroup, Map<Long, EntryHistory>> entries = new HashMap<>();
    private final Map<String, Long> lastAskLines = new HashMap<>();
    private final Map<String, Long> lastAcknowledgedLines = new HashMap<>();

    /** Version of the last first-time delivery, by worker and stream. */
    private final Map<List<String>, Long> lastNewVersions = new HashMap<>();

    private long checkedBytes;
    private long line = 1;

    DeliveryChecker(Path file) {
        this.file = file;
    }

    /** Checks the lines added since the previous call, and returns the last line number. */
    long catchUp() {
        byte[] more;
        try (RandomAccessFile journal = new RandomAccessFile(file.toFile(), "r")) {
            more = new byte[Math.toIntExact(journal.length() - checkedBytes)];
            journal.seek(checkedBytes);
            journal.readFully(more);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        int end = more.length;
        while (end > 0 && more[end - 1] != WorkerDeliveryJournal.END.charAt(0)) {
            end--;
        }
        checkedBytes += end;
        for (String text :
                new String(more, 0, end, StandardCharsets.UTF_8).lines().skip(1).toList()) {
            line++;
            if (text.endsWith(WorkerDeliveryJournal.END)) {
                check(text.substring(0, text.length() - 1).split(" ", -1));
            }
        }
        return line;
    }

    private void check(String[] words) {
        LineType step = LineType.valueOf(words[0]);
        String worker = words[1];
        if (step == LineType.ASKS) {
            lastAskLines.put(worker, line);
            return;
        }
        StreamGroup streamGroup = new StreamGroup(words[2], words[3]);
        long version = Long.parseLong(words[4]);
        EntryHistory history =
                entries.computeIfAbsent(streamGroup, _ -> new HashMap<>())
                        .computeIfAbsent(version, _ -> new EntryHistory());
        String where = "line %d of %s: entry %d of %s".formatted(line, file, version, streamGroup);
        if (step == LineType.GETS_NEW) {
            require(history.newLine == 0, "%s was new in line %d, too", where, history.newLine);
            history.newLine = line;
            Long before = lastNewVersions.put(List.of(worker, streamGroup.stream()), version);
            require(before == null || before < version, "%s is new after entry %d", where, before);
        }
        if (step == LineType.GETS_NEW || step == LineType.GETS) {
            require(
                    history.acknowledgedLine == 0
                            || history.acknowledgedLine > lastAskLines.getOrDefault(worker, 0L),
                    "%s comes after its acknowledgement in line %d",
                    where,
                    history.acknowledgedLine);
            history.deliveries++;
            return;
        }
        if (step == LineType.ACKNOWLEDGED_FIRST) {
            require(
                    history.acknowledgedFirstLine == 0,
                    "%s has left the list of pending entries in line %d, too",
                    where,
                    history.acknowledgedFirstLine);
            history.acknowledgedFirstLine = line;
        }
        if (history.acknowledgedLine == 0) {
            history.acknowledgedLine = line;
        }
        lastAcknowledgedLines.put(streamGroup.stream() + " " + streamGroup.group(), line);
    }

    /** Returns true if the group acknowledged an entry of the stream after {@code earlierLine}. */
    boolean hasAcknowledgedAfter(long earlierLine, String stream, String group) {
        return lastAcknowledgedLines.getOrDefault(stream + " " + group, 0L) > earlierLine;
    }

    /** Fails unless the group received exactly the stream's versions 0 to {@code count - 1}. */
    void requireAllDelivered(String stream, String group, long count) {
        Map<Long, EntryHistory> got =
                entries.getOrDefault(new StreamGroup(stream, group), Map.of());
        for (long version = 0; version < count; version++) {
            require(
                    got.containsKey(version),
                    "no worker of %s got entry %d of %s",
                    group,
                    version,
                    stream);
        }
        require(
                got.size() == count,
                "%s got %d entries of %s, which has %d",
                group,
                got.size(),
                stream,
                count);
    }

    void report(ScenarioContext run) {
        for (Map<Long, EntryHistory> streamGroup : entries.values()) {
            for (EntryHistory history : streamGroup.values()) {
                run.count("first deliveries", 1);
                run.count("further deliveries", history.deliveries - 1);
            }
        }
    }
}
