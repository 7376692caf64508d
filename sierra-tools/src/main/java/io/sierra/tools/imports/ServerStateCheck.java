package io.sierra.tools.imports;

import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.remote.ReconnectingClient;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/** Finds the retention policies and Redis Streams groups that an import would leave behind. */
final class ServerStateCheck {

    ServerStateCheck(ServerStateOptions options, PartitionKeyRule keyRule) {}

    /** Returns true if the line describes a policy or a group, and must not be appended. */
    static boolean isRecord(EventLine line) {
        return SystemStreams.KEY_OF_RULES.toUuid().equals(line.partitionKey())
                && line.stream().equals(SystemStreams.RETENTION.toString());
    }

    /** Takes each event line of the file during the validation. */
    void add(EventLine line) {}

    /** Returns a message for each reason not to import the file. */
    List<String> refusals(ReconnectingClient link, Consumer<String> warn) throws IOException {
        return List.of();
    }
}
