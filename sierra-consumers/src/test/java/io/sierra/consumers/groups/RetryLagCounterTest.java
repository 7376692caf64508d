package io.sierra.consumers.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.server.testing.ManualClock;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.read.ReaderPoolGuard;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** Tests which streams the lag counts exactly, and which count as one event. */
final class RetryLagCounterTest {
    private static final int EVENTS_PER_STREAM = 3;

    private final ManualClock clock = new ManualClock();
    private @TempDir Path directory;
    private LocalNode node;

    @BeforeEach
    void open() throws IOException {
        StoreOptions store =
                StoreOptions.defaults().withPartitioning(1, 1).withSegmentSizeBytes(1 << 20);
        node = LocalNode.open(NodeOptions.in(directory).withStore(store));
    }

    @AfterEach
    void close() {
        node.close();
    }

    @Test
    void coldStream_countsAsOneEvent_andItsPartitionIsStillRead() {
        ConsumerGroup group = groupRetrying("cold", "hot");
        RetryLagCounter lag =
                lagWith(stream -> {
                    if (stream.equals(StreamId.of("cold"))) {
                        enterColdStorage();
                    }
                });

        assertThat(lag.of(group, /* startMillis= */ 0)).isEqualTo(1 + EVENTS_PER_STREAM);
    }

    @Test
    void slowGroup_leavesTimeForTheNextGroup() {
        ConsumerGroup audit = groupRetrying("a", "b", "c");
        ConsumerGroup mail = groupRetrying("d");
        RetryLagCounter lag = lagWith(_ -> clock.advance(Duration.ofMillis(500)));

        assertThat(lag.of(audit, /* startMillis= */ 0)).isEqualTo(EVENTS_PER_STREAM + 2);
        assertThat(lag.of(mail, /* startMillis= */ 0)).isEqualTo(EVENTS_PER_STREAM);
    }

    /** Runs the check with which the store begins a read from cold storage. */
    private static void enterColdStorage() {
        var check = ReflectionSupport.findMethod(ReaderPoolGuard.class, "requireDedicatedThread");
        ReflectionSupport.invokeMethod(check.orElseThrow(), /* target= */ null);
    }

    private RetryLagCounter lagWith(Consumer<StreamId> beforeScan) {
        InvocationHandler handler =
                (proxy, method, arguments) -> {
                    if (List.of("withoutRetries", "since").contains(method.getName())) {
                        return proxy;
                    }
                    if (method.getName().equals("scanStream")) {
                        beforeScan.accept((StreamId) arguments[0]);
                    }
                    return method.invoke(node.reader(), arguments);
                };
        Object reader =
                Proxy.newProxyInstance(
                        getClass().getClassLoader(), new Class<?>[] {NodeReader.class}, handler);
        return new RetryLagCounter(node, (NodeReader) reader, clock);
    }

    /** Appends streams, and returns a group that retries each stream from its first event. */
    private ConsumerGroup groupRetrying(String... streams) {
        FailedStreams failed = FailedStreams.NONE;
        for (String stream : streams) {
            failed =
                    failed.withStream(
                            new FailedStream(
                                    stream,
                                    /* version= */ 0,
                                    node.reader().watermark(0),
                                    /* epoch= */ 0,
                                    FailedStream.State.RETRYING,
                                    /* dueMillis= */ 0,
                                    FailedStream.Attempts.NONE));
            for (int i = 0; i < EVENTS_PER_STREAM; i++) {
                append(stream);
            }
        }
        var partition = new GroupPartitionState(node.reader().watermark(0), /* owner= */ null);
        return new ConsumerGroup(
                GroupFilter.ALL, 0, List.of(), List.of(partition.withFailures(failed)));
    }

    private void append(String stream) {
        var command =
                new Command.Append(
                        StreamId.of(stream).defaultPartitionKey(),
                        NewEvent.of(stream, "E", new byte[0]));
        assertThat(BlockingAppend.append(node, command)).isInstanceOf(AppendResult.Appended.class);
    }
}
