package io.sierra.server.compare;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.spec.CommandSpec;
import io.sierra.server.spec.CommandTable;
import io.sierra.server.spec.ReadKind;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checks that each command behaves as its declared kind of read on a node without a majority. */
final class ReadKindTest {
    private static final String ID = "0198c5f1-0000-7000-8000-000000000001";

    /** Each line runs on its own connection. Its first command that reads is the tested one. */
    private static final String CASES =
            """
            EGET <id>
            ESCAN s - +
            ESVER s
            ESLIFE s
            EPSCAN 0 - +
            EPSEQ 0
            MULTI; ECHECK s EMPTY; EAPPEND s A; EXEC
            EERASE s 5 6
            ETRIM s KEEP 5
            XTRIM s MAXLEN 5
            EERASED
            ELATERS
            ESTREAMS
            ECOUNT
            ERETAIN
            ERETAIN s* DAYS 1 DRYRUN
            ECUT GONE 0 0 1
            ECUT FRACTIONS 0 0 1
            ECUT LOST 0 0
            ESUBS
            EGROUP g FROM LATEST
            ESUB s FROM LATEST
            EPSUB 0 FROM LATEST
            SUBSCRIBE sierra:all
            PSUBSCRIBE s*
            EREAD STREAMS s 1
            EPREAD PARTITIONS 0 9
            EFEED
            DBSIZE
            ACL USERS
            EXISTS s
            GET missing
            TYPE s
            TTL s
            SCAN 0
            KEYS *
            XLEN s
            XREAD STREAMS s 0
            XRANGE s - +
            XREVRANGE s + -
            XINFO STREAM t
            XGROUP CREATE s workers $
            XREADGROUP GROUP workers consumer STREAMS s >
            XACK s workers 1-1
            XNACK s workers FAIL IDS 1 1-1
            XPENDING s workers
            XCLAIM s workers consumer 0 1-1
            XAUTOCLAIM s workers consumer 0 0
            INFO
            CLIENT LIST
            CONFIG GET *
            SLOWLOG GET
            LATENCY LATEST
            PUBSUB CHANNELS\
            """;

    /** Reports on the nodes, which say in their reply what is unknown. */
    private static final List<String> REPORTS = List.of("EERASED", "ESUBS");

    private final CommandTable table = CommandTable.load();

    private CommandSpec testedBy(String line) {
        return Objects.requireNonNull(table.find(line.replace("MULTI; ", "").split(" ", -1)[0]));
    }

    @Test
    void everyCommandThatReads_declaresSoAndHasACase() {
        List<CommandSpec> tested = CASES.lines().map(this::testedBy).toList();
        for (CommandSpec command : table.all()) {
            ReadKind kind = table.readKindOf(command);
            if (command.flags().contains("readonly") || kind.compareTo(ReadKind.NODE) > 0) {
                assertThat(kind).as(command.name()).isNotEqualTo(ReadKind.NONE);
                assertThat(tested).extracting(CommandSpec::name).contains(command.name());
            }
        }
    }

    @Test
    @SystemTest
    @IntegrationTest
    @Timeout(120)
    void lastNode_answersOnlyTheKindsThatNeedNoQuorum(@TempDir Path directory) throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            cluster.appendTimeout = Duration.ofSeconds(1);
            cluster.startAll();
            awaitReply(cluster, "EAPPEND s A EVENT_ID <id>", "event_id");
            awaitReply(cluster, "XGROUP CREATE s workers $; XINFO GROUPS s", "workers");
            awaitReply(cluster, "XADD t * a b; XLEN t", ":");
            cluster.stop(1);
            cluster.stop(2);
            awaitReply(cluster, "EREAD STREAMS s 0", "cluster.reads");

            Map<String, Future<String>> replies = new LinkedHashMap<>();
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                for (String line : CASES.lines().toList()) {
                    for (String sent : List.of(line, "READONLY; " + line)) {
                        replies.put(sent, threads.submit(() -> lastReply(cluster, sent)));
                    }
                }
            }
            replies.entrySet()
                    .removeIf(entry -> fits(entry.getKey(), entry.getValue().resultNow()));
            assertThat(replies).isEmpty();
        }
    }

    private boolean fits(String sent, String reply) {
        String line = sent.replace("READONLY; ", "");
        boolean mustFail =
                switch (table.readKindOf(testedBy(line))) {
                    case NONE, NODE -> false;
                    case CONNECTION -> sent.equals(line);
                    case CURRENT -> true;
                };
        return (mustFail && !REPORTS.contains(line))
                ? reply.matches("(?s)-(EXECABORT )?TRYAGAIN .*")
                : !reply.startsWith("-");
    }

    private static void awaitReply(RealCluster cluster, String line, String text)
            throws InterruptedException {
        RealCluster.await(line + " gives " + text, () -> lastReply(cluster, line).contains(text));
    }

    private static String lastReply(RealCluster cluster, String line) {
        try (RespClient client = cluster.connect(0)) {
            String reply = client.call("HELLO", "3");
            for (String command : line.replace("<id>", ID).split("; ", -1)) {
                reply = client.call(command.split(" ", -1));
            }
            return reply;
        } catch (IOException e) {
            return "-" + e;
        }
    }
}
