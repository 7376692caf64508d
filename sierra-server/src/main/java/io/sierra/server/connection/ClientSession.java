package io.sierra.server.connection;

import io.sierra.server.config.DefaultRespVersion;
import io.sierra.server.resp.RespVersion;
import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The attributes of a client connection: its id, protocol version, client name and last activity.
 * {@code CLIENT LIST} also reads them from other event loops.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ClientSession {
    private static final String RUST_LIBRARY = "redis-rs";

    /** The value of {@link #queuedCommands} outside a transaction. */
    public static final int NO_TRANSACTION = -1;

    private final DefaultRespVersion defaultProtocol;
    private final boolean readsLocallyByDefault;
    private final long id;
    private final long startedAtNanos = System.nanoTime();
    private boolean negotiated;
    private boolean hasSentHello;
    private boolean hasRequestedDocs;
    private boolean readsLocally;
    @Published private volatile ClientIdentity identity;
    @Published private volatile SessionMode mode = new SessionMode(0, 0, NO_TRANSACTION);
    @Published private volatile @Nullable CommandDescriptor lastCommand;
    @Published private volatile long activeAtNanos = startedAtNanos;

    /** The values that the client set with HELLO and CLIENT. */
    private record ClientIdentity(
            RespVersion version, String name, String libraryName, String libraryVersion) {}

    private record SessionMode(int channels, int patterns, int queuedCommands) {}

    ClientSession(long id, FrontEndOptions.RequestRules rules) {
        this.id = id;
        this.defaultProtocol = rules.defaultProtocol();
        this.readsLocallyByDefault = rules.readsLocally();
        this.readsLocally = readsLocallyByDefault;
        this.identity = new ClientIdentity(initialVersion(), "", "", "");
    }

    /** Returns the connection id. Ids start at 1 and are never reused. */
    public long id() {
        return id;
    }

    public RespVersion version() {
        return identity.version();
    }

    public void setProtocolVersion(RespVersion wanted) {
        negotiated = true;
        identity = new ClientIdentity(wanted, name(), libraryName(), libraryVersion());
    }

    /** Returns true if reads skip the read barrier, and so may be stale. */
    public boolean readsLocally() {
        return readsLocally;
    }

    public void setReadsLocally(boolean isLocal) {
        readsLocally = isLocal;
    }

    /** Records a HELLO, with or without a version. */
    public void onHello() {
        hasSentHello = true;
    }

    /** Records the {@code COMMAND DOCS} with which an interactive redis-cli starts. */
    public void onDocsRequested() {
        hasRequestedDocs = true;
    }

    /** Switches an interactive redis-cli to RESP3, whose pushes it prints even without HELLO. */
    public void enablePushesIfInteractive() {
        if (hasRequestedDocs
                && !hasSentHello
                && libraryName().isEmpty()
                && defaultProtocol == DefaultRespVersion.AUTO) {
            identity =
                    new ClientIdentity(RespVersion.RESP3, name(), libraryName(), libraryVersion());
        }
    }

    public String name() {
        return identity.name();
    }

    public void setName(String newName) {
        identity = new ClientIdentity(version(), newName, libraryName(), libraryVersion());
    }

    public String libraryName() {
        return identity.libraryName();
    }

    /** Sets the library name. SierraDB's Rust client needs RESP3 maps but sends no HELLO. */
    public void setLibraryName(String newName) {
        boolean needsMaps =
                !negotiated
                        && defaultProtocol == DefaultRespVersion.AUTO
                        && newName.equals(RUST_LIBRARY);
        RespVersion version = needsMaps ? RespVersion.RESP3 : version();
        identity = new ClientIdentity(version, name(), newName, libraryVersion());
    }

    public String libraryVersion() {
        return identity.libraryVersion();
    }

    public void setLibraryVersion(String newVersion) {
        identity = new ClientIdentity(version(), name(), libraryName(), newVersion);
    }

    public String lastCommand() {
        CommandDescriptor last = lastCommand;
        return last == null ? "NULL" : last.name();
    }

    void onActive(long nowNanos) {
        activeAtNanos = nowNanos;
    }

    /** Returns the {@link System#nanoTime} of the client's last input. */
    public long lastActivityNanos() {
        return activeAtNanos;
    }

    public void onCommand(CommandDescriptor command) {
        lastCommand = command;
    }

    public void setSubscriptionCounts(int newChannels, int newPatterns) {
        mode = new SessionMode(newChannels, newPatterns, queuedCommands());
    }

    public boolean isSubscribed() {
        SessionMode now = mode;
        return now.channels() + now.patterns() > 0;
    }

    public int channelCount() {
        return mode.channels();
    }

    public int patternCount() {
        return mode.patterns();
    }

    public void setQueuedCommandCount(int commands) {
        mode = new SessionMode(channelCount(), patternCount(), commands);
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

    public void reset() {
        negotiated = false;
        hasSentHello = false;
        readsLocally = readsLocallyByDefault;
        identity = new ClientIdentity(RespVersion.RESP2, "", libraryName(), libraryVersion());
    }

    private RespVersion initialVersion() {
        return switch (defaultProtocol) {
            case AUTO, RESP2 -> RespVersion.RESP2;
            case RESP3 -> RespVersion.RESP3;
        };
    }
}
