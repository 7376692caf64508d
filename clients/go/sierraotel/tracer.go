// Package sierraotel connects the Go client of SierraDB to OpenTelemetry:
//
//	store, err := sierradb.Options{Tracer: sierraotel.Tracer{}}.Connect(url)
//
// The package is a module of its own, so that the client does not depend on OpenTelemetry.
package sierraotel

import (
	"context"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

const (
	scopeName      = "sierradb"
	traceparentKey = "traceparent"
)

// Tracer implements sierradb.Tracer with the global tracer provider. It always uses the W3C format, whatever the global
// propagator is.
type Tracer struct{}

// Traceparent returns the traceparent of the context's span, or "" if the context has no valid span.
func (Tracer) Traceparent(ctx context.Context) string {
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, carrier)
	return carrier[traceparentKey]
}

// StartHandler starts a consumer span in a new trace. The span links to the traceparent in link, if that is valid.
func (Tracer) StartHandler(ctx context.Context, name, link string) (context.Context, func(error)) {
	options := []trace.SpanStartOption{trace.WithSpanKind(trace.SpanKindConsumer)}
	origin := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier{traceparentKey: link})
	if linked := trace.LinkFromContext(origin); linked.SpanContext.IsValid() {
		options = append(options, trace.WithLinks(linked))
	}
	// Without an SDK, the option WithNewRoot has no effect, and the handler would continue the span of its worker.
	root := trace.ContextWithSpanContext(ctx, trace.SpanContext{})
	ctx, span := otel.Tracer(scopeName).Start(root, name, options...)
	return ctx, func(failure error) {
		if failure != nil {
			span.RecordError(failure)
			span.SetStatus(codes.Error, failure.Error())
		}
		span.End()
	}
}
