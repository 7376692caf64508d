package io.sierra.client.internal.group;

import io.sierra.client.Appended;
import io.sierra.client.RefusedException;
import io.sierra.client.internal.connection.RemoteCall;
import io.sierra.client.internal.request.EventLookup;
import io.sierra.client.internal.subscription.ClientContext;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** A consumer group of {@code XREADGROUP}, whose members share the events of one stream. */
record StreamGroup(ClientContext context, ConsumerGroupSettings settings) implements ConsumerGroup {
    @Override
    public GroupMember newMember(String name, GroupMember.Callbacks callbacks) {
        return new GroupConsumer(context, settings, name, callbacks);
    }

    @Override
    public void createNow() {
        try {
            var unused = send(settings.createCommand());
        } catch (RefusedException e) {
            if (!e.code().equals("BUSYGROUP")) {
                throw e;
            }
        }
    }

    /** Sends an idempotent command and waits for the reply. */
    private RespValue send(List<Object> words) {
        return context.dispatcher().call(RemoteCall.of(words, RemoteCall.READ, RespReader::read));
    }

    /** Returns true if the event was delivered and has been acknowledged or parked. */
    @Override
    public boolean isPast(Appended appended) throws IOException {
        if (!appended.stream().equals(settings.stream)) {
            return true;
        }
        UUID last = appended.ids().get(appended.ids().size() - 1);
        Optional<StoredEvent> event = new EventLookup(context.dispatcher()).find(last);
        if (event.isEmpty() || lastDeliveredVersion() < appended.lastVersion()) {
            return false;
        }
        String id = event.get().timestampMillis() + "-" + appended.lastVersion();
        return PendingEntry.listOf(
                        send(List.of("XPENDING", settings.stream, settings.group, id, id, 1)))
                .stream()
                .allMatch(PendingEntry::isParked);
    }

    /** Returns the version of the last event delivered to the group, or -1. */
    private long lastDeliveredVersion() throws IOException {
        RespValue.Dictionary group =
                settings.findGroupIn(send(List.of("XINFO", "GROUPS", settings.stream)));
        return group == null ? -1 : PendingEntry.versionAfter(group.text("last-delivered-id")) - 1;
    }
}
