package io.sierra.consumers.groups;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import io.sierra.consumers.groups.GroupOptions.Extension;
import io.sierra.consumers.groups.GroupOptions.Trial;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupFilter;
import io.sierra.consumers.groups.state.GroupPartitionState;
import io.sierra.consumers.groups.state.GroupProblemReport;
import io.sierra.consumers.groups.state.MemberStall;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.MemberTimeout;
import io.sierra.consumers.groups.state.PartitionFailures;
import io.sierra.protocol.consumer.StreamPrefixes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes the complete state of a consumer group as the JSON that is stored in the
 * group's system stream:
 *
 * <pre>
 * {"names": [], "prefix": "order-", "generation": 0,
 *  "members": [{"id": "…", "name": "billing-1", "node": 0, "since": 1797930000000}],
 *  "next": [17, 4, 0], "owners": [0, 0, -1]}
 * </pre>
 *
 * {@code next} and {@code owners} have one number for each partition; an owner is the index of a
 * member, or -1. Readers ignore unknown keys. The following keys appear only after a problem:
 *
 * <pre>
 * of a member:  "hang": {"client": "billing-1", "since": 1797930060000}, "unreadable": [2]
 * of the group: "timeout": {"client": "billing-2", "at": 1797930045000}
 * </pre>
 *
 * A group that parks events has {@code "max_deliveries": 5}, and for each affected partition an
 * element of {@code "aside"}:
 *
 * <pre>
 * {"partition": 1, "next": 90, "round": 6, "suspects_end": 0, "blamed": 0, "deliveries": 0,
 *  "streams": [{"id": "order-7", "version": 2, "sequence": 4, "at": 1797930045000,
 *               "state": "WAITING"}]}
 * </pre>
 *
 * This element then holds the checkpoint, and the top-level {@code next} stays at the first parked
 * event.
 *
 * <p>{@code "options"} holds the {@link GroupOptions}, unless they are the defaults. The states of
 * a {@link FilterRollbackHistory} are nested there in the same format.
 */
public final class GroupStateCodec {
    private static final ObjectMapper MAPPER = new ObjectMapper();

    /** The stored form of epoch 0 in a partition that has failed streams. */
    private static final long FIRST_EPOCH = Integer.MIN_VALUE;

    private GroupStateCodec() {}

    /** Encodes a group that has the default options. */
    public static byte[] write(ConsumerGroup group) {
        return write(group, GroupOptions.DEFAULT);
    }

    /**
     * Encodes a group, and copies the options of the stored state {@code original}. Options that
     * refer to positions are dropped. If the original was rolled back, the result is too, and its
     * newer filter will resume at the group's checkpoints.
     */
    public static byte[] write(ConsumerGroup group, byte[] original) throws IOException {
        GroupOptions options = readOptions(original);
        return write(group, options.withRewind(null).with(options.history().movedTo(group)));
    }

    /**
     * Decodes a state, followed by the progress of the newer filter if the group is rolled back.
     */
    public static List<ConsumerGroup> readWithFilterHistory(byte[] payload) throws IOException {
        ConsumerGroup saved = readOptions(payload).history().saved();
        return saved == null ? List.of(read(payload)) : List.of(read(payload), saved);
    }

    /** Returns the {@linkplain GroupOptions#startMillis start} of a stored state. */
    public static long readStartMillis(byte[] payload) throws IOException {
        return readOptions(payload).startMillis();
    }

    static byte[] write(ConsumerGroup group, GroupOptions options) {
        return bytesOf(toJson(new GroupState(group, options)));
    }

    /** Returns true for a record of a group's stream that is meaningless without other records. */
    public static boolean isFragment(byte[] payload) {
        return isPart(payload) || startsWith(payload, "{\"after\":");
    }

    static boolean isPart(byte[] payload) {
        return startsWith(payload, "{\"rows\":");
    }

    private static boolean startsWith(byte[] payload, String ascii) {
        return new String(payload, 0, Math.min(payload.length, ascii.length()), UTF_8)
                .equals(ascii);
    }

    static ObjectNode toJson(GroupState state) {
        ObjectNode rejections = MAPPER.createObjectNode();
        ObjectNode root = toJson(state.group(), rejections);
        if (!state.options().equals(GroupOptions.DEFAULT)) {
            write(state.options(), root.putObject("options"));
        }
        if (!rejections.isEmpty()) {
            root.withObjectProperty("options").set("rejections", rejections);
        }
        return root;
    }

    static JsonNode parse(byte[] payload) throws IOException {
        return MAPPER.readTree(payload);
    }

    static GroupState stateOf(JsonNode root) throws IOException {
        return new GroupState(readChecked(root), readOptions(root.path("options")));
    }

