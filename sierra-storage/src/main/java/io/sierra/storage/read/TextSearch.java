package io.sierra.storage.read;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;

/**
 * Looks for a text in what readers see of events: name, stream id, event id, payload and metadata,
 * each by itself and {@linkplain CaseFolding whatever its case}. Its memory does not grow with the
 * events. For one thread.
 */
public final class TextSearch {
    /** Bytes whose search takes about as long as the way to an event. */
    private static final int BYTES_PER_COST = 1 << 10;

    private static final int PIECE_BYTES = 4 << 10;
    private static final String ID_LAYOUT = "00000000-0000-0000-0000-000000000000";
    private static final HexFormat HEX = HexFormat.of();
    private static final int DIGIT_BITS = 4;

    private final TextMatcher matcher;
    private final boolean mayBeInId;
    private final byte[] piece = new byte[PIECE_BYTES];

    /** A search for a text that is not empty. */
    public TextSearch(String text) {
        matcher = new TextMatcher(text);
        mayBeInId = text.chars().allMatch(c -> c == '-' || HexFormat.isHexDigit(c));
    }

    /** For how many short events this one counts where a read may look at only so many. */
    public static int costOf(EventView event) {
        return 1 + (event.metadataLengthBytes() + event.payloadLengthBytes()) / BYTES_PER_COST;
    }

    /**
     * Whether an event has the text. An erased one has no payload and metadata, and two names.
     *
     * @throws UncheckedIOException if the disk cannot read it
     */
    public boolean isIn(EventView event) {
        return isInName(event)
                || isInStreamId(event)
                || isInPayload(event)
                || isInMetadata(event)
                || (mayBeInId && isInId(event));
    }

    private boolean isInName(EventView event) {
        if (event.isErased()) {
            byte[] former = event.storedName();
            if (isIn(former, former.length)) {
                return true;
            }
        }
        event.copyName(piece, 0);
        return isIn(piece, event.nameLengthBytes());
    }

    private boolean isInStreamId(EventView event) {
        event.copyStreamId(piece, 0);
        return isIn(piece, event.streamIdLengthBytes());
    }

    private boolean isInPayload(EventView event) {
        int length = event.payloadLengthBytes();
        if (length > PIECE_BYTES) {
            return isIn(event.keepPayload());
        }
        event.copyPayload(piece, 0);
        return isIn(piece, length);
    }

    private boolean isInMetadata(EventView event) {
        int length = event.metadataLengthBytes();
        if (length > PIECE_BYTES) {
            return isIn(event.keepMetadata());
        }
        event.copyMetadata(piece, 0);
        return isIn(piece, length);
    }

    private boolean isInId(EventView event) {
        long high = event.eventIdMostSignificantBits();
        long low = event.eventIdLeastSignificantBits();
        for (int i = ID_LAYOUT.length() - 1; i >= 0; i--) {
            if (ID_LAYOUT.charAt(i) == '-') {
                piece[i] = '-';
            } else {
                piece[i] = (byte) HEX.toLowHexDigit((int) low);
                low = low >>> DIGIT_BITS | high << (Long.SIZE - DIGIT_BITS);
                high >>>= DIGIT_BITS;
            }
        }
        return isIn(piece, ID_LAYOUT.length());
    }

    private boolean isIn(byte[] whole, int length) {
        matcher.reset();
        return matcher.find(whole, length);
    }

    private boolean isIn(StoredBytes bytes) {
        try (bytes) {
            matcher.reset();
            for (int offset = 0; offset < bytes.lengthBytes(); offset += PIECE_BYTES) {
                int length = Math.min(PIECE_BYTES, bytes.lengthBytes() - offset);
                bytes.copy(offset, ByteBuffer.wrap(piece, 0, length));
                if (matcher.find(piece, length)) {
                    return true;
                }
            }
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e.getMessage(), e);
        }
    }
}
