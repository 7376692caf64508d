package io.sierra.storage.meta;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * The files of a data directory that each hold a random id, written by a restore, an accepted data
 * loss or a clone. A changed id tells a backup that the store's history has changed.
 */
public enum HistoryIdFile {
    /**
     * Written by a restore and by {@code cluster recover}. All copies that are restored from one
     * target have the same store id, but only one copy may continue a continuous backup. Determines
     * the {@link StoreLineage}.
     */
    HISTORY("history-id"),

    /**
     * Written by a repair that accepts a loss. A network backup that holds the lost events cannot
     * be continued, because later tombstones omit them and new events may reuse their versions.
     */
    LOSS("loss-id"),

    /** Written before a clone adopts the store id of its donor, to distinguish the two stores. */
    CLONE(CloneId.STORE_PATH);

    private final String fileName;

    HistoryIdFile(String fileName) {
        this.fileName = fileName;
    }

    /** Returns when the file was written; empty if the file does not exist. */
    public Optional<Instant> writeTimeIn(Path directory) throws IOException {
        try {
            return Optional.of(Files.getLastModifiedTime(directory.resolve(fileName)).toInstant());
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    public void create(Device store) throws IOException {
        AtomicFile.writeText(store, fileName, UUID.randomUUID() + "\n");
    }

    /** Returns empty if the file does not exist. */
    public Optional<UUID> read(Device store) throws IOException {
        return store.exists(fileName)
                ? Optional.of(UUID.nameUUIDFromBytes(AtomicFile.read(store, fileName)))
                : Optional.empty();
    }

    /** Returns empty if the file does not exist. */
    public Optional<UUID> read(Path directory) throws IOException {
        try {
            return Optional.of(
                    UUID.nameUUIDFromBytes(Files.readAllBytes(directory.resolve(fileName))));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }
}
