package io.sierra.client;

import io.sierra.client.internal.Utf8;
import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.internal.codec.ValueDigest;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventIds;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.resp.StoredEvent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A request to execute a command, which finds an earlier execution with the same id. */
final class CommandCall<C> {
    private static final int DIGEST_BYTES = 4;

    final String stream;
    final C command;
    final @Nullable CommandId id;

    private final Metadata metadata;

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

    CommandCall(String stream, C command, @Nullable CommandId id, Metadata metadata) {
        this.stream = stream;
        this.command = command;
        this.id = id;
        this.metadata = metadata;
    }

    /** Called after {@code decide}, so that a field that it fills lazily is the same in a retry. */
    Metadata metadataWithDigest() {
        if (id == null) {
            return metadata;
        }
        ValueDigest.Result digest = ValueDigest.of(command);
        return metadata.with(
                digest.isPartial()
                        ? MetadataJsonCodec.PARTIAL_DIGEST
                        : MetadataJsonCodec.COMMAND_DIGEST,
                salted(id.id(), digest));
    }

    /** A partial digest cannot be compared with a full one, which 0.4.0 stored for any command. */
    private boolean differsFrom(Earlier<?> earlier) {
        ValueDigest.Result digest = ValueDigest.of(command);
        String stored = earlier.metadata().get(MetadataJsonCodec.PARTIAL_DIGEST);
        if (stored == null && !digest.isPartial()) {
            stored = earlier.metadata().get(MetadataJsonCodec.COMMAND_DIGEST);
        }
        return id != null && stored != null && !stored.equals(salted(id.id(), digest));
    }

    /** The id is not stored, so as a salt it keeps readers from guessing the command's fields. */
    private static String salted(UUID id, ValueDigest.Result digest) {
        ByteBuffer source = ByteBuffer.allocate(3 * Long.BYTES);
        source.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        source.putLong(digest.hash());
        return HexFormat.of().formatHex(EventIds.sha256(source.array()), 0, DIGEST_BYTES);
    }

    /** Returns what an earlier call with this id has stored, or null. */
    <E> @Nullable Earlier<E> findEarlier(TypedEvents<E> events, EventLookup lookup) {
        if (id == null) {
            return null;
        }
        int keyHash = AppendRequest.keyOf(stream).hash();
        StoredEvent first = lookup.find(EventIds.derive(id.id(), stream, keyHash, 0)).orElse(null);
        if (first == null) {
            return null;
        }
        List<E> produced = new ArrayList<>();
        List<UUID> ids = new ArrayList<>(List.of(first.id()));
        long version = first.version();
        long sequence = first.sequence();
        for (Recorded<E> event : events.read(stream).from(first.version())) {
            int index = (int) (event.version() - first.version());
            if (!event.id().equals(EventIds.derive(id.id(), stream, keyHash, index))) {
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
     * @param before returns an unshared state from before the earlier call
     */
    <S, E> void requireRepeats(
            Earlier<E> earlier, Decider<C, S, E> decider, EventTypes<E> types, Supplier<S> before) {
        if (!differsFrom(earlier)) {
            return;
        }
        S state = before.get();
        List<E> decided;
        try {
            decided = decider.decide(state, command).stream().map(types::storedAndRead).toList();
        } catch (RuntimeException e) {
            decided = List.of(); // the earlier command was not rejected
        }
        if (differsFrom(earlier)
                && !ValueDigest.of(decided).equals(ValueDigest.of(earlier.events()))) {
            throw new IdConflictException(
                    "the CommandId was already used for a different command, which stored version %d of stream %s; a retry must pass the same command"
                            .formatted(earlier.appended().lastVersion(), stream));
        }
    }
}
