package sierraotel

import (
	"testing"

	"go.opentelemetry.io/otel/propagation"
)

// The tests with an SDK belong to the example service, so that this module needs only the API.
func TestWithoutAnSDK(t *testing.T) {
	const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	ctx := propagation.TraceContext{}.Extract(t.Context(), propagation.MapCarrier{traceparentKey: traceparent})
	if got := (Tracer{}).Traceparent(ctx); got != traceparent {
		t.Errorf("got the traceparent %q, want %q", got, traceparent)
	}
	handling, end := Tracer{}.StartHandler(ctx, "process emails", traceparent)
	defer end(nil)
	if got := (Tracer{}).Traceparent(handling); got != "" {
		t.Errorf("the handler continues the trace %q", got)
	}
}
