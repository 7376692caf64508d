package io.sierra.consumers.streamgroups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.consumers.subscription.SubscriptionManager;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.resp.CommandRejectedException;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.server.testing.FakeNode;
import io.sierra.storage.read.PartitionUnreachableException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that an error after a request is stored never claims that the request had no effect. */
@Timeout(30)
final class StoredRequestFailureTest {
    private static final StreamId STREAM = StreamId.of("jobs");

    private final FakeNode node = new FakeNode();
    private final int partitionId = node.partitioning().partitionOf(STREAM.defaultPartitionKey());
    private final SubscriptionManager subscriptions = SubscriptionManager.start(node, 1);
    private final StreamGroupManager groups =
            new StreamGroupManager(
                    node,
                    subscriptions,
                    /* maxDeliveries= */ 0,
                    new StateMemoryBudget(1 << 20),
                    ConsumerClock.SYSTEM);

    private interface Step {
        void run() throws IOException;
    }

    @BeforeEach
    void createStream() {
        NewEvent event =
                new NewEvent(
                        STREAM,
                        new byte[] {'E'},
                        /* id= */ null,
                        ExpectedVersion.any(),
                        NewEvent.NOW,
                        /* payload= */ new byte[0],
                        /* metadata= */ new byte[0]);
        var _ =
                BlockingAppend.append(
                        node, new Command.Append(STREAM.defaultPartitionKey(), event));
    }

    @AfterEach
    void close() {
        groups.close();
        subscriptions.close();
        node.close();
    }

    /** Creates a group, and returns the reply. */
    private String call(Step beforeAppend, Step whileReplying) {
        CompletableFuture<String> reply = new CompletableFuture<>();
        groups.submit(
                STREAM,
                new GroupCall() {
                    @Override
                    public GroupRequest planRequest(CallBatch round) throws IOException {
                        beforeAppend.run();
                        return new GroupRequest.Create(
                                "workers", new GroupDeliveryPosition(0, new TrackedEntry(0, 0), 0));
                    }

                    @Override
                    public boolean reply(CallBatch round, GroupRequestResult outcome)
                            throws IOException {
                        whileReplying.run();
                        return reply.complete("OK");
                    }

                    @Override
                    public void reply(CallBatch round) {
                        reply.complete("no request");
                    }

                    @Override
                    public void fail(String error) {
                        reply.complete(error);
                    }
                });
        return reply.join();
    }

    @Test
    void rejectedAppend_returnsTryAgainError() {
        String reply =
                call(() -> node.rejectAppendsWith(new Failure.NoLeader(partitionId)), () -> {});

        assertThat(reply).startsWith("TRYAGAIN ");
        assertThat(node.reader().watermark(partitionId)).isOne();
    }

    @Test
    void partitionUnavailableAfterAppend_reportsUnknownOutcome() {
        Failure unreachable = new Failure.PartitionUnreachable(partitionId);

        String reply = call(() -> node.failPartition(partitionId, unreachable), () -> {});

        assertThat(node.reader().watermark(partitionId)).isEqualTo(2);
        assertThat(reply).startsWith("UNKNOWN the request is stored").doesNotContain("nothing was");
    }

    @Test
    void entriesUnreachableWhileReplying_reportsUnknownOutcome() {
        String reply =
                call(
                        () -> {},
                        () -> {
                            throw new PartitionUnreachableException(partitionId, "a test");
                        });

        assertThat(reply).startsWith("UNKNOWN the request is stored").doesNotContain("nothing was");
    }

    @Test
    void requestRejectedByGroup_keepsItsError() {
        String reply =
                call(
                        () -> {},
                        () -> {
                            throw new CommandRejectedException("BUSYGROUP exists");
                        });

        assertThat(reply).isEqualTo("BUSYGROUP exists");
    }
}
