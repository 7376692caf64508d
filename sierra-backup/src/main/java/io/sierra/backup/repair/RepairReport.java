package io.sierra.backup.repair;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.backup.repair.RepairPlan.BadIndex;
import io.sierra.backup.repair.RepairPlan.SegmentRepair;
import io.sierra.backup.repair.SegmentPatch.Source.Copy;
import io.sierra.backup.repair.SegmentPatch.Source.Generated;
import io.sierra.protocol.id.SystemStreams;
import io.sierra.storage.check.StoreCheckFinding;
import io.sierra.storage.check.StoreCheckFinding.Loss;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.StoreMetadata;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/** Formats a repair plan as text or JSON. */
public final class RepairReport {
    private static final ObjectMapper JSON =
            JsonMapper.builder()
                    .propertyNamingStrategy(PropertyNamingStrategies.SNAKE_CASE)
                    .enable(SerializationFeature.INDENT_OUTPUT)
                    .build();

    private final List<ReplacedRange> replaced = new ArrayList<>();
    private final List<String> givenUp = new ArrayList<>();
    private final NavigableSet<Integer> backInService = new TreeSet<>();
    private final List<String> indexes = new ArrayList<>();
    private final RepairPlan plan;
    private final String metaFile;
    private final int usersPartitionId;

    /** A replaced byte range of a file; {@code end} is exclusive. */
    private record ReplacedRange(
            String file,
            long start,
            long end,
            String source,
            List<Loss> events,
            List<Loss> givenUpBefore) {
        @Override
        public String toString() {
            return "%s, offsets %d to %d, from %s".formatted(file, start, end, source);
        }
    }

    /** The contents of {@code report.json}. */
    private record JsonReport(
            @JsonProperty("format_version") int formatVersion,
            boolean metaRestored,
            List<ReplacedRange> replaced,
            NavigableSet<Integer> backInService,
            List<String> indexes,
            List<String> givenUp,
            List<AcceptedDataLoss> accepted,
            List<StoreCheckFinding> lost,
            List<String> problems) {}

    public RepairReport(StoreFiles store, RepairPlan plan) {
        this.plan = plan;
        this.metaFile = store.describe(StoreMetadata.PATH);
        this.usersPartitionId =
                store.partitioning().partitionOf(SystemStreams.USERS.defaultPartitionKey());
        for (SegmentRepair segment : plan.segments()) {
            String file = store.describe(segment.id().dataFile());
            for (SegmentPatch patch : segment.patches()) {
                switch (patch.source()) {
                    case Copy(String name) ->
                            replaced.add(
                                    new ReplacedRange(
                                            file,
                                            patch.start(),
                                            patch.end(),
                                            name,
                                            patch.events(),
                                            patch.givenUp()));
                    case Generated.GIVEN_UP ->
                            givenUp.add(
                                    "%s, offsets %d to %d"
                                            .formatted(file, patch.start(), patch.end()));
                    case Generated.GIVEN_UP_READABLE ->
                            givenUp.add(
                                    "%s, offsets %d to %d: a readable entry that was replaced, moved to the next segment, or not provably committed"
                                            .formatted(file, patch.start(), patch.end()));
                    case Generated.MARK, Generated.UNKNOWN_END -> {}
                }
            }
        }
        plan.backInService().values().forEach(backInService::addAll);
        for (BadIndex index : plan.badIndexes()) {
            int first = index.firstSegment();
            int last = index.lastSegment();
            indexes.add(
                    first == last
                            ? store.describe(store.segmentId(index.bucketId(), first).directory())
                            : "bucket %d, segments %d to %d"
                                    .formatted(index.bucketId(), first, last));
        }
    }

    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        if (plan.restoresMeta()) {
            lines.add("restored: " + metaFile + ", from the newest backup's manifest");
        }
        for (ReplacedRange bytes : replaced) {
            lines.add("restored: " + bytes);
            bytes.events().forEach(events -> lines.add("  " + events));
            bytes.givenUpBefore()
                    .forEach(loss ->
                            lines.add(
                                    "  data loss accepted before the backup: %s".formatted(loss)));
        }
        if (!backInService.isEmpty()) {
            lines.add("back online: partitions " + backInService);
        }
        indexes.forEach(index -> lines.add("index rebuilt: " + index));
        givenUp.forEach(bytes -> lines.add("discarded: " + bytes));
        for (AcceptedDataLoss loss : plan.accepted()) {
            lines.add("accepted as lost: " + loss);
            loss.versions().forEach(version -> lines.add("  lost: " + version));
            loss.forgottenVersions()
                    .forEach(version ->
                            lines.add(
                                    "  lost: %s, which new events may reuse: there is no space to record the lost versions"
                                            .formatted(version)));
        }
        NavigableSet<Integer> unknown = partitionsWithUnknownVersions();
        if (!unknown.isEmpty()) {
            lines.add(
                    "the lost stream versions in partitions %s are unknown: new events may reuse versions that were lost at the end of a stream"
                            .formatted(unknown));
            lines.add(
                    "erasures in these partitions may be lost too, which makes the erased events"
                            + " readable again: repeat recent erasures");
        }
        if (unknown.contains(usersPartitionId)) {
            lines.add(
                    "user accounts and passwords may be lost: start the server with"
                            + " SIERRA_ACCESS_PASSWORD, and check ACL LIST");
        }
        for (StoreCheckFinding finding : plan.lost()) {
            lines.add("LOST: " + finding.problem());
            finding.describeLosses().forEach(line -> lines.add("  lost: " + line));
        }
        plan.problems().forEach(problem -> lines.add("note: " + problem));
        if (plan.lost().isEmpty()) {
            boolean isAnythingGivenUp =
                    !plan.accepted().isEmpty()
                            || replaced.stream().anyMatch(b -> !b.givenUpBefore().isEmpty());
            lines.add(isAnythingGivenUp ? "nothing else is lost" : "nothing is lost");
        } else {
            lines.add(
                    "this command cannot restore the data marked LOST, so its partitions stay"
                        + " offline for reads and appends; 'sierradb dump' prints their remaining"
                        + " events; if no other backup has that data, --accept-loss discards it"
                        + " permanently and brings the partitions back online");
        }
        return lines;
    }

    private NavigableSet<Integer> partitionsWithUnknownVersions() {
        NavigableSet<Integer> partitions = new TreeSet<>();
        for (AcceptedDataLoss loss : plan.accepted()) {
            if (!loss.areVersionsKnown()) {
                partitions.add(loss.loss().partitionId());
            }
        }
        return partitions;
    }

    byte[] toJson() {
        JsonReport json =
                new JsonReport(
                        1,
                        plan.restoresMeta(),
                        replaced,
                        backInService,
                        indexes,
                        givenUp,
                        plan.accepted(),
                        plan.lost(),
                        plan.problems());
        try {
            return (JSON.writeValueAsString(json) + "\n").getBytes(StandardCharsets.UTF_8);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e); // these types always serialize
        }
    }
}
