package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

final class PipelinedConnectionTest {
    private final List<String> received = new CopyOnWriteArrayList<>();

    /** Replies as a node whose partition 0 has no quorum. */
    private String replyTo(List<String> words) {
        String command = words.get(0) + " " + words.get(1);
        received.add(command);
        return switch (command) {
            case "HELLO 3" -> "%2\r\n+num_partitions\r\n:2\r\n+node\r\n:0\r\n";
            case "EPSEQ 0" -> "-TRYAGAIN no quorum\r\n";
            default -> ":0\r\n";
        };
    }

    private static RemoteCall<RespValue> scan(int partition) {
        return RemoteCall.read(List.of("EPSCAN", partition), partition, RespReader::read);
    }

    @Test
    void failedBarrier_holdsBackOnlyTheReadsOfItsPartition() throws IOException {
        try (FakeNode node = new FakeNode()) {
            NodeConnector connector = node.connector(/* discovers= */ false);
            connector
                    .barriers()
                    .of(1, "other", 2)
                    .onReply(RemoteCall.raw(List.of("XADD"), RemoteCall.UNKNOWN));
            try (RetryingDispatcher dispatcher = node.dispatcher(connector, 2)) {
                List<CompletableFuture<RespValue>> blocked =
                        List.of(dispatcher.start(scan(0)), dispatcher.start(scan(0)));
                CompletableFuture<RespValue> healthy = dispatcher.start(scan(1));
                node.serve(this::replyTo); // all three calls await the handshake
                assertThat(healthy.join()).isEqualTo(new RespValue.Int(0));
                assertThat(blocked).noneMatch(CompletableFuture::isDone);
                assertThat(received).contains("EPSEQ 0", "EPSEQ 1").doesNotContain("EPSCAN 0");
            }
        }
    }
}
