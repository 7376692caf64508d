package main

import (
	"context"
	"encoding/json"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"go.opentelemetry.io/otel/propagation"
)

func (c call) append(ctx context.Context) (err error) {
	expected := sierradb.Any
	if c.Expected != nil {
		expected = *c.Expected
	}
	ctx = propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier(c.Trace))
	c.result["version"], err = c.store.Append(ctx, c.Stream, expected, newEvents(c.Events)...)
	return err
}

func (c call) read(ctx context.Context) (err error) {
	var events []sierradb.Event
	switch {
	case c.AllowTrimmed:
		events, err = c.store.ReadRemaining(ctx, c.Stream)
	case c.After != nil:
		events, err = c.store.ReadAfter(ctx, c.Stream, *c.After)
	case c.Last > 0:
		events, err = c.store.ReadLast(ctx, c.Stream, c.Last)
	default:
		events, err = c.store.Read(ctx, c.Stream)
	}
	if err != nil {
		return err
	}
	return c.report(events...)
}

func (c call) erase(ctx context.Context) (err error) {
	c.result["count"], err = c.store.Erase(ctx, c.Stream)
	return err
}

func (c call) fold(ctx context.Context) (err error) {
	var options []sierradb.FoldOption
	if c.Snapshots != nil {
		options = append(options, *c.Snapshots)
	}
	if c.AllowTrimmed {
		options = append(options, sierradb.AllowTrimmed())
	}
	if c.AllowErased {
		options = append(options, sierradb.AllowErased())
	}
	applied := 0
	initial := func() []any { return append([]any{}, c.Initial...) }
	evolve := func(state []any, event sierradb.Event) ([]any, error) {
		applied++
		return append(state, valueOf(event)), nil
	}
	c.result["state"], err = sierradb.FoldStore(ctx, c.store, c.Stream, initial, evolve, options...)
	c.result["applied"] = applied
	return err
}

func (c call) execute(ctx context.Context) error {
	options := sierradb.ExecuteOptions{Key: c.Key}
	if c.Fingerprint != nil {
		options.Fingerprint = []byte(*c.Fingerprint)
	}
	attempts := 0
	outcome, err := sierradb.Execute(ctx, c.store, options, func(tx *sierradb.Tx) (json.RawMessage, error) {
		attempts++
		if c.AllowErased {
			tx = tx.AllowErased()
		}
		for _, stream := range c.Read {
			if _, err := tx.Read(stream); err != nil {
				return nil, err
			}
		}
		for _, each := range c.Append {
			tx.Append(each.Stream, newEvents(each.Events)...)
		}
		return c.Result, nil
	})
	c.result["attempts"] = attempts
	c.result["result"] = outcome.Result
	c.result["versions"] = outcome.Versions
	c.result["repeated"] = outcome.Repeated
	return err
}
