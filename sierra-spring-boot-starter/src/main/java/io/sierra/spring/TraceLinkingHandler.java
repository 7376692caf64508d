package io.sierra.spring;

import io.micrometer.observation.Observation;
import io.micrometer.tracing.Link;
import io.micrometer.tracing.Span;
import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.Tracer;
import io.micrometer.tracing.handler.DefaultTracingObservationHandler;
import io.sierra.client.Metadata;
import io.sierra.spring.ProcessorFactory.HandlerCallContext;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the W3C {@code traceparent} in event metadata, and links handler spans to it. They are not
 * child spans, because a new projection may handle an event years after its request.
 */
final class TraceLinkingHandler extends DefaultTracingObservationHandler
        implements TypedEventsBeanFactory.TraceMetadataEnricher {
    private static final String KEY = "traceparent";
    private static final Pattern PARENT =
            Pattern.compile("00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})");

    /** OpenTelemetry's default limit of links per span. */
    private static final int MAX_LINKS = 128;

    TraceLinkingHandler(Tracer tracer) {
        super(tracer);
    }

    @Override
    public Metadata apply(Metadata metadata) {
        TraceContext span = getTracer().currentTraceContext().context();
        if (span == null || span.traceId().isEmpty() || metadata.entries().containsKey(KEY)) {
            return metadata;
        }
        String trace = "0".repeat(Math.max(0, 32 - span.traceId().length())) + span.traceId();
        String flags = Boolean.TRUE.equals(span.sampled()) ? "01" : "00";
        return metadata.with(KEY, String.join("-", "00", trace, span.spanId(), flags));
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
        return context instanceof HandlerCallContext;
    }

    @Override
    public void onStart(Observation.Context context) {
        Span.Builder span = getTracer().spanBuilder().setNoParent().kind(Span.Kind.CONSUMER);
        ((HandlerCallContext) context)
                .events.stream()
                        .map(event -> event.metadata().entries().getOrDefault(KEY, ""))
                        .distinct()
                        .map(PARENT::matcher)
                        .filter(Matcher::matches)
                        .limit(MAX_LINKS)
                        .forEach(parent -> span.addLink(linkTo(parent)));
        getTracingContext(context).setSpan(span.start());
    }

    private Link linkTo(Matcher parent) {
        boolean isSampled = (Integer.parseInt(parent.group(3), 16) & 1) == 1;
        return new Link(
                getTracer()
                        .traceContextBuilder()
                        .traceId(parent.group(1))
                        .spanId(parent.group(2))
                        .sampled(isSampled)
                        .build());
    }
}
