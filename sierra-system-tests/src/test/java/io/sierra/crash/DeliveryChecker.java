package io.sierra.crash;

import io.sierra.crash.WorkerJournal.Step;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Holds a {@link WorkerJournal} against the promises of groups, while it grows. One thread. */
final class DeliveryChecker {
    /** The entries of a stream for one group. */
    private record Share(String stream, String group) {}

    /** What the journal has said of an entry; lines count from 1, and 0 is none. */
    private static final class History {
        long newLine;
        long acknowledgedLine;
        long acknowledgedFirstLine;
        long deliveries;
    }

    private final Path file;
    private final Map<Share, Map<Long, History>> entries = new HashMap<>();
    private final Map<String, Long> lastAskLines = new HashMap<>();
    private final Map<String, Long> lastAcknowledgedLines = new HashMap<>();

    /** Last version that each worker got as new from each stream. */
    private final Map<List<String>, Long> lastNewVersions = new HashMap<>();

    private long checkedBytes;
    private long line = 1;

    DeliveryChecker(Path file) {
        this.file = file;
    }

    /** Checks the lines that have come since the last call; returns the number of the last one. */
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
        while (end > 0 && more[end - 1] != WorkerJournal.END.charAt(0)) {
            end--;
        }
        checkedBytes += end;
        for (String text :
                new String(more, 0, end, StandardCharsets.UTF_8).lines().skip(1).toList()) {
            line++;
            if (text.endsWith(WorkerJournal.END)) {
                check(text.substring(0, text.length() - 1).split(" ", -1));
            }
        }
        return line;
    }

    private void check(String[] words) {
        Step step = Step.valueOf(words[0]);
        String worker = words[1];
        if (step == Step.ASKS) {
            lastAskLines.put(worker, line);
            return;
        }
        Share share = new Share(words[2], words[3]);
        long version = Long.parseLong(words[4]);
        History history =
                entries.computeIfAbsent(share, _ -> new HashMap<>())
                        .computeIfAbsent(version, _ -> new History());
        String where = "line %d of %s: entry %d of %s".formatted(line, file, version, share);
        if (step == Step.GETS_NEW) {
            Violation.unless(
                    history.newLine == 0, "%s was new in line %d, too", where, history.newLine);
            history.newLine = line;
            Long before = lastNewVersions.put(List.of(worker, share.stream()), version);
            Violation.unless(
                    before == null || before < version, "%s is new after entry %d", where, before);
        }
        if (step == Step.GETS_NEW || step == Step.GETS) {
            Violation.unless(
                    history.acknowledgedLine == 0
                            || history.acknowledgedLine > lastAskLines.getOrDefault(worker, 0L),
                    "%s comes after its acknowledgement in line %d",
                    where,
                    history.acknowledgedLine);
            history.deliveries++;
            return;
        }
        if (step == Step.ACKNOWLEDGED_FIRST) {
            Violation.unless(
                    history.acknowledgedFirstLine == 0,
                    "%s has left the list in line %d, too",
                    where,
                    history.acknowledgedFirstLine);
            history.acknowledgedFirstLine = line;
        }
        if (history.acknowledgedLine == 0) {
            history.acknowledgedLine = line;
        }
        lastAcknowledgedLines.put(share.stream() + " " + share.group(), line);
    }

    /** Whether a worker of a group has acknowledged an entry behind this line. */
    boolean hasAcknowledgedAfter(long earlierLine, String stream, String group) {
        return lastAcknowledgedLines.getOrDefault(stream + " " + group, 0L) > earlierLine;
    }

    /** Requires that a group's workers got these first versions of a stream, and no others. */
    void requireAllDelivered(String stream, String group, long count) {
        Map<Long, History> got = entries.getOrDefault(new Share(stream, group), Map.of());
        for (long version = 0; version < count; version++) {
            Violation.unless(
                    got.containsKey(version),
                    "no worker of %s got entry %d of %s",
                    group,
                    version,
                    stream);
        }
        Violation.unless(
                got.size() == count,
                "%s got %d entries of %s, which has %d",
                group,
                got.size(),
                stream,
                count);
    }

    /** Adds the deliveries to the summary. */
    void report(Run run) {
        for (Map<Long, History> share : entries.values()) {
            for (History history : share.values()) {
                run.count("first deliveries", 1);
                run.count("further deliveries", history.deliveries - 1);
            }
        }
    }
}
