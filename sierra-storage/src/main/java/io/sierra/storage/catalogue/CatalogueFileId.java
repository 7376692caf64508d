package io.sierra.storage.catalogue;

import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.segment.SegmentId;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a catalogue file and determines its path. The file's header repeats the identity.
 *
 * @param lastSegment inclusive
 * @param part part number within a single segment, or {@link #NO_PART}; catalogue parts are
 *     consecutive, but need not align with index parts
 * @param endsSegment false if further parts of the segment follow
 */
record CatalogueFileId(
        UUID storeId,
        int bucketId,
        int firstSegment,
        int lastSegment,
        int part,
        boolean endsSegment) {
    /** Part number of a file that covers whole segments. */
    static final int NO_PART = -1;

    private static final Pattern NAME = Pattern.compile("(\\d{10})-(\\d{10})\\.cidx");
    private static final Pattern PART_NAME =
            Pattern.compile("(\\d{10})\\.part-(0|[1-9]\\d{0,3})(-last)?\\.cidx");

    /** Creates the id of a file that covers whole segments. */
    CatalogueFileId(UUID storeId, int bucketId, int firstSegment, int lastSegment) {
        this(storeId, bucketId, firstSegment, lastSegment, NO_PART, /* endsSegment= */ true);
    }

    static String directory(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/catalogue";
    }

    /** Parses a file name; returns empty if it is not the name of a catalogue file. */
    static Optional<CatalogueFileId> parse(UUID storeId, int bucketId, String name) {
        Matcher whole = NAME.matcher(name);
        Matcher part = PART_NAME.matcher(name);
        boolean isWhole = whole.matches();
        if (!isWhole && !part.matches()) return Optional.empty();
        long first = Long.parseLong((isWhole ? whole : part).group(1));
        long last = isWhole ? Long.parseLong(whole.group(2)) : first;
        if (first > last || last > Integer.MAX_VALUE) return Optional.empty();
        CatalogueFileId id = new CatalogueFileId(storeId, bucketId, (int) first, (int) last);
        return Optional.of(
                isWhole ? id : id.ofPart(Integer.parseInt(part.group(2)), part.group(3) != null));
    }

    /** Returns the id for a part of this segment; a segment's only part counts as the whole. */
    CatalogueFileId ofPart(int number, boolean isLast) {
        int named = number == 0 && isLast ? NO_PART : number;
        return new CatalogueFileId(storeId, bucketId, firstSegment, lastSegment, named, isLast);
    }

    boolean isPart() {
        return part != NO_PART;
    }

    /** Returns the 16-bit encoding of the part in the file header; 0 for whole segments. */
    int partCode() {
        return isPart() ? 2 * (part + 1) + (endsSegment ? 1 : 0) : 0;
    }

    String path() {
        return isPart()
                ? "%s/%010d.part-%d%s.cidx"
                        .formatted(
                                directory(bucketId), firstSegment, part, endsSegment ? "-last" : "")
                : "%s/%010d-%010d.cidx".formatted(directory(bucketId), firstSegment, lastSegment);
    }

    SegmentRange segments() {
        return new SegmentRange(firstSegment, lastSegment);
    }

    FilePosition start() {
        return new FilePosition(firstSegment, isPart() ? part : 0);
    }

    /** Returns the position at which the next file starts. */
    FilePosition end() {
        return endsSegment
                ? new FilePosition(lastSegment + 1, 0)
                : new FilePosition(firstSegment, part + 1);
    }

    /** The start of a segment, or of one of its parts. */
    record FilePosition(int segment, int part) {
        static final FilePosition FIRST = new FilePosition(0, 0);
    }
}
