package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.metadataOf;
import static io.sierra.storage.read.internal.EventViews.nameOf;
import static io.sierra.storage.read.internal.EventViews.partitionKeyOf;
import static io.sierra.storage.read.internal.EventViews.payloadOf;
import static io.sierra.storage.read.internal.EventViews.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.event.internal.ReasonRecord;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.internal.SystemStreamKind;
import io.sierra.server.groups.internal.GroupReport;
import io.sierra.server.groups.internal.GroupReport.Cause;
import io.sierra.server.groups.internal.GroupReport.Contents;
import io.sierra.server.groups.internal.GroupReport.Failed;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.internal.FirstEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Reads the events that have parked streams or paused members. Serves one listing or one check. */
final class FailedEventReader {
    private final EventReader reader;

    /** Partitions that are not tried again, so that an outage costs one timeout for each. */
    private final Set<Integer> unreadable = new HashSet<>();

    FailedEventReader(EventReader reader) {
        this.reader = reader.withoutRetries();
    }

    /** Returns true if a parked event is known to be trimmed. An erased event still exists. */
    boolean isDeleted(int partitionId, AsideStream stream) {
        return read(partitionId, stream.sequence(), _ -> true).isEmpty() && isReadable(partitionId);
    }

    /** Returns true if a filter is known not to select a parked event. */
    boolean isExcluded(int partitionId, AsideStream stream, Group.Filter filter) {
        return SystemStreamKind.of(stream.id()) == null
                && read(partitionId, stream.sequence(), event -> !filter.selects(event))
                        .orElse(false);
    }

    boolean isReadable(int partitionId) {
        return !unreadable.contains(partitionId);
    }

    GroupReport reportOf(Group group, GroupOptions options, long nowMillis) {
        List<Failed> parked = new ArrayList<>();
        List<Failed> pauses = new ArrayList<>();
        for (int id = 0; id < group.partitions().size(); id++) {
            Group.Share share = group.partitions().get(id);
            for (AsideStream stream : share.aside().streams()) {
                if (stream.isWaiting()) {
                    parked.add(describe(id, stream, options.noteOf(id, stream), group));
                }
            }
            if (RedeliveryBackoff.pauses(
                    share.aside(), group, options.backoffMillis(), nowMillis)) {
                pauses.add(describePause(id, share, group));
            }
        }
        return new GroupReport(
                options.filter(),
                options.history().rolledBackFrom(),
                options.backoffMillis(),
                parked,
                pauses);
    }

    private Failed describe(
            int partitionId, AsideStream stream, @Nullable RejectionNote note, Group group) {
        return new Failed(
                partitionId,
                note == null ? Cause.UNACKNOWLEDGED : Cause.REJECTED,
                note == null ? group.maxDeliveries() : note.deliveries(),
                stream.atMillis(),
                note == null ? 0 : note.retryAtMillis(),
                /* member= */ null,
                stream.id(),
                stream.version(),
                contentsOf(
                        partitionId,
                        stream.sequence(),
                        note == null
                                ? null
                                : reasonOf(partitionId, stream, note.reasonSequence())));
    }

    /** Checks the record, because a restore or a recovery may have reused its sequence. */
    private @Nullable String reasonOf(int partitionId, AsideStream stream, long sequence) {
        if (sequence == RejectionNote.NO_REASON || sequence >= reader.watermark(partitionId)) {
            return null;
        }
        StreamId reasons = ReasonRecord.streamOf(StreamId.of(stream.id()));
        return read(
                        partitionId,
                        sequence,
                        event ->
                                streamIdOf(event).equals(reasons)
                                        ? ReasonRecord.parse(payloadOf(event), metadataOf(event))
                                        : null)
                .filter(reason -> reason.streamVersion() == stream.version())
                .map(ReasonRecord::text)
                .orElse(null);
    }

    private Failed describePause(int partitionId, Group.Share share, Group group) {
        SetAside aside = share.aside();
        Group.Member owner = share.owner() == null ? null : group.memberOf(share.owner());
        Contents contents = contentsOf(partitionId, aside.blamed(), /* reason= */ null);
        return new Failed(
                partitionId,
                aside.blamesRejection() ? Cause.PARKED_LIMIT : Cause.UNACKNOWLEDGED,
                aside.deliveries(),
                /* parkedMillis= */ 0,
                aside.round(),
                owner == null ? null : owner.name(),
                contents == null ? null : contents.stream(),
                contents == null ? 0 : contents.version(),
                contents);
    }

    private @Nullable Contents contentsOf(int partitionId, long sequence, @Nullable String reason) {
        return read(
                        partitionId,
                        sequence,
                        event ->
                                new Contents(
                                        streamIdOf(event).toString(),
                                        event.streamVersion(),
                                        new String(nameOf(event), UTF_8),
                                        partitionKeyOf(event).toString(),
                                        event.isErased() ? null : reason))
                .orElse(null);
    }

    private <T> Optional<T> read(
            int partitionId, long sequence, Function<EventView, @Nullable T> mapper) {
        long end = reader.watermark(partitionId);
        try {
            if (sequence < end && isReadable(partitionId)) {
                return FirstEvent.inPartition(
                        reader, partitionId, ScanRange.ascending(sequence, sequence), end, mapper);
            }
        } catch (IOException _) {
            // The group is reported without the details, and the stream stays parked.
        }
        unreadable.add(partitionId);
        return Optional.empty();
    }
}
