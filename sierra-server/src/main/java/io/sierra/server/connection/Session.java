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
    @Published private volatile Greeting greeting;
    @Published private volatile Mode mode = new Mode(0, 0, NO_TRANSACTION);
    @Published private volatile @Nullable KnownCommand lastCommand;
    @Published private volatile long activeAtNanos = startedAtNanos;

    /** What the client has said of itself. */
    private record Greeting(
            RespVersion version, String name, String libraryName, String libraryVersion) {}

    /** What its earlier commands have left for the next ones. */
    private record Mode(int channels, int patterns, int queuedCommands) {}

    Session(long id, DefaultProtocol defaultProtocol) {
        this.id = id;
        this.defaultProtocol = defaultProtocol;
        this.greeting = new Greeting(initialVersion(), "", "", "");
    }

    /** Number of the connection; counts from 1, never used twice. */
    public long id() {
        return id;
    }

    public RespVersion version() {
        return greeting.version();
    }

    /** Sets the version that the client has named in HELLO. */
    public void negotiate(RespVersion wanted) {
        negotiated = true;
        greeting = new Greeting(wanted, name(), libraryName(), libraryVersion());
    }

    public String name() {
        return greeting.name();
    }

    public void name(String newName) {
        greeting = new Greeting(version(), newName, libraryName(), libraryVersion());
    }

    public String libraryName() {
        return greeting.libraryName();
    }

    /** Sets the library. SierraDB's Rust client sends no HELLO and needs maps all the same. */
    public void libraryName(String newName) {
        boolean needsMaps =
                !negotiated
                        && defaultProtocol == DefaultProtocol.AUTO
                        && newName.equals(RUST_LIBRARY);
        RespVersion version = needsMaps ? RespVersion.RESP3 : version();
        greeting = new Greeting(version, name(), newName, libraryVersion());
    }

    public String libraryVersion() {
        return greeting.libraryVersion();
    }

    public void libraryVersion(String newVersion) {
        greeting = new Greeting(version(), name(), libraryName(), newVersion);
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
        mode = new Mode(newChannels, newPatterns, queuedCommands());
    }

    /** Whether the client has channels or patterns. */
    public boolean listens() {
        Mode now = mode;
        return now.channels() + now.patterns() > 0;
    }

    public int channels() {
        return mode.channels();
    }

    public int patterns() {
        return mode.patterns();
    }

    /** Sets how many commands wait for EXEC. */
    public void queues(int commands) {
        mode = new Mode(channels(), patterns(), commands);
    }

    public int queuedCommands() {
        return mode.queuedCommands();
    }

    public long ageSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - startedAtNanos);
    }

    public long idleSeconds() {
        return TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - activeAtNanos);
    }

    /** Resets the session, as RESET does. */
    public void reset() {
        negotiated = false;
        greeting = new Greeting(RespVersion.RESP2, "", libraryName(), libraryVersion());
    }

    private RespVersion initialVersion() {
        return switch (defaultProtocol) {
            case AUTO, RESP2 -> RespVersion.RESP2;
            case RESP3 -> RespVersion.RESP3;
        };
    }
}
