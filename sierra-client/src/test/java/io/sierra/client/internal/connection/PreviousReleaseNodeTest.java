package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Following;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Tests subscriptions on a node of release 0.11.0, which knows only EFEED's plain COMPLETE. */
class PreviousReleaseNodeTest {
    private static final String GAP =
            "-EXPIRED events of stream 'a' have expired before this consumer handled them; to skip"
                    + " them, poll without COMPLETE\r\n";

    private final List<List<String>> polls = new CopyOnWriteArrayList<>();

    private String replyTo(List<String> words) {
        return switch (words.get(0)) {
            case "HELLO" -> "%1\r\n+num_partitions\r\n:1\r\n";
            case "INFO" -> "+sierradb_version:0.11.0\r\n";
            case "EFEED", "EPSUB" -> {
                polls.add(words);
                yield GAP;
            }
            default -> "+PONG\r\n";
        };
    }

    private void assertNeedsNewerNode(UnaryOperator<Following<RawEvent>> options)
            throws IOException {
        try (FakeNode node = new FakeNode()) {
            node.serve(this::replyTo);
            try (SierraClient client =
                    SierraClient.builder().nodes(node.address.toString()).connect()) {
                Following<RawEvent> following = client.store(EventTypes.raw()).follow();
                assertThatThrownBy(options.apply(following).start(event -> {})::join)
                        .isInstanceOf(ExpiredEventsException.class)
                        .hasMessageEndingWith("needs SierraDB 0.12.0 on every node")
                        .hasMessageNotContaining("COMPLETE");
            }
        }
    }

    @Test
    void feed_isPolledWithPlainComplete_untilAGap() throws IOException {
        assertNeedsNewerNode(following -> following);
        assertThat(polls).hasSize(1);
        assertThat(polls.get(0)).contains("COMPLETE").doesNotContain("SINCE");
    }

    @Test
    void partitionsAndAcceptedTimes_needANewerNode() throws IOException {
        assertNeedsNewerNode(Following::byPartition);
        assertNeedsNewerNode(following -> following.allowExpired(Instant.EPOCH));
        assertThat(polls).isEmpty();
    }
}
