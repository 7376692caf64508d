package io.sierra.tools.imports;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.TombstoneEventIds;
import io.sierra.tools.remote.ReconnectingClient;
import io.sierra.tools.remote.StreamBounds;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Repeats the erasures of an import file in the target store. It first compares the whole file with
 * the store, and then erases before any line is appended, because an erasure also erases the
 * stream's snapshots, and the file may have newer ones.
 */
final class ErasureImporter {
    /** Few enough that their contents, which {@code EGET} returns, fit into the heap. */
    private static final int LOOKUPS_PER_REQUEST = 32;

    /** An event of the source store whose id the file has. */
    private record SourceEvent(StreamRef stream, long version, UUID id, boolean isErased) {}

    private final ImportJob job;
    private final ReconnectingClient link;
    private final PartitionKeyMapper keys;
    private final RestoreProbe restore;

    /** Only for the streams that exist in the target store. */
    private final Map<StreamRef, StreamErasurePlan> plans = new HashMap<>();

    private final List<String> badLines = new ArrayList<>();
    private final ErasureCommands commands;
    private long erasedEvents;

    ErasureImporter(ImportJob job) {
        this.job = job;
        this.link = job.link();
        this.keys = new PartitionKeyMapper(job.keyRule());
        this.restore = new RestoreProbe(link);
        this.commands = new ErasureCommands(link, job.keyRule());
    }

    /** Looks up the events of a batch, and those of its tombstones, in the target store. */
    void compare(List<ImportBatch.Item> batch) throws IOException {
        List<ErasureLine> erasures = new ArrayList<>();
        List<SourceEvent> events = new ArrayList<>();
        for (ImportBatch.Item item : batch) {
            EventLine line = item.event();
            if (TombstoneLines.isErasure(line)) {
                addTombstone(item, erasures, events);
            } else if (!line.isDeadline()
                    && (line.isErased()
                            || job.prescan().tombstones().erasesFrom(line.streamRef()))) {
                events.add(
                        new SourceEvent(
                                line.streamRef(),
                                line.streamVersion(),
                                Objects.requireNonNull(line.eventId()),
                                line.isErased()));
            }
        }
        List<StreamRef> streams = new ArrayList<>();
        erasures.forEach(erasure -> streams.add(erasure.stream()));
        events.forEach(event -> streams.add(event.stream()));
        addPlans(streams);
        erasures.removeIf(erasure -> !plans.containsKey(erasure.stream()));
        erasures.forEach(erasure -> planOf(erasure.stream()).add(erasure));
        events.removeIf(event -> !plans.containsKey(event.stream()));
        Map<StreamRef, List<SourceEvent>> shadowed = new HashMap<>();
        for (List<SourceEvent> part : BatchLimits.split(events, LOOKUPS_PER_REQUEST)) {
            for (SourceEvent event : lookUp(part)) {
                shadowed.computeIfAbsent(event.stream(), _ -> new ArrayList<>()).add(event);
            }
        }
        for (Map.Entry<StreamRef, List<SourceEvent>> stream : shadowed.entrySet()) {
            search(planOf(stream.getKey()), stream.getValue());
        }
    }

    private void addTombstone(
            ImportBatch.Item item, List<ErasureLine> erasures, List<SourceEvent> events) {
        try {
            ErasureLine erasure = ErasureLine.of(item.location(), item.event(), keys);
            if (RejectionReasonRecord.isStream(erasure.stored().streamId())) {
                return; // the server erases reasons with their stream
            }
            if (item.event().partitionId() < 0 && job.options().ignoresVersions()) {
                throw new CommandFailedException(
                        item.location()
                                + ": nothing was imported, because this tombstone names its events"
                                + " only by version, which --ignore-versions ignores. Remove the"
                                + " line, and erase the events with EERASE after the import");
            }
            TombstoneEventIds.read(item.event().metadata())
                    .forEach((version, id) ->
                            events.add(
                                    new SourceEvent(
                                            erasure.stream(),
                                            version,
                                            id,
                                            erasure.versions().contains(version))));
            erasures.add(erasure);
        } catch (BadLineException e) {
            badLines.add(item.location() + ": " + e.getMessage());
        }
    }

    private void addPlans(List<StreamRef> streams) throws IOException {
        List<StreamRef> unknown =
                streams.stream().distinct().filter(stream -> !plans.containsKey(stream)).toList();
        // A user who may only append can import into new streams, but cannot apply erasures.
        String[] tolerated = job.options().erases() ? new String[0] : new String[] {"NOPERM"};
        var versions = link.callEach(unknown, stream -> stream.command("ESVER"), tolerated);
        for (StreamRef stream : unknown) {
            if (versions.next() instanceof RespValue.Int) {
                plans.put(stream, new StreamErasurePlan(stream, restore));
            }
        }
    }

