package io.sierra.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.DecisionTransaction;
import io.sierra.client.EventQuery;
import io.sierra.client.EventTypes;
import io.sierra.client.Execution;
import io.sierra.client.Recorded;
import io.sierra.client.RequestKey;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;

/** The operations that append to streams and read them, for one request. */
record StreamOperations(
        SierraClient client, TypedEvents<Event> events, JsonNode request, ObjectNode result) {
    private static final int SNAPSHOT_INTERVAL = 2;

    /** The state of a command handler. */
    public record Values(List<String> values) {
        Values with(Event event) {
            String added = String.valueOf(event.value());
            return new Values(Stream.concat(values.stream(), Stream.of(added)).toList());
        }
    }

    void append() {
        if (request.get("events").get(0).has("hex")) {
            appendEach(client.store(EventTypes.raw()), Messages::rawEventOf);
        } else {
            appendEach(events, Messages::eventOf);
        }
    }

    /** Appends the events one by one, because an append has only one metadata. */
    private <E> void appendEach(TypedEvents<E> store, Function<JsonNode, E> convert) {
        ExpectedVersion expected = expectedVersion();
        for (JsonNode fields : request.get("events")) {
            List<E> event = List.of(convert.apply(fields));
            long version =
                    store.append(stream(), expected, event, null, Messages.metadataOf(fields))
                            .lastVersion();
            result.put("version", version);
            expected = ExpectedVersion.at(version);
        }
    }

    private ExpectedVersion expectedVersion() {
        if (!request.has("expected")) {
            return ExpectedVersion.any();
        }
        long version = request.get("expected").asLong();
        return version < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(version);
    }

    void read() {
        ArrayNode described = result.putArray("events");
        if (request.path("bytes").asBoolean()) {
            read(client.store(EventTypes.raw()))
                    .forEach(event -> described.add(Messages.describeRaw(event)));
        } else {
            read(events).forEach(event -> described.add(Messages.describe(event)));
        }
    }

    private <E> List<Recorded<E>> read(TypedEvents<E> store) {
        EventQuery<E> query = store.read(stream());
        if (request.path("allowTrimmed").asBoolean()) {
            query = query.allowTrimmed();
        }
        if (request.has("after")) {
            query = query.from(request.get("after").asLong() + 1);
        }
        if (request.has("last")) {
            return query.backwards().limit(request.get("last").asLong()).stream()
                    .toList()
                    .reversed();
        }
        return query.stream().toList();
    }

    void erase() {
        CommandId id = CommandId.of(UUID.randomUUID().toString());
        result.put("count", client.erase(stream(), id).events());
    }

    void fold() {
        result.set("state", events.decide(this::foldIn));
    }

    private ArrayNode foldIn(DecisionTransaction<Event> tx) {
        if (request.path("allowTrimmed").asBoolean()) {
            ArrayNode state = result.arrayNode();
            readsOf(tx)
                    .readRemaining(stream())
                    .forEach(each -> state.addPOJO(each.event().value()));
            return state;
        }
        return readsOf(tx)
                .fold(stream(), result::arrayNode, (state, event) -> state.addPOJO(event.value()));
    }

    private DecisionTransaction<Event> readsOf(DecisionTransaction<Event> tx) {
        return request.path("allowErased").asBoolean() ? tx.allowErased() : tx;
    }

    void execute() {
        result.put("attempts", 0);
        if (!request.has("key")) {
            result.set("result", events.decide(this::decision));
            return;
        }
        RequestKey key =
                RequestKey.of(request.get("key").asText(), request.get("fingerprint").asText());
        Execution<JsonNode> execution = events.execute(key, JsonNode.class, this::decision);
        result.putPOJO("result", execution.result())
                .putPOJO("versions", execution.versions())
                .put("repeated", execution.repeated());
    }

    private JsonNode decision(DecisionTransaction<Event> tx) {
        result.put("attempts", result.get("attempts").asInt() + 1);
        Messages.texts(request.path("read")).forEach(readsOf(tx)::read);
        for (JsonNode append : request.path("append")) {
            List<Event> appended =
                    append.get("events").valueStream().map(Messages::eventOf).toList();
            tx.append(append.get("stream").asText(), appended);
        }
        return request.has("result") ? request.get("result") : result.nullNode();
    }

    void handle() {
        CommandHandler<Event, Values, Event> handler = handler();
        for (JsonNode fields : request.get("events")) {
            Values state = handler.handle(stream(), Messages.eventOf(fields)).state();
            result.putPOJO("state", state.values());
        }
    }

    void trimToSnapshots() {
        result.put("count", handler().trimToSnapshots(stream()).events());
    }

    private CommandHandler<Event, Values, Event> handler() {
        Decider<Event, Values, Event> rules =
                Decider.of(new Values(List.of()), (_, event) -> List.of(event), Values::with);
        CommandHandler<Event, Values, Event> handler =
                events.handler(rules).snapshots(SNAPSHOT_INTERVAL, Values.class, 1);
        return request.path("allowErased").asBoolean() ? handler.allowErased() : handler;
    }

    private String stream() {
        return request.get("stream").asText();
    }
}
