package sierradb

import "github.com/redis/go-redis/v9"

// Options holds the optional settings of a store. Its methods are the package's constructors with these settings:
//
//	store, err := sierradb.Options{Tracer: sierraotel.Tracer{}}.Connect(url)
type Options struct {
	// Tracer enables tracing. The store then adds traceparent, tracestate, correlation_id and causation_id to the
	// metadata of new events. Work starts a span for each event, and Project for each page.
	Tracer Tracer
}

// Connect is like the function [Connect].
func (o Options) Connect(urls ...string) (*Store, error) {
	store, err := Connect(urls...)
	return o.applyTo(store), err
}

// ConnectWith is like the function [ConnectWith].
func (o Options) ConnectWith(nodes ...*redis.Options) (*Store, error) {
	store, err := ConnectWith(nodes...)
	return o.applyTo(store), err
}

// New is like the function [New].
func (o Options) New(client redis.Cmdable) *Store { return o.applyTo(New(client)) }

func (o Options) applyTo(store *Store) *Store {
	if store != nil {
		store.tracer = o.Tracer
	}
	return store
}
