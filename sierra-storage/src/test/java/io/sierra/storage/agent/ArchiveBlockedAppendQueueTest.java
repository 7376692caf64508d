package io.sierra.storage.agent;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.concurrent.TimeSlice;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ArchiveBlockedAppendQueueTest {
    private final ArchiveBlockedAppendQueue queue =
            new ArchiveBlockedAppendQueue(new Partitioning(1, 1));
    private long nanos;

    private record Caller(String name) implements AppendSink {
        @Override
        public void onCompleted(AppendRequest request, AppendResult result) {}

        @Override
        public void flush() {}
    }

    private AppendRequest add(String caller) {
        NewEvent event = NewEvent.of("order", "Placed", "");
        AppendRequest request =
                new AppendRequest(
                        event.streamId().defaultPartitionKey(),
                        List.of(event),
                        List.of(),
                        new Caller(caller)) {};
        queue.add(request);
        return request;
    }

    @Test
    void slowRetries_takeTurnsByCaller() {
        AppendRequest first = add("a");
        AppendRequest second = add("a");
        AppendRequest other = add("b");
        TimeSlice forOne = new TimeSlice(() -> nanos += TimeSlice.LENGTH_NANOS);
        List<AppendRequest> retried = new ArrayList<>();

        for (int round = 1; round <= 3; round++) {
            forOne.restart();
            queue.retry(retried::add, forOne);
            assertThat(retried).hasSize(round);
        }

        assertThat(retried).containsExactly(first, other, second);
        assertThat(queue.isEmpty()).isTrue();
    }
}
