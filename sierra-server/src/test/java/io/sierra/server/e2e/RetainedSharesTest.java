package io.sierra.server.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.testing.RespClient;
import io.sierra.testing.ServerProcess;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Fills the retained shares of the heap together, in a server that exits when out of memory. */
@Timeout(value = 1200, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
final class RetainedSharesTest {
    private static final int BATCH = 1_000;
    private static final String LONG_ID = "t".repeat(240);
    private static final String PAYLOAD = "x".repeat(30_000);

    @TempDir Path directory;

    /** {@code -Dsierra.test.heap=768} tests the default heap, which takes several minutes. */
    @Test
    void serverSurvivesWithFullShares() throws IOException {
        int mebibytes = Integer.getInteger("sierra.test.heap", 112);
        try (ServerProcess server = ServerLauncher.startWithHeap(directory, mebibytes + "m");
                RespClient client = new RespClient(server.address())) {
            fillSlowLog(client);
            fillReadCache(client);
            assertThat(isCached(client)).isTrue();
            fillLargeTransactions(client);
            fillDeadlinesAndStreamVersions(client);
            fillTombstonesAndDeferredTrims(client);
            fillState(client);

            // Indexes fill their share only if the disk stalls, and each parking group costs a
            // sync.
            long unfilled =
                    share(client, "indexes")
                            + share(client, "selection_index")
                            + share(client, "parked_streams");
            assertThat(server.liveHeapBytes() + unfilled).isLessThan((long) mebibytes << 20);
            assertThat(isCached(client)).isFalse();
            assertThat(client.call("EAPPEND", "last", "E", PAYLOAD)).startsWith("*12");
            assertThat(client.call("ESCAN", "last", "-", "+")).contains(PAYLOAD);
        }
    }

    private static void fillSlowLog(RespClient client) throws IOException {
        call(client, "CONFIG SET slowlog-max-len 10000");
        call(client, "CONFIG SET slowlog-log-slower-than 0");
        String command = "EXISTS" + (" " + "k".repeat(128)).repeat(31);
        assertThat(send(client, share(client, "slow_log") / 4_000, _ -> command)).isEmpty();
        call(client, "CONFIG SET slowlog-log-slower-than -1");
    }

    /** The second read of a stream caches it. */
    private static void fillReadCache(RespClient client) throws IOException {
        long streams = share(client, "read_cache") * 3 / 4 / PAYLOAD.length();
        assertThat(send(client, streams, n -> "EAPPEND c" + n + " E " + PAYLOAD)).isEmpty();
        call(client, "EAPPEND small E");
        assertThat(send(client, 2 * streams, n -> "ESCAN c" + n / 2 + " - + FIELDS 1 event_name"))
                .isEmpty();
        for (int i = 0; i < 3; i++) {
            call(client, "ESCAN small - +");
        }
    }

    private static boolean isCached(RespClient client) throws IOException {
        long hits = info(client, "read_cache_hits:");
        call(client, "ESCAN small - +");
        return info(client, "read_cache_hits:") > hits;
    }

    private static void fillLargeTransactions(RespClient client) throws IOException {
        String key = "550e8400-e29b-41d4-a716-446655440000";
        int events = 10_000;
        for (long n = share(client, "large_transactions") / 12 / events; n >= 0; n--) {
            call(client, "EMAPPEND " + key + (" m" + n + " E").repeat(events));
            call(client, "ESCAN m" + n + " 5 5 PARTITION_KEY " + key);
        }
    }

    private static void fillDeadlinesAndStreamVersions(RespClient client) throws IOException {
        long streams = share(client, "deadlines") / 33; // a full table would drop half its entries
        LongFunction<String> command =
                n -> (n % 2 == 0 ? "EAPPEND d" : "ELATER +600m d") + n / 2 + " E";
        assertThat(send(client, 2 * streams, command)).isEmpty();
    }

    private static void fillTombstonesAndDeferredTrims(RespClient client) throws IOException {
        long streams = share(client, "tombstones") / 800;
        assertThat(send(client, streams, n -> "EAPPEND " + LONG_ID + n + " E")).isEmpty();
        assertThat(send(client, streams, n -> "ETRIM " + LONG_ID + n + " ALL"))
                .startsWith("-MAILBOXFULL");
        call(client, "ERETAIN t* ASKED");
        long trims = share(client, "deferred_trims") / 500;
        assertThat(send(client, 2 * trims, n -> "XADD " + LONG_ID + n / 2 + " MAXLEN ~ 1 * k v"))
                .isEmpty();
    }

    private static void fillState(RespClient client) throws IOException {
        assertThat(send(client, 10_000, _ -> "XADD jobs * k v")).isEmpty();
        long nearlyFull = share(client, "state") / 10 * 9;
        String error = "";
        for (int group = 0;
                error.isEmpty() && info(client, "state_memory:") < nearlyFull;
                group++) {
            call(client, "XGROUP CREATE jobs g" + group + " 0");
            String read = "XREADGROUP GROUP g" + group + " c COUNT 5000 STREAMS jobs >";
            error = send(client, 2, _ -> read);
        }
        assertThat(error).matches("(?s)(-OOM.*)?");
    }

    private static void call(RespClient client, String command) throws IOException {
        assertThat(send(client, 1, _ -> command)).isEmpty();
    }

    /** Pipelines commands until one fails. Returns its error, or an empty string. */
    private static String send(RespClient client, long count, LongFunction<String> command)
            throws IOException {
        String error = "";
        for (long first = 0; first < count && error.isEmpty(); first += BATCH) {
            long end = Math.min(count, first + BATCH);
            StringBuilder requests = new StringBuilder();
            for (long n = first; n < end; n++) {
                requests.append(RespClient.request(command.apply(n).split(" ", -1)));
            }
            client.sendRaw(requests.toString());
            for (long n = first; n < end; n++) {
                String reply = client.readFrame();
                error = reply.startsWith("-") ? reply : error;
            }
        }
        return error;
    }

    private static long share(RespClient client, String name) throws IOException {
        return info(client, "heap_share_" + name + ":kind=retained,limit=");
    }

    private static long info(RespClient client, String prefix) throws IOException {
        return Long.parseLong(
                client.call("INFO", "everything")
                        .replaceFirst("(?s).*\n" + prefix + "(\\d+).*", "$1"));
    }
}
