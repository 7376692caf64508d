package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that appends keep their order when they bypass a blocked connection. */
@Timeout(120)
final class NodeSessionTest {

    private final CompletableFuture<Void> election = new CompletableFuture<>();
    private final Semaphore slowCalls = new Semaphore(0);
    private final List<String> executed = new CopyOnWriteArrayList<>();

    /** An append named "slow" waits for the election. */
    private String replyTo(List<String> words) {
        String name = words.get(0);
        if (name.equals("slow")) {
            slowCalls.release();
            election.join();
        }
        executed.add(name);
        return name.equals("HELLO") ? "%1\r\n+num_partitions\r\n:2\r\n" : ":0\r\n";
    }

    private static CompletableFuture<RespValue> append(
            RetryingCommandSender dispatcher, String name, int keyHash) {
        return dispatcher.start(
                new RemoteCall<>(RespConnection.encode(List.of(name)), keyHash, RespReader::read));
    }

    private static CompletableFuture<RespValue> trim(
            RetryingCommandSender dispatcher, String name, int keyHash) {
        return dispatcher.start(RemoteCall.waiting(List.of(name), keyHash, RespReader::read));
    }

    @Test
    void waitingTrims_delayNoAppend() throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        node.dispatcher(node.connector(/* discovers= */ false), 2)) {
            node.serve(this::replyTo);
            List<CompletableFuture<RespValue>> trims = new ArrayList<>();
            for (int keyHash = 0; keyHash < 4; keyHash++) {
                trims.add(trim(dispatcher, "slow", keyHash));
                slowCalls.acquireUninterruptibly();
            }

            append(dispatcher, "other", 4).join();

            election.complete(null);
            trims.forEach(CompletableFuture::join);
        } finally {
            election.complete(null);
        }
    }

    @Test
    void waitingTrim_neverOvertakesAnAppendToItsStream() throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        node.dispatcher(node.connector(/* discovers= */ false), 2)) {
            node.serve(this::replyTo);
            CompletableFuture<RespValue> slow = append(dispatcher, "slow", 0);
            CompletableFuture<RespValue> sameStream = trim(dispatcher, "trim", 0);
            trim(dispatcher, "other", 1).join();

            election.complete(null);
            CompletableFuture.allOf(slow, sameStream).join();

            assertThat(executed.stream().distinct()).containsSubsequence("other", "slow", "trim");
        } finally {
            election.complete(null);
        }
    }

    @Test
    void resentAppendThatExpectsAFutureVersion_hasAnUnknownOutcome() throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        new RetryingCommandSender(
                                List.of(node.address),
                                node.connector(/* discovers= */ false),
                                Duration.ofSeconds(1),
                                2)) {
            node.serve(words ->
                    words.get(0).equals("EAPPEND")
                            ? "-WRONGVER current stream version is 2 but expected 5 for s\r\n"
                            : replyTo(words));
            RemoteCall<RespValue> call = RemoteCall.raw(List.of("EAPPEND", "s", "E"), 0);
            call.mayHaveExecuted = true;

            assertThatThrownBy(dispatcher.start(call)::join)
                    .hasCauseInstanceOf(OutcomeUnknownException.class);
        }
    }

    @Test
    void bypass_inACluster_neverLetsAnAppendOvertakeItsPartition() throws IOException {
        String hello =
                """
                %4\r
                +num_partitions\r
                :2\r
                +node\r
                :0\r
                +cluster_id\r
                +c\r
                +reads\r
                +current\r
                """;
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        node.dispatcher(node.connector(/* discovers= */ false), 2)) {
            node.serve(words -> words.get(0).equals("HELLO") ? hello : replyTo(words));
            CompletableFuture<RespValue> slow = append(dispatcher, "slow", 0);
            CompletableFuture<RespValue> samePartition = append(dispatcher, "neighbor", 2);
            append(dispatcher, "other", 1).join();
            append(dispatcher, "last", 1).join();
            election.complete(null);
            CompletableFuture.allOf(slow, samePartition).join();
            assertThat(executed.stream().distinct())
                    .containsSubsequence("other", "last", "slow", "neighbor");
        } finally {
            election.complete(null);
        }
    }

    @Test
    void bypass_neverLetsAnAppendOvertakeItsStream() throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        node.dispatcher(node.connector(/* discovers= */ false), 2)) {
            node.serve(this::replyTo);
            CompletableFuture<RespValue> slow = append(dispatcher, "slow", 0);
            CompletableFuture<RespValue> samePartition = append(dispatcher, "neighbor", 2);
            append(dispatcher, "other", 1).join();
            CompletableFuture<RespValue> sameStream = append(dispatcher, "next", 0);
            append(dispatcher, "last", 1).join();
            election.complete(null);
            CompletableFuture.allOf(slow, samePartition, sameStream).join();
            assertThat(executed.stream().distinct())
                    .containsSubsequence("other", "last", "slow", "next");
        } finally {
            election.complete(null);
        }
    }
}
