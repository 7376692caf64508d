package io.sierra.tools.format;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * The JDK's gzip decompressor, with a check that the file ends where its last member ends. Without
 * that check, a corrupt or truncated header of a later member looks like the end of the file.
 *
 * <p>The stream of Commons Compress has this check, but waits until the caller's buffer is full. It
 * would hold back the lines of a slow pipe, and lose those just before corruption.
 */
public final class StrictGzipInputStream extends GZIPInputStream {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int TRAILER_BYTES = 8;

    private final CountingInputStream source;

    /** The file offset after the last byte that was passed to the inflater. */
    private long inflaterEnd;

    private StrictGzipInputStream(CountingInputStream source) throws IOException {
        super(source, BUFFER_BYTES);
        this.source = source;
    }

    /** Reads the first header, and takes ownership of {@code in}. */
    public static InputStream open(InputStream in) throws IOException {
        try {
            return new StrictGzipInputStream(new CountingInputStream(in));
        } catch (EOFException e) {
            throw truncated(e);
        }
    }

    @Override
    protected void fill() throws IOException {
        super.fill();
        inflaterEnd = source.count();
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        try {
            int count = super.read(target, offset, length);
            if (count < 0) {
                requireEndOfFile();
            }
            return count;
        } catch (EOFException e) {
            throw truncated(e);
        } catch (ZipException e) {
            throw new IOException("the gzip data is corrupt: " + e.getMessage(), e);
        }
    }

    private void requireEndOfFile() throws IOException {
        long memberEnd = inflaterEnd - inf.getRemaining() + TRAILER_BYTES;
        if (source.count() > memberEnd || source.read() >= 0) {
            throw new IOException(
                    "expected a gzip member at offset %d of the file, but found other data"
                            .formatted(memberEnd));
        }
    }

    private static IOException truncated(EOFException cause) {
        return new IOException("the gzip data is truncated: unexpected end of file", cause);
    }
}
