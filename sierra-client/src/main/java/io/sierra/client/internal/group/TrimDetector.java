package io.sierra.client.internal.group;

import io.sierra.client.ExpiredEventsException;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Finds the trimmed events that a member of an {@code XREADGROUP} group would skip. It checks
 * before each read, because the read would move the group past the gap. Not thread-safe.
 */
final class TrimDetector {
    private final ConsumerGroupSettings settings;

    /** The group has delivered the versions before this one. */
    private long deliveredEnd;

    TrimDetector(ConsumerGroupSettings settings) {
        this.settings = settings;
    }

    /** Returns the failure if the group's next event is trimmed, or null. */
    @Nullable ExpiredEventsException findBeforeNextEvent(ConsumerConnection server)
            throws IOException {
        RespValue.Dictionary stream = settings.gaps.allowsAll() ? null : server.streamInfo();
        if (stream == null || firstVersionOf(stream) <= deliveredEnd) {
            return null;
        }
        RespValue.Dictionary group = settings.findGroupIn(server.groupsInfo());
        // An operator can set the last delivered id to one of no entry, so the lag must agree.
        if (group == null || group.number("lag") < stream.number("length")) {
            deliveredEnd = firstVersionOf(stream);
            return null;
        }
        deliveredEnd = PendingEntry.versionAfter(group.text("last-delivered-id"));
        return gap(deliveredEnd, firstVersionOf(stream));
    }

    /** Returns the failure if a delivered event was trimmed before it was read, or null. */
    @Nullable ExpiredEventsException findAt(PendingEntry entry, ConsumerConnection server)
            throws IOException {
        RespValue.Dictionary stream = settings.gaps.allowsAll() ? null : server.streamInfo();
        return stream == null
                ? null
                : gap(PendingEntry.versionOf(entry.id()), firstVersionOf(stream));
    }

    /** Returns the first version that is not trimmed. */
    private static long firstVersionOf(RespValue.Dictionary stream) throws IOException {
        String id = stream.text("recorded-first-entry-id");
        return stream.number("length") == 0
                ? stream.number("entries-added")
                : PendingEntry.versionOf(id);
    }

    private @Nullable ExpiredEventsException gap(long first, long end) {
        return first >= end
                ? null
                : new ExpiredEventsException(
                        "%s has stopped, because events %d to %d were trimmed before it handled them. To skip them, call allowExpired()"
                                .formatted(settings, first, end - 1));
    }
}
