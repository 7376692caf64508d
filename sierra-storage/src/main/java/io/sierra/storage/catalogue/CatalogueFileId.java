package io.sierra.storage.catalogue;

import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.segment.SegmentId;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identity of a catalogue's file, as its path tells. The file holds it too.
 *
 * @param firstSegment first segment that it covers
 * @param lastSegment inclusive
 * @param part number of the part of that one segment, or {@link #NO_PART}. A part has the events
 *     after those of the part before; it need not end where a part of the index does
 * @param endsSegment false for a part that others are to follow
 */
record CatalogueFileId(
        UUID storeId,
        int bucketId,
        int firstSegment,
        int lastSegment,
        int part,
        boolean endsSegment) {
    /** Stands for all events of the segments. */
    static final int NO_PART = -1;

    private static final Pattern NAME = Pattern.compile("(\\d{10})-(\\d{10})\\.cidx");
    private static final Pattern PART_NAME =
            Pattern.compile("(\\d{10})\\.part-(0|[1-9]\\d{0,3})(-last)?\\.cidx");

    /** A file of whole segments. */
    CatalogueFileId(UUID storeId, int bucketId, int firstSegment, int lastSegment) {
        this(storeId, bucketId, firstSegment, lastSegment, NO_PART, /* endsSegment= */ true);
    }

    static String directory(int bucketId) {
        return SegmentId.bucketDirectory(bucketId) + "/catalogue";
    }

    /** Parses the name of a file in that directory; empty if it is none of the catalogue. */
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

    /** The file of a part of its segment; of all of it if that is the first and the last one. */
    CatalogueFileId ofPart(int number, boolean isLast) {
        int named = number == 0 && isLast ? NO_PART : number;
        return new CatalogueFileId(storeId, bucketId, firstSegment, lastSegment, named, isLast);
    }

    boolean isPart() {
        return part != NO_PART;
    }

    /** The part as the file has it, in 16 bits; 0 for whole segments. */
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

    /** Place at which its events begin. */
    Place start() {
        return new Place(firstSegment, isPart() ? part : 0);
    }

    /** Place at which the next file begins. */
    Place end() {
        return endsSegment ? new Place(lastSegment + 1, 0) : new Place(firstSegment, part + 1);
    }

    /** Beginning of a segment or of one of its parts. */
    record Place(int segment, int part) {
        static final Place FIRST = new Place(0, 0);
    }
}