    private StreamErasurePlan planOf(StreamRef stream) {
        return Objects.requireNonNull(plans.get(stream));
    }

    /** Returns the events whose id {@code EGET} finds in another stream, which says nothing. */
    private List<SourceEvent> lookUp(List<SourceEvent> events) throws IOException {
        List<SourceEvent> shadowed = new ArrayList<>();
        var replies = link.callEach(events, event -> List.of("EGET", event.id()));
        for (SourceEvent event : events) {
            StreamRef stream = event.stream();
            StreamErasurePlan plan = planOf(stream);
            if (!(replies.next() instanceof RespValue.Dictionary stored)) {
                plan.identify(event.version(), event.isErased(), /* stored= */ null);
            } else if (stored.text("stream_id").equals(stream.name())
                    && stored.text("partition_key")
                            .equals(stream.keyBy(job.keyRule()).toString())) {
                plan.identify(
                        event.version(), event.isErased(), StreamErasurePlan.Event.of(stored));
            } else {
                shadowed.add(event);
            }
        }
        return shadowed;
    }

    private void search(StreamErasurePlan plan, List<SourceEvent> events) throws IOException {
        Set<UUID> ids = events.stream().map(SourceEvent::id).collect(Collectors.toSet());
        Map<UUID, StreamErasurePlan.Event> found = plan.find(ids, link);
        for (SourceEvent event : events) {
            plan.identify(event.version(), event.isErased(), found.get(event.id()));
        }
    }

    /** Decides what to erase. Returns a message for each reason not to import the file. */
    List<String> rejections() throws IOException {
        ImportOptions options = job.options();
        List<String> rejections = new ArrayList<>();
        if (options.skipsBad()) {
            badLines.forEach(job.log()::warn);
        } else {
            rejections.addAll(badLines);
        }
        if (options.keepsDeleted() && !options.erases()) {
            return rejections;
        }
        for (List<StreamRef> part : BatchLimits.split(plans.keySet(), BatchLimits.LINES)) {
            for (Map.Entry<StreamRef, StreamBounds> stream :
                    StreamBounds.of(part, link).entrySet()) {
                StreamErasurePlan plan = planOf(stream.getKey());
                commands.add(
                        stream.getKey(),
                        stream.getValue(),
                        plan,
                        plan.resolve(/* includesLost= */ options.erases(), link));
                if (!stream.getKey().name().startsWith(Deadline.PREFIX)) {
                    erasedEvents += plan.erasedEvents();
                }
            }
        }
        plans.clear();
        if (!options.erases() && !commands.streams().isEmpty()) {
            rejections.add(
                    "the source of the file has erased events of these streams, but this store still has their contents:%s%nTo erase them permanently, add --erase. To keep them, add --keep-deleted"
                            .formatted(StreamRef.list(commands.streams())));
        }
        if (!options.keepsDeleted() && !commands.currentCheckpoints().isEmpty()) {
            rejections.add(
                    "the source has erased the newest checkpoint that these consumers have in this store, and a newest checkpoint cannot be erased:%s%nLet the consumers store another checkpoint, or add --keep-deleted"
                            .formatted(StreamRef.list(commands.currentCheckpoints())));
        }
        String suspects = commands.describeSuspects();
        if (!suspects.isEmpty() && !options.keepsDeleted()) {
            rejections.add(
                    "the file cannot prove whether its erasures mean the following events. It lacks the ids of events that the source had trimmed or lost, and of all events in an export of tombstones before 0.11.0:%s%nThis store may number the events differently than the source. Read them, and erase only those that the erasure meant, each with its version in this store. Then repeat the import with --keep-deleted, which keeps the others"
                            .formatted(suspects));
        } else if (!suspects.isEmpty()) {
            job.log()
                    .warn(
                            "kept these events, which the file cannot prove to be erased:"
                                    + suspects);
        }
        return rejections;
    }

    /** Returns true if the file shows this readable event as erased. Call after the refusals. */
    boolean erases(StreamRef stream, long version) {
        return commands.erases(stream, version);
    }

    /** Erases the events if the user has asked for it, and returns their number. */
    long apply() throws IOException {
        if (!job.options().erases()) {
            return 0;
        }
        commands.run();
        return erasedEvents;
    }
}
