package io.sierra.storage.io;

import io.sierra.storage.concurrent.Published;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A {@link DeviceFile} backed by a {@link FileChannel}. Adds the file name and offset to errors.
 *
 * <p>Interrupting one thread closes the channel for all threads. Applications may interrupt their
 * reading threads, so a read reopens the file and retries. Writers must never be interrupted.
 */
final class ChannelFile implements DeviceFile {
    private static final long TRANSIENT_ERROR_WAIT_MILLIS = 2_000;
    private static final int O_WRONLY = 1;

    private final Path path;
    private final String name;
    private final Set<OpenOption> options;
    @Published private volatile FileChannel channel;
    private boolean closed;
    private final int blockBytes;

    /** Device and inode number, which identify the file while it is open; null if unknown. */
    private final @Nullable Object inodeKey;

    ChannelFile(Path path, int blockBytes, OpenOption... options) throws IOException {
        this.path = path;
        this.name = path.toString();
        this.channel = FileAccess.open(path, options);
        this.options = new HashSet<>(List.of(options));
        this.options.remove(StandardOpenOption.CREATE_NEW);
        this.blockBytes = blockBytes;
        this.inodeKey = keyOf(path);
    }

    private static @Nullable Object keyOf(Path path) {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class).fileKey();
        } catch (IOException _) {
            return null; // the file may have just been deleted
        }
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public int alignmentBytes() {
        return blockBytes;
    }

    private interface ChannelRead<T> {
        T read(FileChannel open) throws IOException;
    }

    private <T> T read(ChannelRead<T> read) throws IOException {
        boolean isInterrupted = Thread.interrupted();
        try {
            while (true) {
                FileChannel open = channel;
                try {
                    return read.read(open);
                } catch (ClosedChannelException e) {
                    isInterrupted |= Thread.interrupted();
                    reopen(open, e);
                }
            }
        } finally {
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Reopens a closed channel, unless the file was closed on purpose or has been replaced. */
    private synchronized void reopen(FileChannel old, ClosedChannelException cause)
            throws IOException {
        if (!channel.equals(old)) {
            return;
        }
        if (closed || !isStillAtPath()) {
            throw cause;
        }
        channel = FileChannel.open(path, options);
    }

    @Override
    public long size() throws IOException {
        return read(FileChannel::size);
    }

    @Override
    public void setSize(long sizeBytes) throws IOException {
        try {
            channel.truncate(sizeBytes);
            if (channel.size() < sizeBytes) {
                channel.write(ByteBuffer.allocate(1), sizeBytes - 1);
            }
        } catch (IOException e) {
            throw failed("set size to", sizeBytes, e);
        }
    }

    @Override
    public boolean reserve(long fileOffset, long lengthBytes) throws IOException {
        try (Arena arena = Arena.ofConfined()) {
            // The channel does not expose its descriptor.
            int descriptor =
                    SystemCall.OPEN.call(arena.allocateFrom(name).address(), O_WRONLY, 0, 0);
            if (descriptor < 0) {
                return false;
            }
            int result = SystemCall.FALLOCATE.call(descriptor, 0, fileOffset, lengthBytes);
            SystemCall.CLOSE.call(descriptor, 0, 0, 0);
            return result == 0 && size() >= fileOffset + lengthBytes;
        }
    }

    @Override
    public void write(ByteBuffer source, long fileOffset) throws IOException {
        long offset = fileOffset;
        try {
            while (source.hasRemaining()) {
                offset += channel.write(source, offset);
            }
        } catch (IOException e) {
            throw failed("write at", offset, e);
        }
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        int start = target.position();
        try {
            return read(open -> {
                while (target.hasRemaining()) {
                    long offset = fileOffset + target.position() - start;
                    if (open.read(target, offset) < 0) break;
                    // Direct I/O rejects the unaligned read that would follow the last block.
                    long end = fileOffset + target.position() - start;
                    if (target.hasRemaining() && end >= open.size()) break;
                }
                return target.position() - start;
            });
        } catch (IOException e) {
            SymlinkChecker.requireTarget(path);
            throw failed("read at", fileOffset + target.position() - start, e);
        }
    }

    @Override
    public void backOffBeforeRetry() {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TRANSIENT_ERROR_WAIT_MILLIS));
    }

    @Override
    public void sync() throws IOException {
        try {
            channel.force(false);
        } catch (IOException e) {
            throw new IOException(name + ": cannot sync: " + e.getMessage(), e);
        }
    }

    @Override
    public boolean isStillAtPath() {
        try {
            Object found = Files.readAttributes(path, BasicFileAttributes.class).fileKey();
            return inodeKey == null || inodeKey.equals(found);
        } catch (NoSuchFileException _) {
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    @Override
    public MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException {
        long size = size();
        // FileChannel.map would extend a writable file instead of failing.
        if (lengthBytes > size - fileOffset) {
            throw new IOException(
                    name
                            + ": cannot map "
                            + lengthBytes
                            + " bytes at "
                            + fileOffset
                            + " of "
                            + size);
        }
        return read(open -> open.map(MapMode.READ_ONLY, fileOffset, lengthBytes, arena));
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        channel.close();
    }

    private IOException failed(String action, long offset, IOException cause) {
        return new IOException(
                name + ": cannot " + action + " " + offset + ": " + cause.getMessage(), cause);
    }
}
