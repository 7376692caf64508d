package io.sierra.storage.backup.internal;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;

/**
 * The file {@code loss-id}, a random id that a repair writes if new events may reuse lost stream
 * versions. A network backup that holds the lost events cannot be continued with such events.
 */
public final class LossId {
    private static final String NAME = "loss-id";

    private LossId() {}

    public static void create(Device store) throws IOException {
        AtomicFile.write(store, NAME, (UUID.randomUUID() + "\n").getBytes(StandardCharsets.UTF_8));
    }

    public static Optional<UUID> of(Path directory) throws IOException {
        try {
            return Optional.of(UUID.nameUUIDFromBytes(Files.readAllBytes(directory.resolve(NAME))));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }
}
