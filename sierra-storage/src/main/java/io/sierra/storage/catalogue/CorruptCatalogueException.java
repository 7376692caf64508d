package io.sierra.storage.catalogue;

import java.io.IOException;

/** A file of a catalogue is not what was written. It can be made again. */
final class CorruptCatalogueException extends IOException {
    private static final long serialVersionUID = 1;

    private final transient CatalogueFileId id;

    CorruptCatalogueException(CatalogueFileId id, String problem) {
        super("%s: %s".formatted(id.path(), problem));
        this.id = id;
    }

    /** The file. */
    CatalogueFileId id() {
        return id;
    }
}
