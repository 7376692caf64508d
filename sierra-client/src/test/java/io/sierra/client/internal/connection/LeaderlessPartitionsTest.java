package io.sierra.client.internal.connection;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One node leads all partitions, and holds the calls for the even ones, which have no quorum. */
@Timeout(60)
final class LeaderlessPartitionsTest {
    private static final int PARTITIONS = 1024;
    private static final int WAITING = 200;
    private static final String HELLO =
            """
            %4\r
            +num_partitions\r
            :1024\r
            +node\r
            :0\r
            +cluster_id\r
            +c\r
            +reads\r
            +current\r
            """;

    private final CompletableFuture<Void> quorum = new CompletableFuture<>();

    /** Completes when the node has noticed the loss of the quorum. */
    private final CompletableFuture<Void> noticed = new CompletableFuture<>();

    /** The numbers of the calls for partition 1, as they arrive. */
    private final List<Integer> arrivals = new CopyOnWriteArrayList<>();

    private String replyTo(List<String> words) {
        if (words.get(0).equals("HELLO")) {
            return HELLO;
        }
        if (words.get(0).equals("INFO")) {
            String info = words.contains("cluster") ? info() : "";
            return "$" + info.length() + "\r\n" + info + "\r\n";
        }
        int partition = Integer.parseInt(words.get(1));
        if (partition % 2 == 0) {
            quorum.join();
        } else if (partition == 1) {
            arrivals.add(Integer.valueOf(words.get(2)));
        }
        return ":0\r\n";
    }

    private String info() {
        boolean isNoticed = noticed.isDone();
        return IntStream.range(0, PARTITIONS)
                .mapToObj(id ->
                        "cluster_partition_%d:leader=0,voters=0,quorum=%s\n"
                                .formatted(
                                        id, isNoticed && id % 2 == 0 ? "unavailable" : "present"))
                .collect(
                        joining(
                                "",
                                "cluster_this_node:0\ncluster_node_0:state=up,up_since_millis=1\n",
                                ""));
    }

    private static RemoteCall<Long> call(String command, int partition, int number) {
        List<Object> words = List.of(command, partition, number);
        return command.equals("EAPPEND")
                ? RemoteCall.of(words, partition, RespReader::number)
                : RemoteCall.query(words, partition, RespReader::number);
    }

    @ParameterizedTest
    @CsvSource({"EAPPEND,true", "EAPPEND,false", "EPSCAN,true", "EPSCAN,false"})
    void callsForHealthyPartitions_overtakeTheWaitingOnes(String command, boolean discovers)
            throws IOException {
        try (FakeNode node = new FakeNode();
                RetryingCommandSender dispatcher =
                        node.dispatcher(node.connector(discovers), PARTITIONS)) {
            node.serve(this::replyTo);
            List<CompletableFuture<Long>> waiting = new ArrayList<>();
            List<CompletableFuture<Long>> healthy = new ArrayList<>();
            for (int i = 0; i < WAITING; i++) {
                waiting.add(dispatcher.start(call(command, 2 * i, i)));
                healthy.add(dispatcher.start(call(command, 1, i)));
            }
            noticed.complete(null);
            healthy.forEach(CompletableFuture::join);

            for (int i = 0; i < WAITING; i++) {
                waiting.add(dispatcher.start(call(command, 2 * (WAITING + i), i)));
                dispatcher.call(call(command, 2 * i + 3, i));
            }

            assertThat(waiting).noneMatch(CompletableFuture::isDone);
            assertThat(node.openConnections()).isLessThan(20);
            if (command.equals("EAPPEND")) {
                assertThat(arrivals.stream().distinct()).hasSize(WAITING).isSorted();
            }
            quorum.complete(null);
            waiting.forEach(CompletableFuture::join);
        } finally {
            quorum.complete(null);
        }
    }
}
