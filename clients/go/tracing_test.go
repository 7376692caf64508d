package sierradb

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"
)

// A fakeTracer has a new span at each call, and records the handlers' spans. It is for one goroutine at a time.
type fakeTracer struct {
	isSilent   bool
	calls      int
	tracestate string
	attributes map[string]any // of the last span
	spans      []string
}

func (f *fakeTracer) TraceContext(context.Context) (string, string) {
	if f.isSilent {
		return "", ""
	}
	f.calls++
	return fmt.Sprintf("00-trace-span%d-01", f.calls), f.tracestate
}

func (f *fakeTracer) StartSpan(
	ctx context.Context, name string, attributes map[string]any, links []map[string]string,
) (context.Context, func(error)) {
	f.attributes = attributes
	return ctx, func(failure error) { f.spans = append(f.spans, fmt.Sprint(name, "|", links, "|", failure)) }
}

func TestTracestateAccompaniesItsTraceparent(t *testing.T) {
	trace := Options{Tracer: &fakeTracer{tracestate: "vendor=abc"}}.applyTo(scriptedStore()).captureTrace(t.Context())
	equal(t, trace.mergeInto(""), `{"correlation_id":"trace","traceparent":"00-trace-span1-01","tracestate":"vendor=abc"}`)
	equal(t, trace.mergeInto(`{"traceparent":"own"}`), `{"traceparent":"own","correlation_id":"trace"}`)
}

func TestLinksAreDistinctAndLimited(t *testing.T) {
	events := []Event{{}}
	for i := range 4 * maxLinks {
		events = append(events, Event{Metadata: fmt.Appendf(nil, `{"traceparent":"%d","tracestate":"s"}`, i/2)})
	}
	links := linksTo(events)
	equal(t, len(links), maxLinks)
	equal(t, links[1], map[string]string{traceparentKey: "1", tracestateKey: "s"})
}

func TestTraceIsMergedOnlyIntoObjects(t *testing.T) {
	trace := traceMetadata{correlationKey: `"ö`, traceparentKey: "t"}
	const entries = `"correlation_id":"\"ö","traceparent":"t"`
	for _, test := range []struct {
		event NewEvent
		want  string
	}{
		{NewEvent{}, "{" + entries + "}"},
		{NewEvent{Metadata: map[string]int(nil)}, "{" + entries + "}"},
		{NewEvent{Metadata: struct{}{}}, "{" + entries + "}"},
		{NewEvent{Metadata: struct{ N int64 }{1<<53 + 1}}, `{"N":9007199254740993,` + entries + "}"},
		{NewEvent{Metadata: json.RawMessage(` { "correlation_id": null } `)}, `{"correlation_id":null,"traceparent":"t"}`},
		{NewEvent{Metadata: []byte("{}")}, "{}"},
		{NewEvent{Metadata: []byte{}}, ""},
		{NewEvent{Metadata: []int{1}}, "[1]"},
		{NewEvent{Metadata: "{}"}, `"{}"`},
		{NewEvent{ID: newUUID()}, ""},
	} {
		equal(t, must(trace.newWrite("a", test.event)).metadata, test.want)
	}
}

func TestServerTraceIsCapturedOncePerCall(t *testing.T) {
	plain := newFixture(t)
	f := plain
	f.Store = must(Options{Tracer: &fakeTracer{}}.Connect(f.url))
	defer f.Close()
	f.fill(3)
	options := ExecuteOptions{Key: f.key, Fingerprint: []byte("body"), Metadata: map[string]string{"correlation_id": "own"}}
	must(Execute(f.ctx, f.Store, options, func(tx *Tx) (int, error) {
		if len(must(Fold(tx, f.stream, noneSeen, collect, everyThree))) == 3 {
			plain.fill(1)
		}
		tx.Append(f.stream, added)
		tx.SetDeadlineAt(f.other, time.Now().Add(-time.Hour), added)
		return 0, nil
	}))
	plain.call("ELATER", "NEVER", f.other) // fires the due deadline first

	metadata := func(stream string, version int) string { return string(must(f.Read(f.ctx, stream))[version].Metadata) }
	equal(t, metadata(f.stream, 2), `{"correlation_id":"trace","traceparent":"00-trace-span1-01"}`)
	equal(t, metadata(f.stream, 3), "")
	for _, got := range []string{metadata(f.stream, 4), metadata(f.other, 0), metadata(f.key, 0)} {
		equal(t, got, `{"correlation_id":"own","traceparent":"00-trace-span2-01"}`)
	}
	equal(t, strings.Contains(metadata(f.stream+"~", 0), "trace"), false)
}

func TestHandlersContinueTheCorrelation(t *testing.T) {
	store := Options{Tracer: &fakeTracer{isSilent: true}}.applyTo(scriptedStore())
	equal(t, store.captureTrace(t.Context()), traceMetadata{})
	for metadata, correlation := range map[string]string{
		`{"correlation_id":"größe","traceparent":7}`: "größe",
		`{"correlation_id":7}`:                       "id",
		`{"Correlation_ID":"other"}`:                 "id",
		"[]":                                         "id",
		"\xff":                                       "id",
		"":                                           "id",
	} {
		ctx, _ := store.startEventSpan(t.Context(), "g", Event{ID: "id", Metadata: []byte(metadata)})
		equal(t, store.captureTrace(ctx), traceMetadata{correlationKey: correlation, causationKey: "id"})
	}
}

func TestWorkerSpansRecordFailures(t *testing.T) {
	tracer, reason := &fakeTracer{}, errors.New("reason")
	store := Options{Tracer: tracer}.applyTo(scriptedStore())
	for _, result := range []func() error{
		func() error { return nil },
		func() error { return fmt.Errorf("later: %w", Delay(time.Second, reason)) },
		func() error { return Park(reason) },
		func() error { panic("boom") },
		func() error { runtime.Goexit(); return nil },
	} {
		pool := newHandlerPool(t.Context(), t.Context(), store, "g", WorkOptions{}, func(ctx context.Context, _ Event) error {
			equal(t, store.captureTrace(ctx)[causationKey], "id")
			return result()
		})
		pool.begin(Event{ID: "id", Metadata: []byte(`{"traceparent":"t"}`)})
		<-pool.finished
	}
	equal(t, strings.ReplaceAll(strings.Join(tracer.spans, ", "), "process g|[map[traceparent:t tracestate:]]|", ""),
		"<nil>, <nil>, reason, panic: boom, "+errHandlerExited.Error())
	equal(t, tracer.attributes, map[string]any{
		"messaging.system": "sierradb", "messaging.operation.name": "process", "messaging.operation.type": "process",
		"messaging.consumer.group.name": "g", "messaging.message.id": "id",
	})
}
