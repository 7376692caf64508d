package io.sierra.cluster.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.agent.AppendSink;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Creates appends and records their results. */
final class TestClient implements AppendSink {
    /** Returns a partition key whose hash equals the partition id. */
    static PartitionKey keyOf(int partitionId) {
        return new PartitionKey(7, (long) partitionId << 46);
    }

    private final Map<AppendRequest, AppendResult> answers = new HashMap<>();
    private final List<AppendRequest> unflushed = new ArrayList<>();

    private static final class TestRequest extends AppendRequest {
        TestRequest(Command.Write command, AppendSink sink) {
            super(command.partitionKey(), command.events(), command.checks(), sink);
        }
    }

    /** Creates an append without an event id or timestamp. */
    AppendRequest append(int partitionId) {
        return append(partitionId, /* id= */ null, this);
    }

    AppendRequest append(int partitionId, List<NewEvent> events) {
        return new TestRequest(new Command.AppendMany(keyOf(partitionId), events), this);
    }

    static AppendRequest append(int partitionId, @Nullable EventId id, AppendSink sink) {
        NewEvent event =
                new NewEvent(
                        StreamId.of("s" + partitionId),
                        new byte[] {'E'},
                        id,
                        new ExpectedVersion.Any(),
                        NewEvent.NOW,
                        new byte[10],
                        new byte[0]);
        return new TestRequest(new Command.Append(keyOf(partitionId), event), sink);
    }

    @Override
    public void onCompleted(AppendRequest request, AppendResult result) {
        assertThat(answers.put(request, result)).as("an earlier answer").isNull();
        unflushed.add(request);
    }

    @Override
    public void flush() {
        unflushed.clear();
    }

    @Nullable AppendResult answerTo(AppendRequest request) {
        assertThat(unflushed).as("results without a wake-up").isEmpty();
        return answers.get(request);
    }

    int answers() {
        return answers.size();
    }
}
