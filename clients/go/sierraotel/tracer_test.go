package sierraotel

import (
	"testing"

	"go.opentelemetry.io/otel/propagation"
)

// The tests with an SDK belong to the example service, so that this module needs only the API.
func TestWithoutAnSDK(t *testing.T) {
	const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	ctx := propagation.TraceContext{}.Extract(t.Context(), propagation.MapCarrier{"traceparent": traceparent, "tracestate": "vendor=abc"})
	if got, state := (Tracer{}).TraceContext(ctx); got != traceparent || state != "vendor=abc" {
		t.Errorf("got the traceparent %q and the tracestate %q", got, state)
	}
	handling, end := Tracer{}.StartSpan(ctx, "process emails", nil, []map[string]string{{"traceparent": traceparent}})
	defer end(nil)
	if got, _ := (Tracer{}).TraceContext(handling); got != "" {
		t.Errorf("the handler continues the trace %q", got)
	}
}
