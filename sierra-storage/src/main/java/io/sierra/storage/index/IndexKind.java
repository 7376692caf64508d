package io.sierra.storage.index;

/** The three kinds of index file: by event id, by partition and by stream. */
enum IndexKind {
    EVENT("index.eidx", 0x58444945),
    PARTITION("partition.pidx", 0x58444950),
    STREAM("stream.sidx", 0x58444953);

    private final String fileName;
    private final int magic;

    IndexKind(String fileName, int magic) {
        this.fileName = fileName;
        this.magic = magic;
    }

    String fileName() {
        return fileName;
    }

    /** First four bytes of the file, as a little-endian int: "EIDX", "PIDX" or "SIDX". */
    int magic() {
        return magic;
    }

    int entryLength() {
        return switch (this) {
            case EVENT -> EventIdIndexEntryLayout.LENGTH;
            case PARTITION, STREAM -> PositionIndexEntryLayout.LENGTH;
        };
    }
}
