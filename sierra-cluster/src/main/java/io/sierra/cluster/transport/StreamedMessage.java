package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.StoredBytes;
import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A large message that is never encoded as a whole. The transport copies it, one fragment at a
 * time, from where its parts already are, such as a segment or a client's request. For one thread
 * at a time.
 */
public final class StreamedMessage implements AutoCloseable {
    /** A longer message is streamed, and is received outside the heap. */
    public static final int THRESHOLD_BYTES = EncodedEntry.LARGE_BYTES;

    private final int lengthBytes;
    private IntFunction<@Nullable StoredBytes> parts;
    private Runnable onClose;
    private int partIndex;
    private int offsetInPart;
    @Published private volatile boolean isClosed;

    private StreamedMessage(
            int lengthBytes, IntFunction<@Nullable StoredBytes> parts, Runnable onClose) {
        this.lengthBytes = lengthBytes;
        this.parts = parts;
        this.onClose = onClose;
    }

    /** Returns a message that owns its parts. */
    public static StreamedMessage of(List<StoredBytes> parts) {
        return new StreamedMessage(
                lengthOf(parts), parts::get, () -> parts.forEach(StoredBytes::close));
    }

    /**
     * Returns a message that retains no part between two fragments.
     *
     * @param parts returns the part with an index, or null to withdraw the message
     */
    public static StreamedMessage lazy(int lengthBytes, IntFunction<@Nullable StoredBytes> parts) {
        return new StreamedMessage(lengthBytes, parts, () -> {});
    }

    public static int lengthOf(List<StoredBytes> parts) {
        return Math.toIntExact(parts.stream().mapToLong(StoredBytes::lengthBytes).sum());
    }

    public int lengthBytes() {
        return lengthBytes;
    }

    /** Fills a buffer with the next bytes. Throws if the message is withdrawn or unreadable. */
    void read(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            StoredBytes part = parts.apply(partIndex);
            if (part == null) {
                throw new IOException("the message has been withdrawn");
            }
            int length = Math.min(target.remaining(), part.lengthBytes() - offsetInPart);
            part.copy(offsetInPart, target.slice(target.position(), length));
            target.position(target.position() + length);
            offsetInPart += length;
            if (offsetInPart == part.lengthBytes()) {
                partIndex++;
                offsetInPart = 0;
            }
        }
    }

    /** Copies and closes the message, for a network in memory. Returns null if that fails. */
    public byte @Nullable [] drain() {
        try {
            ByteBuffer whole = ByteBuffer.allocate(lengthBytes);
            read(whole);
            return whole.array();
        } catch (IOException _) {
            return null;
        } finally {
            close();
        }
    }

    /** Returns true once the message has been sent or dropped. Thread-safe. */
    public boolean isClosed() {
        return isClosed;
    }

    /** Releases the parts, even if the sender keeps this object. */
    @Override
    public void close() {
        isClosed = true;
        onClose.run();
        parts = _ -> null;
        onClose = () -> {};
    }
}
