package io.sierra.backup;

import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.DirectoryObjectStore;
import io.sierra.backup.targets.ObjectChecksum;
import io.sierra.backup.targets.ObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The log of a continuous backup: numbered objects in the backup target, most of which are
 * <i>deltas</i> with the events since the previous entry. Writers need no lock, because only one
 * attempt to create a number succeeds. A large entry is uploaded in parts first, under the id of
 * the attempt, so an entry appears atomically.
 */
public final class DeltaLog {
    static final String FOLDER = "log";

    private static final Pattern KEY = Pattern.compile(FOLDER + "/00\\d{18}");

    /** Exceeds the deltas of a day at the default interval. */
    private static final int PAGE_OBJECTS = 20_000;

    /** How far the local clock may be ahead of the target's clock. */
    private static final long MAX_SKEW_MILLIS = TimeUnit.HOURS.toMillis(1);

    /** An entry with the records that follow its parts. */
    public record Stored(DeltaHeader delta, ByteBuffer records) {}

    /** The total size of some objects, and a hash of their keys, sizes and times. */
    public record Summary(long bytes, long hash) {}

    private final ObjectStore objects;
    private final boolean isReadErrorCorruption;
    private boolean isExclusionTested;

    public DeltaLog(ObjectStore objects) {
        this(objects, /* isReadErrorCorruption= */ false);
    }

    private DeltaLog(ObjectStore objects, boolean isReadErrorCorruption) {
        this.objects = objects;
        this.isReadErrorCorruption = isReadErrorCorruption;
    }

    /**
     * Returns a log that treats an unreadable file as corrupt. A writer must not, because it could
     * overlook a fence. In a bucket, a failed read is an outage.
     */
    static DeltaLog forReading(ObjectStore objects) {
        return new DeltaLog(objects, objects instanceof DirectoryObjectStore);
    }

    private static String key(long number) {
        return String.format(Locale.ROOT, "%s/%020d", FOLDER, number);
    }

    private static String partKey(long number, long id, int part) {
        return key(number) + "." + HexFormat.of().toHexDigits(id) + "." + part;
    }

    /** Returns false if another attempt has taken the entry's number. */
    public boolean tryCreate(DeltaHeader delta, ByteBuffer records) throws IOException {
        String key = key(delta.number());
        byte[] contents = ObjectChecksum.append(key, delta.encode(), records);
        if (!objects.create(key, contents)) {
            return contains(delta);
        }
        if (!isExclusionTested && objects.create(key, contents)) {
            throw new UnsupportedOperationException(
                    objects.describe("")
                            + " overwrites objects despite If-None-Match: a continuous backup needs"
                            + " conditional writes");
        }
        isExclusionTested = true;
        return true;
    }

    public void createPart(long number, long id, int part, ByteBuffer records) throws IOException {
        String key = partKey(number, id, part);
        var _ = objects.create(key, ObjectChecksum.append(key, ByteBuffer.allocate(0), records));
    }

    public void deletePart(long number, long id, int part) throws IOException {
        objects.delete(partKey(number, id, part));
    }

    public boolean exists(long number) throws IOException {
        return objects.stat(key(number)).isPresent();
    }

    /** Returns true if the entry's number belongs to this attempt. */
    public boolean contains(DeltaHeader delta) throws IOException {
        try {
            byte[] id = objects.read(key(delta.number()), 0, Long.BYTES);
            return id.length == Long.BYTES && ByteBuffer.wrap(id).getLong() == delta.id();
        } catch (NoSuchFileException _) {
            return false;
        }
    }

    public Stored read(long number) throws IOException {
        ByteBuffer contents = readObject(key(number));
        return new Stored(DeltaHeader.decode(contents), contents.slice());
    }

    public Optional<DeltaHeader> headerIfIntact(long number) throws IOException {
        try {
            return Optional.of(read(number).delta);
        } catch (CorruptBackupTargetException _) {
            return Optional.empty();
        }
    }

    /** Returns the last intact entry after a number that matches a filter. */
    public Optional<DeltaHeader> findNewestAfter(long after, Predicate<DeltaHeader> filter)
            throws IOException {
        for (long number = findLastNumber(after); number > after; number--) {
            Optional<DeltaHeader> delta = headerIfIntact(number).filter(filter);
            if (delta.isPresent()) {
                return delta;
            }
        }
        return Optional.empty();
    }

    /**
     * Returns a time for the next entry: {@code millis}, or the target's time if that is much
     * earlier. Times never decrease in a log, so one time in the future would falsify all later
     * times.
     *
     * @param witnessMillis the current time by a third clock, which must confirm that the wrong
     *     clock is not the target's
     */
    public long nextTimestampMillis(
            long millis,
            long previousMillis,
            long witnessMillis,
            long number,
            BackupListener listener)
            throws IOException {
        if (millis - Math.max(previousMillis, witnessMillis) <= MAX_SKEW_MILLIS) {
            return millis;
        }
        String key = partKey(number, DeltaHeader.newId(), 0);
        var _ = objects.create(key, new byte[1]);
        // S3 rounds down to seconds.
        long now =
                objects.stat(key)
                        .map(probe -> probe.modified().plusSeconds(1).toEpochMilli())
                        .orElse(millis);
        objects.delete(key);
        if (millis - now <= MAX_SKEW_MILLIS) {
            return millis;
        }
        listener.onIncomplete(
                "the local clock is in the future by %,d hours, compared with the clock of %s, so the recovery point gets the target's time: correct the wrong clock"
                        .formatted(
                                Math.round((double) (millis - now) / MAX_SKEW_MILLIS),
                                objects.describe("")));
        return Math.max(now, witnessMillis);
    }

