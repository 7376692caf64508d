package io.sierra.client.test.groups;

import io.sierra.client.test.runtime.Scheduler;
import io.sierra.server.testing.RespReply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A member that subscribes with {@code EPSUB}, and acknowledges each event. */
final class SubscribingWorker extends Worker {
    /** The last cursor to skip in each rejected stream. */
    private final Map<String, Long> skipped = new HashMap<>();

    SubscribingWorker(String name, Model model, Cluster cluster) {
        super(name, model, cluster);
    }

    @Override
    void run() {
        while (!isStopping) {
            Connection connection = cluster.connect();
            model.note("%s subscribes on %s", name, connection);
            var _ = connection.call("HELLO", 3);
            RespReply id =
                    connection.call(
                            "EPSUB",
                            "*",
                            "FROM",
                            0,
                            "WINDOW",
                            Math.min(pageSize, 8),
                            "WITH",
                            "STREAMPREFIX",
                            Model.STREAM_PREFIX,
                            "GROUP",
                            Setup.GROUP);
            if (id.isError()) {
                model.onError(name, id);
            } else {
                consume(connection, id.string());
            }
            model.onFinished(name);
            model.onUnseenDelivery();
            connection.close();
            Scheduler.sleep(100);
        }
    }

    private void consume(Connection connection, String id) {
        skipped.clear();
        boolean isMember = true;
        while (isMember) {
            Scheduler.await(
                    () -> isStopping || !connection.isOpen() || !connection.pushes.isEmpty());
            if (connection.pushes.isEmpty()) {
                return;
            }
            List<RespReply> push = connection.pushes.remove().elements();
            isMember =
                    switch (push.getFirst().string()) {
                        case "message" ->
                                tryProcess(
                                        connection,
                                        id,
                                        push.get(2).number(),
                                        model.find(push.get(3).map()));
                        case "error" -> false;
                        default -> true;
                    };
        }
    }

    /** Returns false if the subscription must end. */
    private boolean tryProcess(Connection connection, String id, long cursor, TrackedEvent event) {
        model.note("%s receives %s at cursor %d", name, event, cursor);
        if (cursor <= skipped.getOrDefault(event.stream, -1L)) {
            return !connection.call("EACK", id, cursor).isError();
        }
        Delivery delivery = model.deliver(name, event);
        Incident current = takeIncident();
        if (current == Incident.HANG) {
            model.onUnseenDelivery();
            hang();
        }
        process(delivery);
        if (current == Incident.CRASH || delivery.outcome() == Outcome.CRASH) {
            model.onFault(name + " crashes", /* durationMillis= */ 0);
            return false;
        }
        model.onFinished(name);
        return tryAcknowledge(connection, id, cursor, delivery)
                && delivery.outcome() != Outcome.RELEASE;
    }

    private boolean tryAcknowledge(
            Connection connection, String id, long cursor, Delivery delivery) {
        List<Object> command = new ArrayList<>(List.of("EACK", id, cursor));
        List<Object> arguments = delivery.outcome().rejectArguments();
        if (!arguments.isEmpty()) {
            command.add("REJECT");
            command.addAll(arguments);
        }
        model.note("%s sends %s", name, delivery);
        delivery.onSent();
        RespReply reply = connection.call(command);
        if (reply.isError()) {
            model.onError(name, reply);
            return false;
        }
        delivery.onConfirmed();
        if (!arguments.isEmpty()) {
            skipped.put(delivery.event.stream, reply.number());
        }
        return true;
    }
}
