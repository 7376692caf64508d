package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Choices;
import io.sierra.client.test.runtime.Scheduler;
import io.sierra.server.testing.RespReply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** A member that polls with {@code EFEED}, possibly through a load balancer. */
final class PollingWorker extends Worker {
    private final int pollsPerMove = Choices.oneOf(List.of(2, 3, 1_000));
    private final RetryChecker retries;
    private final HoldTracker holds;
    private Connection connection;
    private String token = "";
    private List<Delivery> page = List.of();

    PollingWorker(String name, Model model, Cluster cluster) {
        super(name, model, cluster);
        retries = new RetryChecker(model);
        holds = new HoldTracker(name, model);
        model.holds.add(holds);
        connection = cluster.connect();
    }

    @Override
    void run() {
        while (!isStopping) {
            long polledMillis = System.currentTimeMillis();
            RespReply reply =
                    poll("BLOCK", holds.isEmpty() ? model.setup.timeoutMillis() / 2 : 200);
            holds.onReply(polledMillis);
            List<TrackedEvent> events =
                    reply.events().stream()
                            .map(RespReply::elements)
                            .map(fields ->
                                    model.find(fields.get(0).string(), fields.get(1).number()))
                            .toList();
            model.note("%s receives %s", name, events);
            page = events.stream().map(event -> model.deliver(name, event)).toList();
            token = reply.get("token").string();
            retries.onPage(events, polledMillis);
            if (!page.isEmpty() && !tryProcessPage()) {
                crash();
            }
            model.onFinished(name);
        }
        holds.clear();
        var _ = poll("LEAVE");
        connection.close();
    }

    /** Acknowledges the page, and repeats the poll until a reply arrives. */
    private RespReply poll(Object... options) {
        List<Object> command =
                new ArrayList<>(List.of("EFEED", "GROUP", Setup.GROUP, name, "ACK", token));
        for (Delivery delivery : page) {
            delivery.onSent();
            List<Object> arguments = delivery.outcome().rejectArguments();
            if (!arguments.isEmpty()) {
                Collections.addAll(
                        command, "REJECT", delivery.event.partitionId, delivery.event.sequence);
                command.addAll(arguments);
            }
        }
        Collections.addAll(command, "STREAMPREFIX", Model.STREAM_PREFIX, "COUNT", pageSize);
        Collections.addAll(command, "FIELDS", 2, "stream_id", "stream_version");
        Collections.addAll(command, options);
        command.addAll(holds.nextOptions());
        while (true) {
            if (!connection.isOpen() || (!page.isEmpty() && Choices.oneIn(pollsPerMove))) {
                connection.close();
                connection = cluster.connect();
            }
            model.note("%s polls %s with %s %s", name, connection, page, options[0]);
            RespReply reply = connection.call(command);
            if (reply.isError()) {
                model.onError(name, reply);
                failSoleAndHeldEvents();
            } else if (model.setup.hasFaults() && !page.isEmpty() && Choices.oneIn(100)) {
                model.onFault(name + " loses a reply", /* durationMillis= */ 0);
            } else {
                page.forEach(Delivery::onConfirmed);
                return reply;
            }
            model.onUnseenDelivery();
            Scheduler.sleep(200);
        }
    }

    /** Returns false if the worker crashes. */
    private boolean tryProcessPage() {
        switch (takeIncident()) {
            case NONE -> {}
            case SLOW_HANDLER -> extendPage();
            case HANG -> {
                failSoleAndHeldEvents();
                hang();
            }
            case CRASH -> {
                return false;
            }
        }
        Set<String> rejected = new HashSet<>();
        for (Delivery delivery : page) {
            if (!rejected.contains(delivery.event.stream)) {
                if (holds.tryHold(delivery.event)) {
                    delivery.end(Outcome.RELEASE);
                } else {
                    process(delivery);
                }
                if (delivery.outcome() == Outcome.CRASH) {
                    return false;
                }
                if (delivery.outcome() != Outcome.SUCCESS) {
                    rejected.add(delivery.event.stream);
                }
            }
        }
        return true;
    }

    /** Keeps the page for longer than the member timeout, which the group must report. */
    private void extendPage() {
        long startMillis = System.currentTimeMillis();
        int millis = model.setup.timeoutMillis() + 1_500;
        model.note("%s extends its page", name);
        if (model.setup.hasFaults()) {
            failSoleAndHeldEvents(); // a fault can void the extension
        }
        var _ = connection.call("EGROUP", Setup.GROUP, "EXTEND", name, 2 * millis);
        Scheduler.sleep(millis);
        RespReply groups = connection.call("ESUBS", "GROUPS");
        if (model.isFaultlessSince(startMillis)) {
            boolean hangs =
                    groups.elements().getFirst().get("members").elements().stream()
                            .anyMatch(member ->
                                    member.get("name").string().equals(name)
                                            && member.map().containsKey("hang"));
            Rule.VISIBLE_WORK.check(hangs, name, "is not reported as hanging");
        } else {
            model.onFault(name + " may have lost its extension", /* durationMillis= */ 0);
        }
    }

    /** Forgets the page, and restarts under the same name. */
    private void crash() {
        int millis = Choices.oneIn(8) ? model.setup.timeoutMillis() + 500 : 100;
        model.onFault(name + " crashes", millis);
        failSoleAndHeldEvents();
        holds.clear();
        page = List.of();
        token = "";
        connection.close();
        Scheduler.sleep(millis);
    }

    private void failSoleAndHeldEvents() {
        holds.fail();
        if (page.size() == 1) {
            page.getFirst().fail();
        }
    }
}
