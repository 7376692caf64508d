package io.sierra.server.connection;

import io.sierra.server.resp.RespVersion;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** State of a client's session. {@code CLIENT LIST} on other event loops reads it too. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class Session {
    private static final String RUST_LIBRARY = "redis-rs";

    /** {@link #queuedCommands} outside of a transaction. */
    public static final int NO_TRANSACTION = -1;

    private final DefaultProtocol defaultProtocol;
    private final long id;
    private final long startedAtNanos = System.nanoTime();
    private boolean negotiated;
    @Published private volatile RespVersion version;
    @Published private volatile String name = "";
    @Published private volatile String libraryName = "";
    @Published private volatile String libraryVersion = "";
    @Published private volatile @Nullable KnownCommand lastCommand;
    @Published private volatile long activeAtNanos = startedAtNanos;
    @Published private volatile int channels;
    @Published private volatile int patterns;
    @Published private volatile int queuedCommands = NO_TRANSACTION;

    Session(long id, DefaultProtocol defaultProtocol) {
        this.id = id;
        this.defaultProtocol = defaultProtocol;
        this.version = initialVersion();
    }

    /** Number of the connection; counts from 1, never used twice. */
    public long id() {
        return id;
    }

    public RespVersion version() {
        return version;
    }

    /** Sets the version that the client has named in HELLO. */
    public void negotiate(RespVersion wanted) {
        negotiated = true;
        version = wanted;
    }

    public String name() {
        return name;
    }

    public void name(String newName) {
        name = newName;
    }

    public String libraryName() {
        return libraryName;
    }

    /** Sets the library. SierraDB's Rust client sends no HELLO and needs maps all the same. */
    public void libraryName(String newName) {
        libraryName = newName;
        if (!negotiated
                && defaultProtocol == DefaultProtocol.AUTO
                && newName.equals(RUST_LIBRARY)) {
            version = RespVersion.RESP3;
        }
    }

    public String libraryVersion() {
        return libraryVersion;
    }

    public void libraryVersion(String newVersion) {
        libraryVersion = newVersion;
    }

    public String lastCommand() {
        KnownCommand last = lastCommand;
        return last == null ? "NULL" : last.name();
    }

    void onActive(long nowNanos) {
        activeAtNanos = nowNanos;
    }

    /** Time at which the client has last sent something, of {@link System#nanoTime}. */
    public long activeAtNanos() {
        return activeAtNanos;
    }

    public void onCommand(KnownCommand command) {
        lastCommand = command;
    }

    /** Sets how many channels and patterns the client listens to. */
    public void listensTo(int newChannels, int newPatterns) {
        channels = newChannels;
        patterns = newPatterns;
    }

    /** Whether the client has channels or patterns. */
    public boolean listens() {
        return channels + patterns > 0;
    }

    public int channels() {
        return channels;
    }

    public int patterns() {
        return patterns;
    }

    /** Sets how many commands wait for EXEC. */
    public void queues(int commands) {
        queuedCommands = commands;
    }

    public int queuedCommands() {
        return queuedCommands;
    }

    public long ageSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedAtNanos);
    }

    public long idleSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - activeAtNanos);
    }

    /** Resets the session, as RESET does. */
    public void reset() {
        name = "";
        negotiated = false;
        version = RespVersion.RESP2;
    }

    private RespVersion initialVersion() {
        return switch (defaultProtocol) {
            case AUTO, RESP2 -> RespVersion.RESP2;
            case RESP3 -> RespVersion.RESP3;
        };
    }
}
