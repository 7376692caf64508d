package sierradb

import (
	"strings"

	"github.com/redis/go-redis/v9"
)

// Options holds the optional settings of a store. Its methods are the package's constructors with these settings:
//
//	store, err := sierradb.Options{Tracer: sierraotel.Tracer{}}.Connect(url)
type Options struct {
	// Tracer enables tracing. The store then adds traceparent, tracestate, correlation_id and causation_id to the
	// metadata of new events. Work starts a span for each event, and Project for each page.
	Tracer Tracer

	// WithoutDiscovery restricts the store to the listed addresses. By default, it also connects to the addresses that
	// the nodes of a cluster advertise.
	WithoutDiscovery bool
}

// Connect is like the function [Connect].
func (o Options) Connect(urls ...string) (*Store, error) {
	nodes := make([]*redis.Options, len(urls))
	for i, text := range urls {
		options, err := redis.ParseURL(strings.TrimSpace(text))
		// A password with an unescaped character ends up in the path, the query or the fragment, which errors quote.
		if err != nil || strings.Contains(text, "#") {
			return nil, invalidArgument("URL %d is invalid: expected redis[s]://[user:password@]host:port, "+
				"with a percent-encoded password and only the parameters of go-redis", i+1)
		}
		nodes[i] = options
	}
	return o.ConnectWith(nodes...)
}

// ConnectWith is like the function [ConnectWith].
func (o Options) ConnectWith(options ...*redis.Options) (*Store, error) {
	if len(options) == 0 {
		return nil, invalidArgument("a store needs at least one address")
	}
	nodes := make([]*node, len(options))
	for i, settings := range options {
		if settings == nil {
			return nil, invalidArgument("the options of node %d are nil", i+1)
		}
		nodes[i] = newNode(*settings)
	}
	c := newCluster(options[0].PoolSize, nodes...)
	c.discovers = !o.WithoutDiscovery
	return o.applyTo(newStore(c)), nil
}

// New is like the function [New].
func (o Options) New(client redis.Cmdable) *Store {
	return o.applyTo(storeOf(client, !o.WithoutDiscovery))
}

func (o Options) applyTo(store *Store) *Store {
	store.tracer = o.Tracer
	return store
}
