package io.sierra.storage.meta;

import io.sierra.storage.io.FileOwnership;
import io.sierra.storage.io.InodeExhaustionDetector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The files of a data directory that record its backups for monitoring. Each value has its own
 * file, because the server and the backup tool write concurrently. No stored data depends on these
 * files.
 */
public record BackupTimestampFiles(Path directory) {
    private static final String LAST = "last-backup";
    private static final String INTERVAL = LAST + "-interval";
    private static final String BEFORE_KINDS = LAST + "-before-kinds";

    /** Records a successful backup, which also ends a retirement of its kind. */
    public void recordSuccess(BackupKind kind, Instant time) throws IOException {
        writeKind(kind, time);
        write(LAST, time, fileOf(kind));
    }

    /** Makes a kind overdue until its next success. */
    public void markExpected(BackupKind kind) throws IOException {
        writeKind(kind, Instant.EPOCH);
    }

    private void writeKind(BackupKind kind, Instant time) throws IOException {
        String name = fileOf(kind);
        Optional<Instant> earlier = lastIfNoKindIsKnown();
        if (earlier.isPresent()) {
            write(BEFORE_KINDS, earlier.get(), name);
        }
        write(name, time, name);
    }

    /** Returns the time of the last backup by a release before 0.8.0, which recorded no kinds. */
    public Optional<Instant> lastLegacyBackupTime() {
        return lastIfNoKindIsKnown().or(() -> read(BEFORE_KINDS, Instant::parse));
    }

    private Optional<Instant> lastIfNoKindIsKnown() {
        boolean isAnyKnown =
                Stream.of(BackupKind.values())
                        .anyMatch(kind ->
                                lastBackupTime(kind).isPresent()
                                        || lastRetirementTime(kind).isPresent());
        return isAnyKnown ? Optional.empty() : lastBackupTime();
    }

    /** Records a successful backup of an unknown kind. */
    public void recordSuccess(Instant time) throws IOException {
        write(LAST, time, LAST);
    }

    /** Records the time between the recovery points of the continuous backup. */
    public void recordInterval(Duration interval) throws IOException {
        if (!interval.equals(continuousBackupInterval())) {
            write(INTERVAL, interval, INTERVAL);
        }
    }

    /**
     * Records that no more backups of a kind are expected. The time lets monitoring also disregard
     * the earlier backups that other nodes report.
     */
    public void markRetired(BackupKind kind, Instant now) throws IOException {
        String name = retirementFileOf(kind);
        write(name, now, name);
        Files.deleteIfExists(directory.resolve(fileOf(kind)));
    }

    public Optional<Instant> lastBackupTime() {
        return read(LAST, Instant::parse);
    }

    /** Returns the time of a kind's last backup; empty if the kind is unused or retired. */
    public Optional<Instant> lastBackupTime(BackupKind kind) {
        return readTime(fileOf(kind));
    }

    public Optional<Instant> lastRetirementTime(BackupKind kind) {
        return readTime(retirementFileOf(kind));
    }

    /** Returns zero if the interval of the continuous backup is unknown. */
    public Duration continuousBackupInterval() {
        return read(INTERVAL, Duration::parse).orElse(Duration.ZERO);
    }

    private static String fileOf(BackupKind kind) {
        return LAST + "-" + kind.label();
    }

    private static String retirementFileOf(BackupKind kind) {
        return fileOf(kind) + "-retired";
    }

    /** Replaces a file. Writers with different names do not share a temporary file. */
    private void write(String name, Object value, String writer) throws IOException {
        Path temporary = directory.resolve(writer + ".tmp");
        InodeExhaustionDetector.runWithDiagnosis(() -> Files.writeString(temporary, value + "\n"));
        FileOwnership.assignOwner(temporary);
        Files.move(temporary, directory.resolve(name), StandardCopyOption.ATOMIC_MOVE);
    }

    /** Falls back to the modification time, because a power loss can leave the file empty. */
    private Optional<Instant> readTime(String name) {
        try {
            Instant modified = Files.getLastModifiedTime(directory.resolve(name)).toInstant();
            return Optional.of(read(name, Instant::parse).orElse(modified));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    private <T> Optional<T> read(String name, Function<String, T> parser) {
        try {
            return Optional.of(parser.apply(Files.readString(directory.resolve(name)).strip()));
        } catch (IOException | DateTimeException _) {
            return Optional.empty();
        }
    }
}
