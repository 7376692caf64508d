package io.sierra.storage.catalogue;

import java.io.IOException;

/** Thrown when a catalogue file is corrupt. The file can be rebuilt from the frames. */
final class CorruptCatalogueException extends IOException {
    private final transient CatalogueFileId id;

    CorruptCatalogueException(CatalogueFileId id, String problem) {
        super("%s: %s".formatted(id.path(), problem));
        this.id = id;
    }

    CatalogueFileId id() {
        return id;
    }
}
