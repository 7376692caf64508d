package io.sierra.server.cli.store;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.cli.CommandRun;
import io.sierra.storage.EventStore;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Commands for files, on a store in which events have expired. */
@IntegrationTest
final class ExpiredEventsTest {
    @TempDir private Path home;
    private SmallStore small;

    @BeforeEach
    void fill() throws IOException {
        small = SmallStore.in(home.resolve("data"));
    }

    private String run(String... arguments) {
        CommandRun run = CommandRun.of(home, arguments);
        assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
        return run.out();
    }

    private void expire() throws IOException {
        small.expire();
        small.carryOutOrders();
    }

    @Test
    void dump_showsGoneFrames_andNoExpiredEvent() throws IOException {
        expire();

        String frames =
                run("dump", "--dir", "data", "--bucket", "0")
                        + run("dump", "--dir", "data", "--bucket", "1");
        assertThat(frames).contains(" GONE, ", " ERASED, ");
        for (int partition = 0; partition < 4; partition++) {
            assertThat(run("dump", "--dir", "data", "--partition", "" + partition))
                    .doesNotContain("stream-9 version", "stream-0 version");
        }
        assertThat(run("dump", "--dir", "data", "--stream", "stream-1", "--for-import").lines())
                .hasSize(4)
                .first()
                .asString()
                .contains("\"stream_version\":5");
    }

    @Test
    void restore_tellsTheOrdersThatItGivesAgain() throws IOException {
        String first = run("backup", "target", "--dir", "data").split("[ :]", -1)[1];
        expire();
        run("backup", "target", "--dir", "data");

        assertThat(run("restore", "target", "--backup", first, "--dir", "new"))
                .containsPattern("gave \\d orders again");
        assertThat(run("restore", "target", "--backup", first, "--dir", "old", "--as-it-was"))
                .doesNotContain("orders");

        assertThat(home.resolve("new")).isDirectoryNotContaining("glob:**unfinished*");
        run("verify", "--dir", "new");
        try (EventStore store = new SmallStore(home.resolve("new")).open()) {
            assertThat(store.scanStream(StreamId.of("stream-0"), 0, Long.MAX_VALUE, 0, _ -> true))
                    .isFalse();
            assertThat(store.streamVersion(StreamId.of("stream-0"))).isEqualTo(8);
        }
    }

    @Test
    void stats_showsTheRoomThatIsBack_andNamesNoStreamThatIsGone() throws IOException {
        long before = fileBytesOfFirstBucket();
        expire();

        assertThat(fileBytesOfFirstBucket()).isLessThan(before);
        assertThat(run("stats", "--dir", "data", "--top", "20"))
                .contains("include what has expired", "stream-3")
                .doesNotContain("stream-0", "stream-9", "?");
    }

    private long fileBytesOfFirstBucket() throws IOException {
        return new ObjectMapper()
                .readTree(run("stats", "--dir", "data", "--json"))
                .at("/buckets/0/file_bytes")
                .asLong();
    }
}
