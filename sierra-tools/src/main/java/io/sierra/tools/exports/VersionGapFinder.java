package io.sierra.tools.exports;

import io.sierra.tools.imports.TempFile;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the gaps in the versions of streams with bounded memory. The versions of the streams that
 * exceed the bound go to a temporary file, which {@link #finish} checks in further passes.
 */
final class VersionGapFinder implements AutoCloseable {
    private static final long ABSENT = -1;
    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    private final long maxStreams;
    private final Listener listener;

    /** By stream hash, the last version. A stream stays for a whole pass, or is deferred whole. */
    private final Long2LongHashMap versions = new Long2LongHashMap(ABSENT);

    private @Nullable DeferredVersions deferred;

    /** Receives each gap with the version that precedes it. */
    interface Listener {
        void onGap(byte[] streamId, byte[] partitionKey, long version) throws IOException;
    }

    VersionGapFinder(long maxStreams, Listener listener) {
        this.maxStreams = maxStreams;
        this.listener = listener;
    }

    /** Takes the versions of each stream in ascending order. */
    void add(byte[] streamId, byte[] partitionKey, long version) throws IOException {
        long hash = hash(hash(FNV_OFFSET, streamId), partitionKey);
        if (versions.size() >= maxStreams && !versions.containsKey(hash)) {
            if (deferred == null) {
                deferred = new DeferredVersions();
            }
            deferred.add(streamId, partitionKey, version);
            return;
        }
        long previous = versions.put(hash, version);
        if (previous != ABSENT && version > previous + 1) {
            listener.onGap(streamId, partitionKey, previous);
        }
    }

    /** Reports the gaps of the deferred streams. Call after the last version. */
    void finish() throws IOException {
        while (deferred != null) {
            try (DeferredVersions pass = deferred) {
                deferred = null;
                versions.clear();
                pass.replayTo(this);
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (deferred != null) {
            deferred.close();
        }
    }

    /** Continues an FNV-1a hash, which is much cheaper than {@code StreamRef.hash}. */
    private static long hash(long start, byte[] bytes) {
        long hash = start;
        for (byte next : bytes) {
            hash = (hash ^ next) * FNV_PRIME;
        }
        return hash;
    }

    /** The input of the next pass. */
    private static final class DeferredVersions implements AutoCloseable {
        private final TempFile file;
        private final DataOutputStream out;
        private long count;

        DeferredVersions() throws IOException {
            try {
                file = new TempFile();
            } catch (IOException e) {
                throw failure(e);
            }
            out = new DataOutputStream(new BufferedOutputStream(file.output()));
        }

        void add(byte[] streamId, byte[] partitionKey, long version) throws IOException {
            try {
                out.writeShort(streamId.length);
                out.write(streamId);
                out.writeShort(partitionKey.length);
                out.write(partitionKey);
                out.writeLong(version);
            } catch (IOException e) {
                throw failure(e);
            }
            count++;
        }

        void replayTo(VersionGapFinder finder) throws IOException {
            try {
                out.flush();
            } catch (IOException e) {
                throw failure(e);
            }
            DataInputStream in = new DataInputStream(new BufferedInputStream(file.input()));
            for (long i = 0; i < count; i++) {
                byte[] streamId = in.readNBytes(in.readUnsignedShort());
                byte[] partitionKey = in.readNBytes(in.readUnsignedShort());
                finder.add(streamId, partitionKey, in.readLong());
            }
        }

        private static IOException failure(IOException cause) {
            return new IOException(
                    "cannot write a temporary file in %s (%s); choose another directory with SIERRA_JAVA_OPTS=-Djava.io.tmpdir=DIR"
                            .formatted(System.getProperty("java.io.tmpdir"), cause.getMessage()),
                    cause);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
