package sierradb

import (
	"cmp"
	"context"
	"maps"
	"strings"
)

// maxLinks is the default limit of OpenTelemetry for the links of a span.
const maxLinks = 128

// A Tracer connects a store to a tracing library. The module sierraotel has a Tracer for OpenTelemetry. The methods must
// be safe for concurrent use.
type Tracer interface {
	// TraceContext returns the W3C context of the context's span. Both values are "" if the context has no valid span.
	TraceContext(ctx context.Context) (traceparent, tracestate string)

	// StartSpan starts a consumer span in a new trace. An attribute is a string or an int. A link has the entries
	// traceparent and tracestate, which may be invalid. The store calls end once, with the failure or nil.
	StartSpan(
		ctx context.Context, name string, attributes map[string]any, links []map[string]string,
	) (handling context.Context, end func(failure error))
}

// A cause is the event that a handler is handling. It is a value of the handler's context.
type cause struct{ eventID, correlationID string }

type causeKey struct{}

// withCause returns the context for one call of a handler.
func (s *Store) withCause(ctx context.Context, event Event) context.Context {
	if s.tracer == nil {
		return ctx
	}
	correlationID := cmp.Or(entriesOf(event.Metadata).text(correlationKey), event.ID)
	return context.WithValue(ctx, causeKey{}, cause{event.ID, correlationID})
}

// startEventSpan returns the context for one call of a worker's handler, and the function that ends the call's span.
func (s *Store) startEventSpan(ctx context.Context, group string, event Event) (context.Context, func(error)) {
	return s.startSpan(s.withCause(ctx, event), group, []Event{event}, "messaging.message.id", event.ID)
}

// startPageSpan is like startEventSpan for the events of one page of a read model.
func (s *Store) startPageSpan(ctx context.Context, readModel string, events []Event) (context.Context, func(error)) {
	return s.startSpan(ctx, readModel, events, "messaging.batch.message_count", len(events))
}

func (s *Store) startSpan(
	ctx context.Context, consumer string, events []Event, attribute string, value any,
) (context.Context, func(error)) {
	if s.tracer == nil {
		return ctx, func(error) {}
	}
	attributes := map[string]any{
		"messaging.system":              "sierradb",
		"messaging.operation.name":      "process",
		"messaging.operation.type":      "process",
		"messaging.consumer.group.name": consumer,
		attribute:                       value,
	}
	return s.tracer.StartSpan(ctx, "process "+consumer, attributes, linksTo(events))
}

// linksTo returns one link for each of the first spans that have appended the events.
func linksTo(events []Event) []map[string]string {
	var links []map[string]string
	linked := map[string]bool{}
	for _, event := range events {
		entries := entriesOf(event.Metadata)
		traceparent := entries.text(traceparentKey)
		if traceparent == "" || linked[traceparent] {
			continue
		}
		linked[traceparent] = true
		links = append(links, map[string]string{traceparentKey: traceparent, tracestateKey: entries.text(tracestateKey)})
		if len(links) == maxLinks {
			break
		}
	}
	return links
}

// A traceMetadata holds the entries that one call adds to its events. It is empty without tracing.
type traceMetadata map[string]string

func (s *Store) captureTrace(ctx context.Context) traceMetadata {
	if s.tracer == nil {
		return nil
	}
	entries := traceMetadata{}
	traceparent, tracestate := s.tracer.TraceContext(ctx)
	if parts := strings.Split(traceparent, "-"); len(parts) > 1 {
		entries[traceparentKey], entries[correlationKey] = traceparent, parts[1]
		if tracestate != "" {
			entries[tracestateKey] = tracestate
		}
	}
	if handled, ok := ctx.Value(causeKey{}).(cause); ok {
		entries[correlationKey], entries[causationKey] = handled.correlationID, handled.eventID
	}
	return entries
}

// newWrite encodes an event with the entries. An event with an id of the caller gets no entries, because the server
// compares a repetition with the stored bytes.
func (t traceMetadata) newWrite(stream string, event NewEvent) (write, error) {
	w, err := newWrite(stream, event)
	if _, isBytes := event.Metadata.([]byte); err == nil && len(t) > 0 && !isBytes && !w.callerChoseID {
		w.metadata = t.mergeInto(w.metadata)
	}
	return w, err
}

// mergeInto adds the entries that the JSON of an object lacks. It leaves other metadata unchanged.
func (t traceMetadata) mergeInto(metadata string) string {
	own, isObject := parseEntries(metadata)
	if !isObject {
		return metadata
	}
	missing := maps.Clone(t)
	maps.DeleteFunc(missing, func(key, _ string) bool { return own[key] != nil })
	if own[traceparentKey] != nil { // a tracestate belongs to its traceparent
		delete(missing, tracestateKey)
	}
	return addEntries(metadata, missing)
}
