package io.sierra.client.internal.request;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One reply to the scan of a query. Its numbers are stream versions, or else partition sequences.
 *
 * @param start the number at which the scan started; {@link #NEWEST} for the newest event
 * @param events the visible events, without erased events and events of other tags
 * @param first the number of the first event, visible or not; -1 if there is none
 * @param last the number of the last event, visible or not; -1 if there is none
 * @param lastId the id of the last event, visible or not; null if there is none
 * @param count the number of events, visible or not
 * @param next the start of the next page; null on the last page
 * @param generation null unless the scan had the option {@code CONSISTENT}
 */
public record ScanPage(
        long start,
        List<StoredEvent> events,
        long first,
        long last,
        @Nullable UUID lastId,
        long count,
        @Nullable Long next,
        @Nullable StreamGeneration generation) {
    public static final long NEWEST = Long.MAX_VALUE;

    /** Reads the reply to a scan with {@link CompactScanFormat#OPTION}. */
    public static ScanPage read(
            RespReader in,
            ScanTarget target,
            long start,
            boolean isBackwards,
            Predicate<StoredEvent> isVisible)
            throws IOException {
        boolean hasMore = false;
        long first = -1;
        long last = -1;
        UUID lastId = null;
        long count = 0;
        List<StoredEvent> events = new ArrayList<>();
        long next = -1;
        long begins = -1;
        long firstVersion = -1;
        long lastVersion = -1;
        for (long fields = in.number(); fields > 0; fields--) {
            switch (in.text()) {
                case "has_more" -> hasMore = in.read().equals(new RespValue.Bool(true));
                case "events" -> {
                    for (long remaining = in.number(); remaining > 0; remaining--) {
                        StoredEvent event = CompactScanFormat.read(in);
                        last = target.numberOf(event);
                        lastId = event.id();
                        if (count++ == 0) {
                            first = last;
                        }
                        if (isVisible.test(event)) {
                            events.add(event);
                        }
                    }
                }
                case "next" -> next = EventLookup.readVersion(in);
                case "begins" -> begins = in.number();
                case "first_version" -> firstVersion = EventLookup.readVersion(in);
                case "last_version" -> lastVersion = EventLookup.readVersion(in);
                default -> in.skip();
            }
        }
        if (next < 0 && last >= 0) {
            next = isBackwards ? last - 1 : last + 1;
        }
        return new ScanPage(
                start,
                events,
                first,
                last,
                lastId,
                count,
                hasMore && next >= 0 ? next : null,
                begins < 0 ? null : StreamGeneration.ofBounds(begins, firstVersion, lastVersion));
    }

    /** Returns at most {@code limit} of the visible events. */
    public List<StoredEvent> upTo(long limit) {
        return events.subList(0, (int) Math.min(limit, events.size()));
    }

    public boolean hasHiddenEvents() {
        return events.size() < count;
    }
}