    private ByteBuffer readObject(String key) throws IOException {
        try {
            return ObjectChecksum.verifyAndStrip(key, objects.read(key), objects.describe(key));
        } catch (NoSuchFileException _) {
            throw new CorruptBackupTargetException(objects.describe(key) + " is missing");
        } catch (CorruptBackupTargetException | AccessDeniedException e) {
            throw e;
        } catch (IOException e) {
            throw isReadErrorCorruption
                    ? new CorruptBackupTargetException(
                            objects.describe(key) + " is unreadable: " + e.getMessage())
                    : e;
        }
    }

    /** Passes all records of an entry to a sink, and returns their size in bytes. */
    long replay(Stored entry, BackupEventSink sink) throws IOException {
        DeltaHeader delta = entry.delta;
        long bytes = 0;
        for (int part = 0; part <= delta.parts(); part++) {
            ByteBuffer records =
                    part < delta.parts()
                            ? readObject(partKey(delta.number(), delta.id(), part))
                            : entry.records;
            bytes += records.remaining();
            DeltaRecordCodec.replay(records, sink);
        }
        return bytes;
    }

    public void requireSuccessor(DeltaHeader previous, DeltaHeader next)
            throws CorruptBackupTargetException {
        if (next.previousId() != previous.id() && previous.id() != 0) {
            throw new CorruptBackupTargetException(
                    objects.describe(key(next.number()))
                            + " continues a delta or base that is missing");
        }
    }

    /** Throws if the log ends with the start of another chain than that of the newest base. */
    void requireNoChainAfter(long baseNumber) throws IOException {
        Optional<DeltaHeader> start =
                findNewestAfter(baseNumber, delta -> delta.kind() != DeltaHeader.Kind.FENCE)
                        .filter(delta -> !delta.continuesChain());
        if (start.isPresent()) {
            throw new CorruptBackupTargetException(
                    describe(start.get().number())
                            + " belongs to a base whose manifest was lost or never completed");
        }
    }

    /** Returns the number of the first entry after {@code number}, or -1. */
    long firstNumberAfter(long number) throws IOException {
        return search(number, /* findsLast= */ false);
    }

    /** Returns the number of the last entry, but at least {@code number}. */
    public long findLastNumber(long number) throws IOException {
        return Math.max(number, search(number, /* findsLast= */ true));
    }

    private long search(long after, boolean findsLast) throws IOException {
        int limit = findsLast ? PAGE_OBJECTS : 1_000;
        long found = -1;
        for (String from = key(after); ; ) {
            List<ObjectStore.Entry> page = objects.list(FOLDER, from, limit);
            for (ObjectStore.Entry entry : page) {
                from = entry.key();
                if (KEY.matcher(from).matches() && (findsLast || found < 0)) {
                    found = Long.parseLong(from.substring(FOLDER.length() + 1));
                }
            }
            if (page.size() < limit || (found >= 0 && !findsLast)) {
                return found;
            }
        }
    }

    /** Returns when an entry was written, by the target's clock. */
    public long writeTimeMillis(DeltaHeader delta) throws IOException {
        return objects.stat(key(delta.number()))
                .map(entry -> entry.modified().toEpochMilli())
                .orElse(0L);
    }

    String describe(long number) {
        return objects.describe(key(number));
    }

    /** Summarizes the entries and parts from one number up to another number, exclusive. */
    public Summary summarize(long first, long end) throws IOException {
        long bytes = 0;
        long hash = 0;
        String from = key(first - 1) + "~";
        List<ObjectStore.Entry> page;
        do {
            page = page(from, end, PAGE_OBJECTS);
            for (ObjectStore.Entry entry : page) {
                from = entry.key();
                bytes += entry.size();
                hash = hash * 1_000_000_007 + entry.hashCode();
            }
        } while (page.size() == PAGE_OBJECTS);
        return new Summary(bytes, hash);
    }

    public boolean hasObjectsBefore(long number) throws IOException {
        return !page(key(0), number, 1).isEmpty();
    }

    /** Deletes oldest first, so a writer whose last entry exists never reuses a deleted number. */
    public void deleteBefore(long number) throws IOException {
        List<ObjectStore.Entry> page;
        do {
            page = page(key(0), number, PAGE_OBJECTS);
            for (ObjectStore.Entry entry : page) {
                objects.delete(entry.key());
            }
        } while (page.size() == PAGE_OBJECTS);
    }

    private List<ObjectStore.Entry> page(String afterKey, long before, int limit)
            throws IOException {
        String end = key(before);
        return objects.list(FOLDER, afterKey, limit).stream()
                .filter(entry -> entry.key().compareTo(end) < 0)
                .toList();
    }
}
