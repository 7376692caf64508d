package io.sierra.storage.read;

import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.function.BiPredicate;

/**
 * A {@linkplain CaseFolding case-insensitive} text search in each field of an event: name, stream
 * id, event id, payload and metadata. Payload and metadata match as stored, or with their JSON
 * escapes decoded. Uses constant memory. Not thread-safe.
 */
public final class TextSearch {
    /** Searching this many bytes costs about as much as locating one event. */
    private static final int BYTES_PER_COST = 1 << 10;

    private static final int CHUNK_BYTES = 4 << 10;
    private static final String ID_LAYOUT = "00000000-0000-0000-0000-000000000000";
    private static final HexFormat HEX = HexFormat.of();
    private static final int DIGIT_BITS = 4;

    private final TextMatcher matcher;
    private final boolean mayBeInId;
    private final byte[] chunk = new byte[CHUNK_BYTES];

    /** Creates a search for a non-empty text. */
    public TextSearch(String text) {
        matcher = new TextMatcher(text);
        mayBeInId = text.chars().allMatch(c -> c == '-' || HexFormat.isHexDigit(c));
    }

    /** Returns the cost of searching an event, as an equivalent number of short events. */
    public static int costOf(EventView event) {
        return 1 + (event.metadataLengthBytes() + event.payloadLengthBytes()) / BYTES_PER_COST;
    }

    /**
     * Returns true if an event contains the text. An erased event matches by its original name too.
     *
     * @throws UncheckedIOException on a disk read error
     */
    public boolean matches(EventView event) {
        return isInName(event)
                || isInStreamId(event)
                || isInPayload(event)
                || isInMetadata(event)
                || (mayBeInId && isInId(event));
    }

    /** Returns true if the bytes of a file contain the text, as stored or with JSON escapes. */
    public boolean matchesFile(DeviceFile file) throws IOException {
        matcher.reset();
        return anyChunkOfFile(file, matcher::find)
                || (matcher.takeSawBackslash() && anyChunkOfFile(file, newDecoder()::find));
    }

    private boolean anyChunkOfFile(DeviceFile file, BiPredicate<byte[], Integer> find)
            throws IOException {
        for (long offset = 0, size = file.size(); offset < size; offset += CHUNK_BYTES) {
            if (find.test(chunk, file.read(ByteBuffer.wrap(chunk), offset))) {
                return true;
            }
        }
        return false;
    }

    private boolean isInName(EventView event) {
        if (event.isErased()) {
            byte[] former = event.storedName();
            if (matches(former, former.length)) {
                return true;
            }
        }
        event.copyName(chunk, 0);
        return matches(chunk, event.nameLengthBytes());
    }

    private boolean isInStreamId(EventView event) {
        event.copyStreamId(chunk, 0);
        return matches(chunk, event.streamIdLengthBytes());
    }

    private boolean isInPayload(EventView event) {
        int length = event.payloadLengthBytes();
        if (length > CHUNK_BYTES) {
            return isInLongData(event.keepPayload());
        }
        event.copyPayload(chunk, 0);
        return isInData(length);
    }

    private boolean isInMetadata(EventView event) {
        int length = event.metadataLengthBytes();
        if (length > CHUNK_BYTES) {
            return isInLongData(event.keepMetadata());
        }
        event.copyMetadata(chunk, 0);
        return isInData(length);
    }

    private boolean isInId(EventView event) {
        long high = event.eventIdMostSignificantBits();
        long low = event.eventIdLeastSignificantBits();
        for (int i = ID_LAYOUT.length() - 1; i >= 0; i--) {
            if (ID_LAYOUT.charAt(i) == '-') {
                chunk[i] = '-';
            } else {
                chunk[i] = (byte) HEX.toLowHexDigit((int) low);
                low = low >>> DIGIT_BITS | high << (Long.SIZE - DIGIT_BITS);
                high >>>= DIGIT_BITS;
            }
        }
        return matches(chunk, ID_LAYOUT.length());
    }

    private boolean matches(byte[] whole, int length) {
        matcher.reset();
        return matcher.find(whole, length);
    }

    private boolean isInData(int length) {
        return matches(chunk, length)
                || (matcher.takeSawBackslash() && newDecoder().find(chunk, length));
    }

    private JsonEscapeDecoder newDecoder() {
        matcher.reset();
        return new JsonEscapeDecoder(matcher);
    }

    private boolean anyChunk(StoredBytes bytes, BiPredicate<byte[], Integer> find)
            throws IOException {
        for (int offset = 0; offset < bytes.lengthBytes(); offset += CHUNK_BYTES) {
            int length = Math.min(CHUNK_BYTES, bytes.lengthBytes() - offset);
            bytes.copy(offset, ByteBuffer.wrap(chunk, 0, length));
            if (find.test(chunk, length)) {
                return true;
            }
        }
        return false;
    }

    private boolean isInLongData(StoredBytes bytes) {
        try (bytes) {
            matcher.reset();
            return anyChunk(bytes, matcher::find)
                    || (matcher.takeSawBackslash() && anyChunk(bytes, newDecoder()::find));
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
