package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** An encoded command with its reply future and the state of its retries. */
public final class RemoteCall<T> {
    /** Value of {@link #keyHash} for a call that changes nothing. */
    public static final int READ = -1;

    /** Value of {@link #keyHash} for a call that may not be idempotent. */
    public static final int UNKNOWN = -2;

    /** Value of {@link #keyHash} for an idempotent call that is not an append. */
    public static final int IDEMPOTENT = -3;

    /** Value of {@link #scope} for a call that may concern any partition. */
    public static final int ANY_PARTITION = -1;

    private static final int NO_PARTITION = -2;

    /** The reads that a node answers without asking the leader. */
    private static final Pattern READS =
            Pattern.compile(
                    "E(GET|P?SCAN|STREAMS|COUNT|FEED|LATERS)|X(LEN|READ|(REV)?RANGE|INFO)|DBSIZE|EXISTS|GET|TYPE|TTL|SCAN|KEYS");

    /** Decodes a successful reply. */
    @FunctionalInterface
    public interface Decoder<T> {
        T read(RespReader in) throws IOException;
    }

    final byte[] command;

    /** The hash of an append's partition key, or one of the negative constants. */
    final int keyHash;

    /** The key hash or id of the partition that the call concerns. Set before the call starts. */
    int scope;

    /** True if the call must see everything that earlier replies have shown. */
    boolean needsBarriers;

    final long startedNanos = System.nanoTime();
    final CompletableFuture<T> result = new CompletableFuture<>();
    private final int repliesBefore;
    private final Decoder<T> decoder;

    /** True once any attempt may have taken effect. Any thread may set it; it is never cleared. */
    @Published volatile boolean mayHaveExecuted;

    /** When the current session first rejected this call. Timer thread only. */
    long firstRejectedNanos;

    /** True once a copy was sent to bypass a blocked connection. Timer thread only. */
    boolean hasBypassed;

    /** True once the call was resent because its connection was silent. Timer thread only. */
    boolean wasResent;

    /**
     * The partition leader's node index, if the reply names it. Used by the thread that read the
     * reply. If two copies of the call get replies, either index will do.
     */
    public int leader = -1;

    /** The partition sequence of an append's last event, or -1. Used like {@link #leader}. */
    public long sequence = -1;

    /** The number of attempts so far. Accessed by one thread at a time. */
    int attempts;

    public RemoteCall(byte[] command, int keyHash, Decoder<T> decoder) {
        this(command, keyHash, /* repliesBefore= */ 0, decoder);
    }

    /**
     * Creates a call of several commands, such as a transaction.
     *
     * @param repliesBefore the number of replies that precede the final reply
     */
    public RemoteCall(byte[] command, int keyHash, int repliesBefore, Decoder<T> decoder) {
        this.command = command;
        this.keyHash = keyHash;
        this.repliesBefore = repliesBefore;
        this.scope = keyHash >= 0 ? keyHash : NO_PARTITION;
        this.decoder = decoder;
    }

    /** Returns a read of the partition with this key hash or id, or of {@link #ANY_PARTITION}. */
    public static <T> RemoteCall<T> read(List<Object> words, int scope, Decoder<T> decoder) {
        RemoteCall<T> call = new RemoteCall<>(RespConnection.encode(words), READ, decoder);
        call.scope = scope;
        call.needsBarriers = READS.matcher(words.get(0).toString()).matches();
        return call;
    }

    /** Returns the call for a command of the application. */
    public static RemoteCall<RespValue> raw(List<Object> words, int keyHash) {
        RemoteCall<RespValue> call =
                new RemoteCall<>(RespConnection.encode(words), keyHash, RespReader::read);
        String name = words.get(0).toString().toUpperCase(Locale.ROOT);
        call.scope = name.equals("PING") || name.equals("INFO") ? NO_PARTITION : ANY_PARTITION;
        call.needsBarriers = READS.matcher(name).matches();
        return call;
    }

    boolean isAppend() {
        return keyHash >= 0;
    }

    /** Returns true if events may have been stored although the call failed. */
    boolean mayHaveStored() {
        return mayHaveExecuted && keyHash != READ;
    }

    /**
     * Consumes the replies before the final reply. Returns the first error among them, which is
     * more specific than the final {@code EXECABORT}, or null.
     */
    @Nullable String readLeadingReplies(RespReader in) throws IOException {
        String rejection = null;
        for (int i = 0; i < repliesBefore; i++) {
            if (in.peek() != '-') {
                in.skip();
            } else if (rejection == null) {
                rejection = in.error();
            } else {
                in.skip();
            }
        }
        return rejection;
    }

    /** Reads the final reply and completes the call. */
    void read(RespReader in) throws IOException {
        result.complete(decoder.read(in));
    }
}
