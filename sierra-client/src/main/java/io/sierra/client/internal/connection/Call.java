package io.sierra.client.internal.connection;

import io.sierra.client.internal.Published;
import io.sierra.client.resp.RespReader;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A command with all of its attempts. */
public final class Call<T> {
    /** Key hash of a call that changes nothing. */
    public static final int READ = -1;

    /** Key hash of a call whose effect is not known. */
    public static final int UNKNOWN = -2;

    /** Key hash of a call whose effect is the same if it is made twice. */
    public static final int REPEATABLE = -3;

    /** Converts the server's reply, which is never an error. */
    @FunctionalInterface
    public interface Decoder<T> {
        T read(RespReader in) throws IOException;
    }

    public final byte[] command;

    /** Hash of the partition key that is appended to, or one of the constants above. */
    final int keyHash;

    final long startedNanos = System.nanoTime();
    final CompletableFuture<T> answer = new CompletableFuture<>();
    private final int repliesBefore;
    private final Decoder<T> decoder;

    /**
     * Whether an attempt has ended without telling whether it had an effect. Any thread may set it,
     * and none clears it.
     */
    @Published volatile boolean mayBeDone;

    /** Time of the session's first refusal; for the timer's thread. */
    long refusedNanos;

    /** Whether a second connection has carried it, too; for the timer's thread. */
    boolean hasOvertaken;

    /** Whether it was sent again because its connection was silent; for the timer's thread. */
    boolean isSentAgain;

    /**
     * Index of the node that leads the partition, if the answer names one; for the thread that has
     * read the answer. If two copies are answered, either index will do.
     */
    public int leader = -1;

    /** Number of attempts. Only one thread at a time handles the call. */
    int attempts;

    public Call(byte[] command, int keyHash, Decoder<T> decoder) {
        this(command, keyHash, /* repliesBefore= */ 0, decoder);
    }

    /**
     * A call of several commands, such as a transaction.
     *
     * @param repliesBefore number of replies before the answer
     */
    public Call(byte[] command, int keyHash, int repliesBefore, Decoder<T> decoder) {
        this.command = command;
        this.keyHash = keyHash;
        this.repliesBefore = repliesBefore;
        this.decoder = decoder;
    }

    boolean isAppend() {
        return keyHash >= 0;
    }

    /** Whether events may be stored although the call has failed. */
    boolean mayHaveStored() {
        return mayBeDone && keyHash != READ;
    }

    /**
     * Reads the replies before the answer. Returns the first error among them, which tells more
     * than the one that is the answer then; null if there is none.
     */
    @Nullable String readFirst(RespReader in) throws IOException {
        String refusal = null;
        for (int i = 0; i < repliesBefore; i++) {
            if (in.peek() != '-') {
                in.skip();
            } else if (refusal == null) {
                refusal = in.error();
            } else {
                in.skip();
            }
        }
        return refusal;
    }

    /** Reads the answer from the connection. */
    public void read(RespReader in) throws IOException {
        answer.complete(decoder.read(in));
    }
}
