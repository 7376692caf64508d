package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespReader;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An encoded command with its reply future and the state of its retries. */
public final class RemoteCall<T> {
    /** Value of {@link #keyHash} for a call that changes nothing. */
    public static final int READ = -1;

    /** Value of {@link #keyHash} for a call that may not be idempotent. */
    public static final int UNKNOWN = -2;

    /** Value of {@link #keyHash} for an idempotent call that is not an append. */
    public static final int IDEMPOTENT = -3;

    /** Decodes a successful reply. */
    @FunctionalInterface
    public interface Decoder<T> {
        T read(RespReader in) throws IOException;
    }

    final byte[] command;

    /** The hash of an append's partition key, or one of the negative constants. */
    final int keyHash;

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
        this.decoder = decoder;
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
