package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that appends keep their order when they bypass a blocked connection. */
@Timeout(120)
final class NodeSessionTest {

    private final CompletableFuture<Void> election = new CompletableFuture<>();
    private final List<String> executed = new CopyOnWriteArrayList<>();

    /** An append named "slow" waits for the election. */
    private String replyTo(List<String> words) {
        String name = words.get(0);
        if (name.equals("slow")) {
            election.join();
        }
        executed.add(name);
        return name.equals("HELLO") ? "%1\r\n+num_partitions\r\n:2\r\n" : ":0\r\n";
    }

    private static CompletableFuture<RespValue> append(
            RetryingDispatcher dispatcher, String name, int keyHash) {
        return dispatcher.start(
                new RemoteCall<>(RespConnection.encode(List.of(name)), keyHash, RespReader::read));
    }

    @Test
    void bypass_neverLetsAnAppendOvertakeItsStream() throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingDispatcher dispatcher =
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
