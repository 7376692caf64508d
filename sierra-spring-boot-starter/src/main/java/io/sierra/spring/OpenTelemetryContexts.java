package io.sierra.spring;

import io.micrometer.tracing.TraceContext;
import io.micrometer.tracing.otel.bridge.OtelTraceContext;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.propagation.W3CTraceContextPropagator;
import io.opentelemetry.context.Context;
import io.opentelemetry.context.propagation.TextMapGetter;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads a trace context together with its {@code tracestate}, which Micrometer's own builder cannot
 * set. A separate class, so that it is loaded only if the application uses OpenTelemetry.
 */
final class OpenTelemetryContexts {
    private static final TextMapGetter<Map<String, String>> GETTER =
            new TextMapGetter<>() {
                @Override
                public Iterable<String> keys(Map<String, String> metadata) {
                    return metadata.keySet();
                }

                @Override
                public @Nullable String get(@Nullable Map<String, String> metadata, String key) {
                    return metadata == null ? null : metadata.get(key);
                }
            };

    private OpenTelemetryContexts() {}

    static TraceContext extract(Map<String, String> metadata) {
        Context context =
                W3CTraceContextPropagator.getInstance().extract(Context.root(), metadata, GETTER);
        return OtelTraceContext.fromOtel(Span.fromContext(context).getSpanContext());
    }
}
