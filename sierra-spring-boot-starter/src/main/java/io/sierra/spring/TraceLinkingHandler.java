package io.sierra.spring;

import io.micrometer.observation.Observation;
import io.micrometer.tracing.Link;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.micrometer.tracing.propagation.Propagator;
import io.sierra.client.Metadata;
import io.sierra.client.Recorded;
import io.sierra.spring.ProcessorFactory.Delivery;
import io.sierra.spring.ProcessorFactory.HandlerCallContext;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the W3C trace context in event metadata, and links handler spans to it. They are not child
 * spans, because a new projection may handle an event years after its request. All calls of one
 * {@link Delivery} share a span, so that a rebuild does not flood the exporter.
 */
final class TraceLinkingHandler extends DefaultTracingObservationHandler
        implements TypedEventsBeanFactory.TraceMetadataEnricher {
    private static final String PARENT_KEY = "traceparent";
    private static final String STATE_KEY = "tracestate";
    private static final Pattern PARENT =
            Pattern.compile("00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})");

    /** OpenTelemetry's default limit of links per span. */
    private static final int MAX_LINKS = 128;

    private final Propagator propagator;
    private final boolean isOpenTelemetry;

    TraceLinkingHandler(Tracer tracer, Propagator propagator) {
        super(tracer);
        this.propagator = propagator;
        this.isOpenTelemetry =
                tracer.getClass().getName().equals("io.micrometer.tracing.otel.bridge.OtelTracer");
    }

    @Override
    public Metadata apply(Metadata metadata) {
        TraceContext span = getTracer().currentTraceContext().context();
        if (span == null
                || span.traceId().isEmpty()
                || metadata.entries().containsKey(PARENT_KEY)) {
            return metadata;
        }
        String trace = "0".repeat(Math.max(0, 32 - span.traceId().length())) + span.traceId();
        String flags = Boolean.TRUE.equals(span.sampled()) ? "01" : "00";
        Metadata traced =
                metadata.with(PARENT_KEY, String.join("-", "00", trace, span.spanId(), flags));
        String state = stateOf(span);
        return state.isEmpty() ? traced : traced.with(STATE_KEY, state);
    }

    /** Returns the trace state, which Micrometer exposes only through propagation. */
    private String stateOf(TraceContext span) {
        Map<String, String> headers = new HashMap<>();
        propagator.inject(span, headers, (carrier, key, value) -> headers.put(key, value));
        return headers.getOrDefault(STATE_KEY, "");
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof HandlerCallContext;
    }

    @Override
    public void onStart(Observation.Context context) {
        Delivery delivery = ((HandlerCallContext) context).delivery;
        Span span = delivery.shared().computeIfAbsent(Span.class, key -> startSpan(delivery));
        getTracingContext(context).setSpan(span);
    }

    @Override
    public void onStop(Observation.Context context) {
        Throwable failure = context.getError();
        if (failure != null) {
            getRequiredSpan(context).tag("error.type", failure.getClass().getName());
        }
        if (failure != null || ((HandlerCallContext) context).isLast) {
            super.onStop(context);
        }
    }

    private Span startSpan(Delivery delivery) {
        List<Recorded<Object>> events = delivery.events();
        Span.Builder span =
                getTracer()
                        .spanBuilder()
                        .setNoParent()
                        .kind(Span.Kind.CONSUMER)
                        .tag("messaging.system", "sierradb")
                        .tag("messaging.operation.name", "process")
                        .tag("messaging.operation.type", "process")
                        .tag("messaging.consumer.group.name", delivery.handler().name());
        if (delivery.handler().isProjection) {
            span.tag("messaging.batch.message_count", events.size());
        } else {
            span.tag("messaging.message.id", events.get(0).id().toString());
        }
        linksTo(events).forEach(span::addLink);
        return span.start();
    }

    private Collection<Link> linksTo(List<Recorded<Object>> events) {
        Map<String, Link> links = new LinkedHashMap<>();
        for (Recorded<Object> event : events) {
            Map<String, String> metadata = event.metadata().entries();
            Matcher parent = PARENT.matcher(metadata.getOrDefault(PARENT_KEY, ""));
            if (parent.matches() && links.size() < MAX_LINKS) {
                links.computeIfAbsent(parent.group(), key -> new Link(contextOf(parent, metadata)));
            }
        }
        return links.values();
    }

    private TraceContext contextOf(Matcher parent, Map<String, String> metadata) {
        if (isOpenTelemetry) {
            return OpenTelemetryContexts.extract(metadata);
        }
        boolean isSampled = (Integer.parseInt(parent.group(3), 16) & 1) == 1;
        return getTracer()
                .traceContextBuilder()
                .traceId(parent.group(1))
                .spanId(parent.group(2))
                .sampled(isSampled)
                .build();
    }
}
