package io.sierra.consumers.groups.state;

import static io.sierra.storage.read.EventFieldCopier.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.consumer.StreamPrefixes;
import io.sierra.storage.read.EventView;
import java.util.List;

/**
 * Selects the events that a consumer group receives, by event name and by stream id prefix.
 *
 * @param names sorted; empty selects all names
 * @param streamPrefix empty selects all streams. Several prefixes are joined by an unpaired
 *     surrogate
 */
public record GroupFilter(List<String> names, String streamPrefix) {
    public static final GroupFilter ALL = new GroupFilter(List.of(), "");

    /** Returns the prefixes, of which an EFEED group may have several. */
    public StreamPrefixes prefixes() {
        return StreamPrefixes.split(streamPrefix);
    }

    public boolean matches(EventView event) {
        return prefixes().match(streamIdOf(event).toString())
                && (names.isEmpty() || names.contains(new String(event.storedName(), UTF_8)));
    }

    /** Describes the filter in an error message. */
    @Override
    public String toString() {
        return (names.isEmpty() ? "all names" : "the names " + String.join(", ", names))
                + (streamPrefix.isEmpty()
                        ? " in all streams"
                        : " with the stream prefix " + prefixes());
    }
}