    static byte[] bytesOf(JsonNode root) {
        try {
            return MAPPER.writeValueAsBytes(root);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Encodes the progress of an earlier filter, which needs no delays or reasons. */
    private static ObjectNode toJson(ConsumerGroup group) {
        return toJson(group, MAPPER.createObjectNode());
    }

    private static ObjectNode toJson(ConsumerGroup group, ObjectNode rejections) {
        ObjectNode root = MAPPER.createObjectNode();
        write(group.filter(), root);
        root.put("generation", group.generation());
        ArrayNode members = root.putArray("members");
        List<UUID> ids = new ArrayList<>();
        for (MemberState member : group.members()) {
            ids.add(member.id());
            write(member, members.addObject());
        }
        MemberTimeout timeout = group.lastTimeout();
        if (timeout != null) {
            root.putObject("timeout").put("client", timeout.client()).put("at", timeout.atMillis());
        }
        ArrayNode next = root.putArray("next");
        ArrayNode owners = root.putArray("owners");
        for (GroupPartitionState partition : group.partitions()) {
            next.add(partition.firstUnacknowledgedSequence());
            owners.add(partition.owner() == null ? -1 : ids.indexOf(partition.owner()));
        }
        if (group.maxDeliveries() > 0) {
            root.put("max_deliveries", group.maxDeliveries());
        }
        for (int id = 0; id < group.partitions().size(); id++) {
            GroupPartitionState partition = group.partitions().get(id);
            if (!partition.failures().equals(PartitionFailures.NONE)) {
                write(
                        id,
                        partition,
                        root.withArrayProperty("aside").addObject().put("partition", id),
                        rejections);
            }
        }
        return root;
    }

    private static void write(GroupFilter filter, ObjectNode out) {
        ArrayNode names = out.putArray("names");
        filter.names().forEach(names::add);
        StreamPrefixes prefixes = filter.prefixes();
        out.put("prefix", prefixes.common());
        if (!prefixes.isSingle()) {
            prefixes.each().forEach(out.putArray("prefixes")::add);
        }
    }

    private static void write(GroupOptions options, ObjectNode out) {
        ArrayNode extensions =
                out.put("filter_version", options.filter().version())
                        .put("erasures", options.filter().hasErasures())
                        .put("unstarted", options.isUnstarted())
                        .put("backoff", options.backoffMillis())
                        .putArray("extensions");
        // Sorted, because a patch refers to array indexes.
        new TreeMap<>(options.extensions())
                .forEach((member, each) ->
                        extensions
                                .addObject()
                                .put("member", member)
                                .put("version", each.version())
                                .put("ms", each.millis()));

        if (options.startMillis() != 0) {
            out.put("start", options.startMillis());
        }
        Trial trial = options.trial();
        if (trial != null) {
            out.put("trial_since", trial.startMillis());
            write(trial.replaced(), out.putObject("trial_replaces"));
        }
        if (options.rewind() != null) {
            ObjectNode rewound = out.put("cut_at", options.rewind().millis()).putObject("rewound");
            options.rewind().rewound().forEach((id, next) -> rewound.put(id.toString(), next));
            options.rewind()
                    .earlier()
                    .forEach(millis -> out.withArrayProperty("earlier_cuts").add(millis));
        }
        FilterRollbackHistory history = options.history();
        if (history.saved() != null) {
            out.put("rolled_back_from", history.rolledBackFrom())
                    .set("saved", toJson(history.saved()));
        }
        if (history.replay() != null) {
            out.set("replay", toJson(history.replay()));
        }
        history.passed()
                .forEach(each ->
                        out.withArrayProperty("passed")
                                .add(toJson(each.progress()).put("erasures", each.hasErasures())));
    }

    private static void write(
            int id, GroupPartitionState partition, ObjectNode out, ObjectNode rejections) {
        PartitionFailures failures = partition.failures();
        ArrayNode streams =
                out.put("next", partition.next())
                        .put(
                                "round",
                                failures.epoch() == 0 && !partition.failedStreams().isEmpty()
                                        ? FIRST_EPOCH
                                        : failures.epoch())
                        .put("suspects_end", failures.suspectsEnd())
                        .put("blamed", failures.blamed())
                        .put("deliveries", failures.deliveries())
                        .putArray("streams");
        partition.failedStreams().all().stream()
                .sorted(FailedStream.OLDEST_FIRST)
                .forEach(stream ->
                        FailedStreamCodec.write(id, stream, streams.addObject(), rejections));
    }

    private static void write(MemberState member, ObjectNode out) {
        out.put("id", member.id().toString())
                .put("name", member.name())
                .put("node", member.node())
                .put("since", member.nodeStartMillis());
        MemberStall stall = member.stall();
        if (stall != null) {
            out.putObject("hang").put("client", stall.client()).put("since", stall.sinceMillis());
        }
        if (!member.unreadable().isEmpty()) {
            ArrayNode unreadable = out.putArray("unreadable");
            member.unreadable().stream().sorted().forEach(unreadable::add);
        }
    }

    /** Decodes a group state; throws if the payload is not a valid state. */
    static ConsumerGroup read(byte[] payload) throws IOException {
        return readChecked(MAPPER.readTree(payload));
    }

    private static ConsumerGroup readChecked(JsonNode root) throws IOException {
        try {
            return groupOf(root);
        } catch (IllegalArgumentException | IndexOutOfBoundsException | NoSuchElementException e) {
            throw new IOException("invalid consumer group state: " + e.getMessage(), e);
        }
    }

    static GroupOptions readOptions(byte[] payload) throws IOException {
        return readOptions(parse(payload).path("options"));
    }

    private static GroupOptions readOptions(JsonNode options) throws IOException {
        Map<String, Extension> extensions = new HashMap<>();
        for (JsonNode each : options.path("extensions")) {
            extensions.put(
                    each.path("member").asText(),
                    new Extension(each.path("version").asLong(), each.path("ms").asLong()));
        }

        List<FilterRollbackHistory.Passed> passed = new ArrayList<>();
        for (JsonNode each : options.path("passed")) {
            passed.add(
                    new FilterRollbackHistory.Passed(
                            readChecked(each), each.path("erasures").asBoolean()));
        }
        Map<Integer, Long> rewound = new TreeMap<>();
        options.path("rewound")
                .forEachEntry(
                        (id, next) -> rewound.put(TextNode.valueOf(id).asInt(), next.asLong()));
        return new GroupOptions(
                new FilterOptions(
                        options.path("filter_version").asLong(),
                        options.path("erasures").asBoolean()),
                options.path("unstarted").asBoolean(),
                options.path("start").asLong(),
                options.path("backoff").asLong(GroupManager.DEFAULT_BACKOFF_MILLIS),
                extensions,
                new FilterRollbackHistory(
                        options.has("saved") ? readChecked(options.get("saved")) : null,
                        options.path("rolled_back_from").asLong(),
                        passed,
                        options.has("replay") ? readChecked(options.get("replay")) : null),
                trialOf(options),
                options.has("cut_at")
                        ? new GroupProblemReport.Rewind(
                                options.get("cut_at").asLong(),
                                rewound,
                                options.path("earlier_cuts")
                                        .valueStream()
                                        .map(JsonNode::asLong)
                                        .toList())
                        : null);
    }

    /** A state of 0.10.0 lacks the replaced filter, which then selects all events. */
    private static @Nullable Trial trialOf(JsonNode options) {
        long startMillis = options.path("trial_since").asLong();
        return startMillis == 0
                ? null
                : new Trial(startMillis, filterOf(options.path("trial_replaces")));
    }

    private static GroupFilter filterOf(JsonNode root) {
        List<String> names = root.path("names").valueStream().map(JsonNode::asText).toList();
        List<String> prefixes = root.path("prefixes").valueStream().map(JsonNode::asText).toList();
        return new GroupFilter(
                names,
                prefixes.isEmpty()
                        ? root.path("prefix").asText()
                        : new StreamPrefixes(prefixes).joined());
    }

    private static ConsumerGroup groupOf(JsonNode root) throws IOException {
        JsonNode next = root.path("next");
        JsonNode owners = root.path("owners");
        if (!next.isArray() || next.size() != owners.size()) {
            throw new IOException("invalid consumer group checkpoint: " + root);
        }
        List<MemberState> members = new ArrayList<>();
        root.path("members").forEach(member -> members.add(memberOf(member)));
        List<GroupPartitionState> partitions = new ArrayList<>();
        for (int id = 0; id < next.size(); id++) {
            int owner = owners.get(id).asInt();
            partitions.add(
                    new GroupPartitionState(
                            next.get(id).asLong(), owner < 0 ? null : members.get(owner).id()));
        }
        for (JsonNode failures : root.path("aside")) {
            int id = failures.path("partition").asInt();
            partitions.set(
                    id,
                    new GroupPartitionState(
                            failures.path("next").asLong(),
                            partitions.get(id).owner(),
                            failuresOf(id, failures, root.path("options").path("rejections"))));
        }
        JsonNode timeout = root.path("timeout");
        return new ConsumerGroup(
                filterOf(root),
                root.path("generation").asLong(),
                members,
                partitions,
                timeout.isObject()
                        ? new MemberTimeout(
                                timeout.path("client").asText(), timeout.path("at").asLong())
                        : null,
                root.path("max_deliveries").asInt());
    }

    private static PartitionFailures failuresOf(int id, JsonNode failures, JsonNode rejections) {
        FailedStreams streams = FailedStreams.NONE;
        for (JsonNode stream : failures.path("streams")) {
            streams = streams.withStream(FailedStreamCodec.read(id, stream, rejections));
        }
        long epoch = failures.path("round").asLong();
        return new PartitionFailures(
                epoch == FIRST_EPOCH ? 0 : epoch,
                failures.path("suspects_end").asLong(),
                failures.path("blamed").asLong(),
                failures.path("deliveries").asInt(),
                streams);
    }

    private static MemberState memberOf(JsonNode member) {
        JsonNode stall = member.path("hang");
        Set<Integer> unreadable = new HashSet<>();
        member.path("unreadable").forEach(id -> unreadable.add(id.asInt()));
        return new MemberState(
                UUID.fromString(member.path("id").asText()),
                member.path("name").asText(),
                member.path("node").asInt(),
                member.path("since").asLong(),
                stall.isObject()
                        ? new MemberStall(
                                stall.path("client").asText(), stall.path("since").asLong())
                        : null,
                unreadable);
    }
}
