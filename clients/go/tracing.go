package sierradb

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// The metadata keys, which the clients of all languages share.
const (
	traceparentKey = "traceparent"
	correlationKey = "correlation_id"
	causationKey   = "causation_id"
)

// A Tracer connects a store to a tracing library. The module sierraotel has a Tracer for OpenTelemetry. The methods must
// be safe for concurrent use.
type Tracer interface {
	// Traceparent returns the W3C traceparent of the context's span, or "" if the context has no valid span.
	Traceparent(ctx context.Context) string

	// StartHandler starts a consumer span in a new trace, with a link to a traceparent that may be empty or invalid. The
	// store calls end once, with the handler's failure or nil.
	StartHandler(ctx context.Context, name, link string) (handling context.Context, end func(failure error))
}

// A cause is the event that a handler is handling. It is a value of the handler's context.
type cause struct{ eventID, correlationID string }

type causeKey struct{}

// startHandler returns the context for one call of a handler, and the function that ends the call's span.
func (s *Store) startHandler(ctx context.Context, consumer string, event Event) (context.Context, func(error)) {
	if s.tracer == nil {
		return ctx, func(error) {}
	}
	var fields map[string]json.RawMessage
	_ = event.DecodeMetadata(&fields) // other metadata has no trace
	text := func(key string) (value string) {
		_ = json.Unmarshal(fields[key], &value) // another value counts as absent
		return value
	}
	ctx = context.WithValue(ctx, causeKey{}, cause{event.ID, cmp.Or(text(correlationKey), event.ID)})
	return s.tracer.StartHandler(ctx, "process "+consumer, text(traceparentKey))
}

// A traceMetadata holds the entries that one call adds to its events. It is empty without tracing.
type traceMetadata map[string]string

func (s *Store) captureTrace(ctx context.Context) traceMetadata {
	if s.tracer == nil {
		return nil
	}
	entries := traceMetadata{}
	traceparent := s.tracer.Traceparent(ctx)
	if parts := strings.Split(traceparent, "-"); len(parts) > 1 {
		entries[traceparentKey], entries[correlationKey] = traceparent, parts[1]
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

// mergeInto adds the missing entries to the compact JSON of an object, and keeps the text of the object's own entries.
func (t traceMetadata) mergeInto(metadata string) string {
	if metadata == "" || metadata == "null" { // such as a nil map
		metadata = "{}"
	}
	var own map[string]json.RawMessage
	if json.Unmarshal([]byte(metadata), &own) != nil {
		return metadata
	}
	var members []string
	if len(own) > 0 {
		members = append(members, metadata[1:len(metadata)-1])
	}
	for _, key := range slices.Sorted(maps.Keys(t)) {
		if own[key] == nil {
			value, _ := json.Marshal(t[key]) // a string always has a JSON form
			members = append(members, `"`+key+`":`+string(value))
		}
	}
	return "{" + strings.Join(members, ",") + "}"
}
