// Package sierraotel connects the Go client of SierraDB to OpenTelemetry:
//
//	store, err := sierradb.Options{Tracer: sierraotel.Tracer{}}.Connect(url)
//
// The package is a module of its own, so that the client does not depend on OpenTelemetry.
package sierraotel

import (
	"context"
	"errors"
	"fmt"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

const scopeName = "sierradb"

// Tracer implements sierradb.Tracer with the global tracer provider. It always uses the W3C format, whatever the global
// propagator is.
type Tracer struct{}

// TraceContext returns the W3C context of the context's span. Both values are "" if the context has no valid span.
func (Tracer) TraceContext(ctx context.Context) (traceparent, tracestate string) {
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, carrier)
	return carrier["traceparent"], carrier["tracestate"]
}

// StartSpan starts a consumer span in a new trace, with those links that are valid.
func (Tracer) StartSpan(
	ctx context.Context, name string, attributes map[string]any, links []map[string]string,
) (context.Context, func(error)) {
	// Without an SDK, the option WithNewRoot has no effect, and the handler would continue the span of its worker.
	root := trace.ContextWithSpanContext(ctx, trace.SpanContext{})
	ctx, span := otel.Tracer(scopeName).Start(root, name,
		trace.WithSpanKind(trace.SpanKindConsumer),
		trace.WithAttributes(convertAttributes(attributes)...),
		trace.WithLinks(validLinks(links)...))
	return ctx, func(failure error) {
		if failure != nil {
			span.RecordError(failure)
			span.SetAttributes(attribute.String("error.type", errorType(failure)))
			span.SetStatus(codes.Error, failure.Error())
		}
		span.End()
	}
}

func convertAttributes(attributes map[string]any) []attribute.KeyValue {
	var converted []attribute.KeyValue
	for key, value := range attributes {
		if number, isNumber := value.(int); isNumber {
			converted = append(converted, attribute.Int(key, number))
		} else {
			converted = append(converted, attribute.String(key, fmt.Sprint(value)))
		}
	}
	return converted
}

func validLinks(carriers []map[string]string) []trace.Link {
	var links []trace.Link
	for _, carrier := range carriers {
		origin := propagation.TraceContext{}.Extract(context.Background(), propagation.MapCarrier(carrier))
		if link := trace.LinkFromContext(origin); link.SpanContext.IsValid() {
			links = append(links, link)
		}
	}
	return links
}

// errorType names the type of the innermost error, because the types of wrappers do not classify a failure.
func errorType(err error) string {
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return fmt.Sprintf("%T", err)
}
