package io.sierra.server.admin;

import java.security.SecureRandom;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Holds the keys with which the web console's browser tabs encrypt their saved login, so that the
 * login survives a page reload.
 *
 * <p>Browsers write session storage to disk and restore it with a closed tab, so the console stores
 * only ciphertext there. The key exists only here, while the tab's connection is open and for
 * {@link #GRACE} afterward. A key grants no access by itself. Thread-safe.
 */
final class ConsoleLoginKeyStore {
    static final String PATH = "/console/key";

    /** Request header with the tab's id. Browsers do not let other sites send it. */
    static final String HEADER = "Sierra-Tab";

    /** How long a key outlives its connection, so that the tab has time to reload. */
    static final Duration GRACE = Duration.ofSeconds(30);

    /** Limits memory use, because a key is created before the login. */
    static final int MAX_KEYS = 1000;

    /** The key is a one-time pad, so its size also limits the length of the saved login. */
    private static final int KEY_BYTES = 1024;

    private static final Pattern ID = Pattern.compile("[0-9a-f]{32}");

    private final SecureRandom random = new SecureRandom();
    private final Map<String, Entry> entries = new ConcurrentHashMap<>();
    private final LongSupplier nanoClock;

    private static final class Entry {
        final byte[] key;

        /** When the connection closed; null while it is open. */
        final @Nullable Long closedNanos;

        Entry(byte[] key, @Nullable Long closedNanos) {
            this.key = key;
            this.closedNanos = closedNanos;
        }
    }

    ConsoleLoginKeyStore(LongSupplier nanoClock) {
        this.nanoClock = nanoClock;
    }

    /**
     * Creates the key of a new connection, which must call {@link #release} when it closes.
     *
     * @return false if the id is malformed or in use, or if there are too many keys
     */
    boolean create(String id) {
        removeExpired();
        if (!ID.matcher(id).matches() || entries.size() >= MAX_KEYS) {
            return false;
        }
        byte[] key = new byte[KEY_BYTES];
        random.nextBytes(key);
        return entries.putIfAbsent(id, new Entry(key, /* closedNanos= */ null)) == null;
    }

    void release(String id) {
        entries.computeIfPresent(id, (_, entry) -> new Entry(entry.key, nanoClock.getAsLong()));
    }

    /** Returns the key of a tab, or null if the key is unknown or has expired. */
    byte @Nullable [] find(String id) {
        removeExpired();
        Entry entry = entries.get(id);
        return entry == null ? null : entry.key.clone();
    }

    private void removeExpired() {
        long now = nanoClock.getAsLong();
        entries.values()
                .removeIf(entry ->
                        entry.closedNanos != null && now - entry.closedNanos >= GRACE.toNanos());
    }
}
