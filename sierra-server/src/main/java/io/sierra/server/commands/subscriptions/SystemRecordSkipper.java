package io.sierra.server.commands.subscriptions;

import io.sierra.consumers.subscription.EventFilter;
import io.sierra.consumers.subscription.EventFilterFactory;
import io.sierra.protocol.command.Command.PartitionStart;
import io.sierra.protocol.command.Command.ReadPartitions;
import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.id.Partitioning;
import io.sierra.server.state.InternalStateStreams;
import io.sierra.storage.read.EventView;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Hides the server's internal events about consumer groups and scheduled events ({@link
 * InternalStateStreams}) from clients that poll partitions with EPREAD.
 *
 * <p>A poller continues after the last event that it received, so each of its polls starts before
 * the hidden records at the end of a partition. To scan these only once, this class remembers the
 * latest run of consecutive hidden records in each partition. Committed events never change their
 * stream, so a run stays valid, for all users. Thread-safe.
 */
final class SystemRecordSkipper {

    private final Map<Integer, Run> latestRuns = new ConcurrentHashMap<>();

    /** The sequences from {@code first} to {@code end} (exclusive), all of hidden records. */
    private record Run(long first, long end) {

        /** Returns the union if the runs touch, and otherwise the later run. */
        Run merge(Run other) {
            if (first <= other.end && other.first <= end) {
                return new Run(Math.min(first, other.first), Math.max(end, other.end));
            }
            return end > other.end ? this : other;
        }
    }

    /** Returns the command with each position moved past the known hidden records there. */
    ReadPartitions skipKnown(ReadPartitions command, Partitioning partitioning) {
        List<PartitionStart> starts =
                command.partitions().stream().map(start -> skipKnown(start, partitioning)).toList();
        return new ReadPartitions(starts, command.count(), command.blockMillis());
    }

    private PartitionStart skipKnown(PartitionStart start, Partitioning partitioning) {
        Run run = latestRuns.get(start.partition().idIn(partitioning));
        return run != null
                        && start.start() instanceof Start.At(long sequence)
                        && run.first <= sequence
                        && sequence < run.end
                ? new PartitionStart(start.partition(), new Start.At(run.end))
                : start;
    }

    /** Returns a filter for one poll, which passes only the visible events to {@code wanted}. */
    EventFilter hideFrom(EventFilter wanted) {
        return new HidingFilter(wanted).withQuery(wanted.query());
    }

    private final class HidingFilter implements EventFilter {
        private final EventFilter hidden = EventFilterFactory.ofInternalState();
        private final EventFilter wanted;

        /** The partition of {@link #run}. */
        private int partitionId = -1;

        private Run run = new Run(0, 0);

        HidingFilter(EventFilter wanted) {
            this.wanted = wanted;
        }

        @Override
        public boolean matches(EventView event) {
            if (!hidden.matches(event)) {
                return wanted.matches(event);
            }
            long sequence = event.partitionSequence();
            boolean continuesRun = event.partitionId() == partitionId && sequence == run.end;
            partitionId = event.partitionId();
            run = new Run(continuesRun ? run.first : sequence, sequence + 1);
            latestRuns.merge(partitionId, run, Run::merge);
            return false;
        }
    }
}
