package io.sierra.spring;

import io.sierra.client.ParkedEvents;
import io.sierra.client.Subscription;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.OperationResponseBody;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;

/**
 * An Actuator endpoint that reports processor states and parked events, and triggers retries and
 * rebuilds.
 */
@Endpoint(id = "sierra")
final class SierraEndpoint {
    private static final int MAX_LISTED = 1_000;

    private final Processors processors;

    record Report(Map<String, ProcessorReport> processors) implements OperationResponseBody {}

    record ProcessorReport(
            Subscription.Status status,
            String reason,
            boolean caughtUp,
            int parkedCount,
            List<ParkedEvents.Entry> parked) {}

    SierraEndpoint(Processors processors) {
        this.processors = processors;
    }

    @ReadOperation
    Report report() {
        Map<String, ProcessorReport> all = new TreeMap<>();
        processors
                .states()
                .forEach((name, state) -> {
                    List<ParkedEvents.Entry> parked = processors.parked(name).list();
                    all.put(
                            name,
                            new ProcessorReport(
                                    state.status(),
                                    state.reason(),
                                    processors.hasCaughtUp(name),
                                    parked.size(),
                                    parked.stream().limit(MAX_LISTED).toList()));
                });
        return new Report(all);
    }

    @WriteOperation
    void retry(@Selector String processor, String stream, @Nullable Boolean skipFirst) {
        if (!processors.states().containsKey(processor)
                || processors.parked(processor).list().stream()
                        .noneMatch(entry -> entry.stream().equals(stream))) {
            String reason = "no processor %s has parked stream %s".formatted(processor, stream);
            throw new InvalidEndpointRequestException(reason, reason);
        }
        if (Boolean.TRUE.equals(skipFirst)) {
            processors.parked(processor).skipFirst(stream);
        } else {
            processors.parked(processor).retry(stream);
        }
    }

    /** Requires a JSON body, so that a form on another web site cannot empty a read model. */
    @WriteOperation
    void rebuild(@Selector String processor, @Selector String operation, boolean confirm) {
        if (!operation.equals("rebuild") || !confirm) {
            String reason = "expected the operation rebuild with {\"confirm\": true}";
            throw new InvalidEndpointRequestException(reason, reason);
        }
        try {
            processors.rebuild(processor);
        } catch (IllegalArgumentException e) {
            String reason = String.valueOf(e.getMessage());
            throw new InvalidEndpointRequestException(reason, reason, e);
        }
    }
}
