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

/**
 * A request from the client to the server: the encoded command, the future for its reply, and the
 * state of its retries.
 */
public final class RemoteCall<T> {
    /** Value of {@link #keyHash} for a call that changes nothing. */
    public static final int READ = -1;

    /** Value of {@link #keyHash} for a call that may not be idempotent. */
    public static final int UNKNOWN = -2;

    /** Value of {@link #keyHash} for an idempotent call that is not an append. */
    public static final int IDEMPOTENT = -3;

    /** Value of {@link #scope} for a call that may concern any partition. */
    public static final int ANY_PARTITION = -1;

    /** The reads that are local in some modes. Polls are not among them: they may always lag. */
    private static final Pattern PLAIN_READS =
            Pattern.compile(
                    "E(GET|P?SCAN|STREAMS|COUNT|LATERS)|X(LEN|(REV)?RANGE|INFO)|DBSIZE|EXISTS|GET|TYPE|TTL|SCAN|KEYS");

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

    /** True for one of the {@link #PLAIN_READS}. Set before the call starts. */
    boolean isPlainRead;

    /** True if the result goes to the application, so that {@link ReadMode} lets it be local. */
    boolean isQuery;

    /** Replaces the command on a connection that reads locally. Set before the call starts. */
    private byte @Nullable [] localCommand;

    /** True if the server may hold the call for several seconds. Set before the call starts. */
    boolean mayWait;

    final long startedNanos = System.nanoTime();
    final CompletableFuture<T> result = new CompletableFuture<>();
    private final int repliesBefore;
    private final Decoder<T> decoder;

    /** True once any attempt may have taken effect. Any thread may set it; it is never cleared. */
    @Published volatile boolean mayHaveExecuted;

    /**
     * When the current session first rejected this call, or 0. A read counts from its start,
     * because a node that is cut off may take most of the timeout to reject it. Timer thread only.
     */
    long unservedSinceNanos;

    /** The last temporary error of any attempt, or null. Any thread may set it. */
    @Published volatile @Nullable String lastRejection;

    /** True once a copy was sent to bypass a blocked connection. Timer thread only. */
    boolean hasBypassed;

    /** The connection that has last got this read of one partition. Any thread may set it. */
    @Published volatile @Nullable PipelinedConnection readConnection;

    /** True once the call was resent because its connection was silent. Timer thread only. */
    boolean wasResent;

    /**
     * The partition leader's node index, if the reply names it. Used by the thread that read the
     * reply. If two copies of the call get replies, either index will do.
     */
    public int leader = -1;

    /** The partition of an append; {@link #ANY_PARTITION} if it started before any connection. */
    int partition = ANY_PARTITION;

    /** The place of an append in its {@link AppendQueue}. Set once, under the queue's lock. */
    long sequence;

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
        this.scope = keyHash >= 0 ? keyHash : ANY_PARTITION;
        this.decoder = decoder;
        this.unservedSinceNanos = keyHash == READ ? startedNanos : 0;
    }

    /** Returns the call for one command. */
    public static <T> RemoteCall<T> of(List<Object> words, int keyHash, Decoder<T> decoder) {
        return new RemoteCall<>(RespConnection.encode(words), keyHash, decoder);
    }

    /**
     * Like {@link #of}, for a command that the server may hold for several seconds. Later appends
     * can overtake the command, so the caller must wait for its result.
     */
    public static <T> RemoteCall<T> waiting(List<Object> words, int keyHash, Decoder<T> decoder) {
        RemoteCall<T> call = of(words, keyHash, decoder);
        call.mayWait = true;
        return call;
    }

    /** Returns a read of the partition with this key hash or id, or of {@link #ANY_PARTITION}. */
    public static <T> RemoteCall<T> read(List<Object> words, int scope, Decoder<T> decoder) {
        RemoteCall<T> call = of(words, READ, decoder);
        call.scope = scope;
        call.isPlainRead = PLAIN_READS.matcher(words.get(0).toString()).matches();
        return call;
    }

    /** Like {@link #read}, but local if the connection reads locally. */
    public static <T> RemoteCall<T> query(List<Object> words, int scope, Decoder<T> decoder) {
        RemoteCall<T> call = read(words, scope, decoder);
        call.isQuery = true;
        return call;
    }

    /** Like {@link #query}, but sends {@code localWords} if the connection reads locally. */
    public static <T> RemoteCall<T> query(
            List<Object> words, List<Object> localWords, int scope, Decoder<T> decoder) {
        RemoteCall<T> call = query(words, scope, decoder);
        call.localCommand = RespConnection.encode(localWords);
        return call;
    }

    /** Returns the call for a command of the application. */
    public static RemoteCall<RespValue> raw(List<Object> words, int keyHash) {
        RemoteCall<RespValue> call = of(words, keyHash, RespReader::read);
        String name = words.get(0).toString().toUpperCase(Locale.ROOT);
        call.isPlainRead =
                PLAIN_READS.matcher(name).matches()
                        && !"CONSISTENT".equals(words.get(words.size() - 1));
        call.isQuery = true;
        return call;
    }

    byte[] commandIn(ReadMode mode) {
        return mode == ReadMode.LOCAL && localCommand != null ? localCommand : command;
    }

    boolean isAppend() {
        return keyHash >= 0;
    }

    boolean isRead() {
        return keyHash == READ || isPlainRead;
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
            if (in.peek() == '-' && rejection == null) {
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
