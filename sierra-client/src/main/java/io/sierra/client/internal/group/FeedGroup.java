package io.sierra.client.internal.group;

import io.sierra.client.Appended;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraException;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.group.FeedPage.StreamKey;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.request.ScanTarget;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A consumer group of {@code EFEED}, whose members share the partitions of the store. */
final class FeedGroup implements ConsumerGroup {
    private static final System.Logger LOG = System.getLogger("io.sierra.client");

    /** For this many streams, {@link #isPast} knows the last acknowledged event. */
    private static final int RECENT_STREAMS = 10_000;

    private final ClientContext context;
    private final ConsumerGroupSettings settings;

    /** The last acknowledged version of each stream, oldest first. Guarded by itself. */
    private final Map<StreamKey, Long> acknowledged = new LinkedHashMap<>();

    /** Guarded by this. */
    private boolean isConfigured;

    record Info(long filterVersion, long members, long maxDeliveries, long backoffMillis) {}

    FeedGroup(ClientContext context, ConsumerGroupSettings settings) {
        this.context = context;
        this.settings = settings;
    }

    ConsumerGroupSettings settings() {
        return settings;
    }

    @Override
    public GroupMember newMember(String name, GroupMember.Callbacks callbacks) {
        return new FeedMember(context, this, name, callbacks);
    }

    @Override
    public void createNow() {
        List<Object> words = new ArrayList<>(settings.pollCommand("creator-" + UUID.randomUUID()));
        words.add("LEAVE");
        try {
            configure();
            var unused = send(words.toArray());
        } catch (IOException | RefusedException e) {
            LOG.log(Level.DEBUG, "the first poll of {0} repeats this error: {1}", settings, e);
        }
    }

    /**
     * Creates a missing group with the options that the application has set, because a poll cannot
     * set the backoff. Warns if an existing group has other values.
     */
    synchronized void configure() throws IOException {
        if (isConfigured || !(settings.hasMaxDeliveries || settings.hasRetryAfter)) {
            return;
        }
        try {
            Info info = lookUp();
            if (info != null) {
                warnIfDifferent(info);
            } else if (settings.hasRetryAfter) {
                var unused =
                        send(
                                configuration(settings.maxDeliveries, settings.firstPauseMillis)
                                        .toArray());
            }
        } catch (RefusedException e) {
            LOG.log(
                    Level.WARNING,
                    "cannot check or set the options of {0}: {1}",
                    settings,
                    e.getMessage());
        } catch (SierraException e) {
            throw new IOException(e.getMessage(), e);
        }
        isConfigured = true;
    }

    private void warnIfDifferent(Info info) {
        long limit = settings.hasMaxDeliveries ? settings.maxDeliveries : info.maxDeliveries;
        long backoff = settings.hasRetryAfter ? settings.firstPauseMillis : info.backoffMillis;
        if (limit != info.maxDeliveries || backoff != info.backoffMillis) {
            LOG.log(
                    Level.WARNING,
                    "{0} exists, and keeps its delivery limit and backoff. To change them, run:"
                            + " {1}",
                    settings,
                    String.join(" ", configuration(limit, backoff)));
        }
    }

    private List<String> configuration(long maxDeliveries, long backoffMillis) {
        return List.of(
                "EGROUP",
                settings.group,
                "MAXDELIVERIES",
                Long.toString(maxDeliveries),
                "BACKOFF",
                Long.toString(backoffMillis));
    }

    /** Returns null if the group does not exist. */
    @Nullable Info lookUp() throws IOException {
        try {
            RespValue.Dictionary info = send("EGROUP", settings.group, "INFO").asDictionary();
            return new Info(
                    info.number("filter_version"),
                    info.number("members"),
                    info.number("max_deliveries"),
                    info.number("backoff"));
        } catch (RefusedException e) {
            if (e.code().equals("NOTFOUND")) {
                return null;
            }
            throw e;
        }
    }

    /** Lets a member keep its page. Returns false if the group has removed the member. */
    boolean extend(String member) {
        try {
            return send("EGROUP", settings.group, "EXTEND", member, settings.claimMillis).asNumber()
                    != 0;
        } catch (IOException | RuntimeException e) {
            LOG.log(
                    Level.WARNING,
                    "cannot extend a page of {0}, so another worker may also receive its events:"
                            + " {1}",
                    settings,
                    e.getMessage());
            return true;
        }
    }

    private RespValue send(Object... words) {
        return context.dispatcher()
                .call(RemoteCall.of(List.of(words), RemoteCall.READ, RespReader::read));
    }

    void onAcknowledged(List<StoredEvent> events) {
        synchronized (acknowledged) {
            for (StoredEvent event : events) {
                acknowledged.remove(StreamKey.of(event));
                acknowledged.put(StreamKey.of(event), event.version());
                if (acknowledged.size() > RECENT_STREAMS) {
                    acknowledged.remove(acknowledged.keySet().iterator().next());
                }
            }
        }
    }

    /** Knows only this instance's progress, because the group's checkpoints are internal. */
    @Override
    public boolean isPast(Appended appended) {
        if (!settings.prefixes.match(appended.stream())) {
            return true;
        }
        long last;
        synchronized (acknowledged) {
            last =
                    acknowledged.getOrDefault(
                            new StreamKey(appended.partition(), appended.stream()), -1L);
        }
        if (last >= appended.lastVersion()) {
            return true;
        }
        StoredEvent selected = lastSelectedOf(appended);
        return selected == null || last >= selected.version();
    }

    /**
     * Returns the last selected event that an append has added to its stream, or null. A repeated
     * request knows only the id of its receipt, but its events have one timestamp.
     */
    private @Nullable StoredEvent lastSelectedOf(Appended appended) {
        EventLookup lookup = new EventLookup(context.dispatcher());
        ScanTarget log =
                ScanTarget.ofStream(appended.stream(), AppendRequest.keyOf(appended.stream()));
        StoredEvent last = lookup.at(log, appended.lastVersion());
        StoredEvent event = last;
        while (last != null
                && event != null
                && (event.timestampMillis() == last.timestampMillis()
                        || appended.ids().contains(event.id()))) {
            if (settings.selects(event.name())) {
                return event;
            }
            event = event.version() == 0 ? null : lookup.at(log, event.version() - 1);
        }
        return null;
    }
}
