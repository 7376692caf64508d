package io.sierra.server.commands.push;

import io.sierra.cluster.subscription.Positions;
import io.sierra.cluster.subscription.Progress;
import io.sierra.cluster.subscription.Progress.Position;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.command.Command.Subscribe;
import io.sierra.protocol.command.Command.SubscribeStreams;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.read.EventView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Restores the client's stream ids in positions, after hidden streams were substituted. */
public final class RenamedStreams implements PushFormat {
    private final PushFormat format;
    private final Map<StreamId, byte[]> names;

    private RenamedStreams(PushFormat format, Map<StreamId, byte[]> names) {
        this.format = format;
        this.names = names;
    }

    /** Wraps a format to report the streams of {@code actual} under their requested ids. */
    public static PushFormat of(PushFormat format, Subscribe requested, Subscribe actual) {
        Map<StreamId, byte[]> names = new HashMap<>();
        if (requested instanceof SubscribeStreams(List<StreamStart> streams, _, _)
                && actual instanceof SubscribeStreams(List<StreamStart> actualStreams, _, _)) {
            for (int i = 0; i < streams.size(); i++) {
                names.put(actualStreams.get(i).streamId(), streams.get(i).streamId().utf8());
            }
        }
        return new RenamedStreams(format, names);
    }

    public Progress renamed(Progress progress) {
        return new Progress(
                progress.sentEvents(),
                progress.acknowledgedEvents(),
                progress.window(),
                progress.positions().stream().map(this::renamed).toList());
    }

    private Position renamed(Position position) {
        byte[] name = names.get(position.stream());
        return name == null
                ? position
                : new Position(
                        position.partitionId(),
                        StreamId.ofUtf8(name),
                        position.next(),
                        position.end());
    }

    private Positions renamed(Positions positions) {
        return new Positions() {
            @Override
            public int size() {
                return positions.size();
            }

            @Override
            public void forEachPartition(PartitionVisitor visitor) {
                positions.forEachPartition(visitor);
            }

            @Override
            public void forEachStream(StreamVisitor visitor) {
                positions.forEachStream((streamId, nextVersion) -> {
                    byte[] name = names.getOrDefault(StreamId.ofUtf8(streamId), streamId);
                    visitor.onStream(name, nextVersion);
                });
            }
        };
    }

    @Override
    public void event(UUID subscriptionId, long cursor, EventView event, RespWriter out) {
        format.event(subscriptionId, cursor, event, out);
    }

    @Override
    public void caughtUp(UUID subscriptionId, Positions positions, RespWriter out) {
        format.caughtUp(subscriptionId, renamed(positions), out);
    }

    @Override
    public void heartbeat(UUID subscriptionId, Positions positions, RespWriter out) {
        format.heartbeat(subscriptionId, renamed(positions), out);
    }

    @Override
    public void error(UUID subscriptionId, String text, RespWriter out) {
        format.error(subscriptionId, text, out);
    }
}
