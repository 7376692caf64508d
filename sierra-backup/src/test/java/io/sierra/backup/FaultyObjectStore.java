package io.sierra.backup;

import io.sierra.backup.targets.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;

/** A bucket in memory with injectable faults. */
public final class FaultyObjectStore implements ObjectStore {
    public final NavigableMap<String, byte[]> contents = new TreeMap<>();
    private final Map<String, Instant> modified = new HashMap<>();
    private final InstantSource clock;

    /** Sees each request, such as "read KEY", and "wrote KEY" before the reply to a write. */
    public interface Interceptor {
        void intercept(String request) throws IOException;
    }

    public Interceptor interceptor = _ -> {};
    boolean overwrites;
    long writes;

    /** The highest offset that reads have requested, by key. */
    public final Map<String, Long> readEnds = new HashMap<>();

    public FaultyObjectStore(InstantSource clock) {
        this.clock = clock;
    }

    @Override
    public String describe(String key) {
        return "bucket/" + key;
    }

    @Override
    public boolean create(String key, byte[] bytes) throws IOException {
        return write(key, bytes, overwrites);
    }

    @Override
    public void put(String key, Path file) throws IOException {
        write(key, Files.readAllBytes(file), /* replaces= */ true);
    }

    private boolean write(String key, byte[] bytes, boolean replaces) throws IOException {
        interceptor.intercept("write " + key);
        synchronized (this) {
            if (!replaces && contents.containsKey(key)) {
                return false;
            }
            contents.put(key, bytes);
            modified.put(key, clock.instant());
            writes++;
        }
        interceptor.intercept("wrote " + key);
        return true;
    }

    @Override
    public synchronized byte[] read(String key, long offset, int maxLength) throws IOException {
        interceptor.intercept("read " + key);
        byte[] bytes = contents.get(key);
        if (bytes == null) {
            throw new NoSuchFileException(key);
        }
        readEnds.merge(key, offset + maxLength, Math::max);
        return Arrays.copyOfRange(
                bytes, (int) offset, (int) Math.min(bytes.length, offset + maxLength));
    }

    @Override
    public synchronized Optional<Entry> stat(String key) throws IOException {
        interceptor.intercept("stat " + key);
        return Optional.of(key).filter(contents::containsKey).map(this::entryOf);
    }

    private Entry entryOf(String key) {
        return new Entry(
                key,
                Objects.requireNonNull(contents.get(key)).length,
                Objects.requireNonNull(modified.get(key)));
    }

    @Override
    public synchronized List<Entry> list(String folder, String afterKey, int limit)
            throws IOException {
        interceptor.intercept("list " + folder);
        return keys(folder).stream()
                .filter(key -> key.compareTo(afterKey) > 0)
                .limit(limit)
                .map(this::entryOf)
                .toList();
    }

    public synchronized List<String> keys(String prefix) {
        return contents.keySet().stream().filter(key -> key.startsWith(prefix)).toList();
    }

    @Override
    public synchronized void delete(String key) throws IOException {
        interceptor.intercept("delete " + key);
        contents.remove(key);
    }

    @Override
    public void close() {}
}
