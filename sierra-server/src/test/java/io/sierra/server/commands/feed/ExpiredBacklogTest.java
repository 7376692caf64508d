package io.sierra.server.commands.feed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.commands.feed.FeedClient.Page;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.RespReply;
import io.sierra.storage.StoreOptions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that read a partition in which 25,000 hidden events separate two events. */
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@SystemTest
final class ExpiredBacklogTest {
    private static final int EXPIRED = 25_000;
    private static final long LAST = EXPIRED + 1;

    private RealServer server;
    private FeedClient client;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        StoreOptions options =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(16 << 20);
        server = RealServer.with(options, directory);
        try (FeedClient writer = new FeedClient(server.connect())) {
            writer.append("kept-1", "First");
            List<Object> batch =
                    new ArrayList<>(List.of("EMAPPEND", StreamId.of("old").defaultPartitionKey()));
            Collections.nCopies(500, List.of("old", "E")).forEach(batch::addAll);
            for (int i = 0; i < EXPIRED / 500; i++) {
                writer.run(batch.toArray());
            }
            writer.append("kept-2", "Last");
            writer.run("ETRIM", "old", "ALL");
        }
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        client = new FeedClient(server.connect());
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
    }

    @Test
    void feed_returnsEmptyPages_whoseTokensSuitAnyConnection() throws IOException {
        Page first = client.poll("");
        Page second = client.poll(first.token());

        assertThat(first.names()).containsExactly("First");
        assertThat(second.events()).isEmpty();
        assertThat(second.isCaughtUp()).isFalse();
        assertThat(second.isExpired()).isTrue();
        try (FeedClient other = new FeedClient(server.connect())) {
            assertThat(other.drain(second.token()).names()).startsWith("Last", "StreamTrimmed");
        }
    }

    @Test
    void blockingFeed_continuesUntilAnEvent() throws IOException {
        Page page = client.poll(client.poll("").token(), "BLOCK", 50_000);

        assertThat(page.names()).startsWith("Last");
        assertThat(page.isExpired()).isTrue();
    }

    @Test
    void group_advancesWithEmptyPages() throws IOException {
        List<Page> pages = new ArrayList<>();
        String token = "";
        do {
            pages.add(
                    FeedClient.pageOf(
                            client.call(
                                    "EFEED",
                                    "GROUP",
                                    "g",
                                    "a",
                                    "ACK",
                                    token,
                                    "STREAMPREFIX",
                                    "kept-",
                                    "FORMAT",
                                    "JSON")));
            token = pages.getLast().token();
        } while (!pages.getLast().isCaughtUp());

        assertThat(pages).flatExtracting(Page::names).containsExactly("First", "Last");
        assertThat(pages).anyMatch(page -> page.events().isEmpty() && page.isExpired());
    }

    @Test
    void scanWithoutAFilter_neverReturnsAnEmptyPageBeforeTheEnd() throws IOException {
        JsonNode first = json("EPSCAN", 0, "-", LAST);

        assertThat(first.findValuesAsText("event_name")).containsExactly("First");
        assertThat(first.get("has_more").booleanValue()).isTrue();
        assertThat(json("EPSCAN", 0, 1, LAST).findValuesAsText("event_name"))
                .containsExactly("Last");
        assertThat(json("EPSCAN", 0, EXPIRED, "-", "REV").findValuesAsText("event_name"))
                .containsExactly("First");
        assertThat(json("EPSCAN", 0, 1, EXPIRED).get("has_more").booleanValue()).isFalse();
    }

    @Test
    void scanWithAPrefix_returnsAnEmptyPageWithACursor() throws IOException {
        JsonNode page = json("EPSCAN", 0, 1, "+", "STREAMPREFIX", "k");

        assertThat(page.get("events")).isEmpty();
        assertThat(page.get("next").asLong()).isEqualTo(10_001);
    }

    @Test
    void poll_continuesUntilAnEvent() throws IOException {
        String reply = client.run("EPREAD", "FORMAT", "JSON", "PARTITIONS", 0, 1).text();

        assertThat(reply).contains("\"Last\"");
    }

    @Test
    void subscription_deliversTheEventsOnBothSides() throws IOException {
        client.run("EPSUB", 0, "FROM", 0);

        List<String> names = new ArrayList<>();
        while (names.size() < 3) {
            List<RespReply> push = client.receive().elements();
            if (push.getFirst().text().equals("message")) {
                names.add(push.getLast().get("event_name").text());
            }
        }
        assertThat(names).containsExactly("First", "Last", "StreamTrimmed");
    }

    private JsonNode json(Object... words) throws IOException {
        Object[] command = Stream.concat(Stream.of(words), Stream.of("FORMAT", "JSON")).toArray();
        return new ObjectMapper().readTree(client.run(command).text());
    }
}
