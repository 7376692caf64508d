package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.aggregate.AggregateState;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.ObjectContentHasher;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventIdDeriver;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One call to execute an application's command: the command, its stream, its metadata and an
 * optional idempotency key. For a retried call, it finds the stored result and checks that the
 * command is the same.
 */
final class CommandInvocation<C> {
    private static final int DIGEST_BYTES = 4;

    final String stream;
    final C command;
    final @Nullable CommandId id;

    private final Metadata metadata;

    /** The digest of the command before {@code decide} could modify the command. */
    private final ObjectContentHasher.Result digest;

    /**
     * The stored result of an earlier call.
     *
     * @param events without erased events
     * @param metadata has no digest if the events are erased or not from a command handler
     */
    record Earlier<E>(
            List<E> events,
            long firstVersion,
            long firstSequence,
            Appended appended,
            Map<String, String> metadata) {}

    CommandInvocation(String stream, C command, @Nullable CommandId id, Metadata metadata) {
        this.stream = stream;
        this.command = command;
        this.id = id;
        this.metadata = metadata;
        this.digest = ObjectContentHasher.of(id == null ? null : command);
    }

    /** Adds a second digest if {@code decide} has modified the command, which a retry may reuse. */
    Metadata metadataWithDigest() {
        if (id == null) {
            return metadata;
        }
        String passed = salted(digest);
        String current = salted(ObjectContentHasher.of(command));
        Metadata result = metadata.with(digestKey(), passed);
        return current.equals(passed)
                ? result
                : result.with(MetadataJsonCodec.PARTIAL_DIGEST, passed + " " + current);
    }

    private String digestKey() {
        return digest.isPartial() || digest.hasUnfilledField()
                ? MetadataJsonCodec.PARTIAL_DIGEST
                : MetadataJsonCodec.COMMAND_DIGEST;
    }

    /** The id is not stored, so as a salt it keeps readers from guessing the command's fields. */
    private String salted(ObjectContentHasher.Result unsalted) {
        UUID salt = Objects.requireNonNull(id).id();
        ByteBuffer source = ByteBuffer.allocate(3 * Long.BYTES);
        source.putLong(salt.getMostSignificantBits()).putLong(salt.getLeastSignificantBits());
        source.putLong(unsalted.hash());
        return HexFormat.of().formatHex(EventIdDeriver.sha256(source.array()), 0, DIGEST_BYTES);
    }

    /** Returns what an earlier call with this id has stored, or null. */
    <E> @Nullable Earlier<E> findEarlier(TypedEvents<E> events, EventLookup lookup) {
        if (id == null) {
            return null;
        }
        int keyHash = AppendRequest.keyOf(stream).hash();
        StoredEvent first =
                lookup.find(EventIdDeriver.derive(id.id(), stream, keyHash, 0), keyHash)
                        .orElse(null);
        if (first == null) {
            return null;
        }
        List<E> produced = new ArrayList<>();
        List<UUID> ids = new ArrayList<>(List.of(first.id()));
        long version = first.version();
        long sequence = first.sequence();
        for (Recorded<E> event : events.read(stream).current().from(first.version())) {
            int index = (int) (event.version() - first.version());
            if (!event.id().equals(EventIdDeriver.derive(id.id(), stream, keyHash, index))) {
                break;
            }
            produced.add(event.event());
            if (index > 0) {
                ids.add(event.id());
            }
            version = event.version();
            sequence = event.sequence();
        }
        return new Earlier<>(
                produced,
                first.version(),
                first.sequence(),
                new Appended(stream, version, first.partition(), sequence, ids),
                MetadataJsonCodec.read(Utf8.of(first.metadata())));
    }

    /**
     * Throws unless the command is the earlier one or asks for the same events, as it does if only
     * a field such as a trace id differs.
     *
     * @param before returns an unshared state from before the earlier call, or the oldest state
     *     that can still be rebuilt
     */
    <S, E> void requireRepeats(
            Earlier<E> earlier,
            Decider<C, S, E> decider,
            EventTypes<E> types,
            Supplier<AggregateState<S>> before) {
        String full = earlier.metadata().get(MetadataJsonCodec.COMMAND_DIGEST);
        String stored = earlier.metadata().getOrDefault(MetadataJsonCodec.PARTIAL_DIGEST, full);
        if (stored == null || stored.contains(salted(digest))) {
            return;
        }
        AggregateState<S> known = before.get();
        List<E> decided = decideAgain(decider, types, known.state());
        // Release 0.4.0 hashed lazy fields, which decide may have filled by now.
        boolean isRetry =
                salted(ObjectContentHasher.of(command)).equals(full)
                        || ObjectContentHasher.of(decided)
                                .equals(ObjectContentHasher.of(earlier.events()));
        if (!isRetry && !earlier.metadata().containsKey(digestKey())) {
            // Digests of different kinds prove nothing. A second decision reveals random values.
            Set<String> stable = ObjectContentHasher.valuesExceptTimes(decided);
            stable.retainAll(
                    ObjectContentHasher.valuesExceptTimes(
                            decideAgain(decider, types, before.get().state())));
            boolean isStateExpired = known.version() >= earlier.firstVersion();
            isRetry =
                    isStateExpired
                            || (decided.size() == earlier.events().size()
                                    && ObjectContentHasher.valuesExceptTimes(earlier.events())
                                            .containsAll(stable));
        }
        if (!isRetry) {
            throw new IdConflictException(
                    "the CommandId was already used for a different command, which stored version %d of stream %s; a retry must pass the same command"
                            .formatted(earlier.appended().lastVersion(), stream));
        }
    }

    private <S, E> List<E> decideAgain(Decider<C, S, E> decider, EventTypes<E> types, S state) {
        try {
            return decider.decide(state, command).stream().map(types::storedAndRead).toList();
        } catch (RuntimeException e) {
            return List.of(); // the earlier command was not rejected
        }
    }
}
