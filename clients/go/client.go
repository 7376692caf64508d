package sierradb

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"
	"weak"

	"github.com/redis/go-redis/v9"
)

// clientCheckInterval is how often a consumer checks whether the client of New has been closed.
const clientCheckInterval = time.Second

// New returns a store for the server of a go-redis client. Prefer [Connect], which accepts several nodes.
//
// Given a [*redis.Client], the store opens its own connections with the client's options, but without its hooks. Closing
// the client ends [Store.Follow] and [Store.Work]. Any other implementation, such as a struct that embeds a client,
// carries the store's requests itself, with its own pool, timeouts and hooks.
func New(client redis.Cmdable) *Store {
	if client, ok := client.(*redis.Client); ok {
		store := newStore(clusterOf(client))
		store.origin = client
		return store
	}
	open := func(time.Duration) connection { return borrowedClient{client} }
	return newStore(newCluster(0, &node{open: open}))
}

// clientClusters maps a weak.Pointer[redis.Client] to a *cluster. The stores of one client share their connections,
// because an application may call New for each request, and never call Close.
var clientClusters sync.Map

func clusterOf(client *redis.Client) *cluster {
	key, options := weak.Make(client), client.Options()
	shared, loaded := clientClusters.LoadOrStore(key, newCluster(options.PoolSize, newNode(*options)))
	if !loaded {
		runtime.AddCleanup(client, func(c *cluster) {
			clientClusters.Delete(key)
			c.closeIdle(c.nodes...)
		}, shared.(*cluster))
	}
	return shared.(*cluster)
}

// watchOrigin closes the store if the application closes the client of New before stop is called.
func (s *Store) watchOrigin() (stop func()) {
	if s.origin == nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(s.lifetime)
	go func() {
		for sleep(ctx, clientCheckInterval) {
			// Only a command reveals a closed client, but a client that has a connection is open.
			if s.origin.PoolStats().TotalConns == 0 && errors.Is(s.origin.Ping(ctx).Err(), redis.ErrClosed) {
				_ = s.Close() // never fails
			}
		}
	}()
	return cancel
}

// A borrowedClient is a connection through a client whose settings the store cannot copy.
type borrowedClient struct{ client redis.Cmdable }

func (b borrowedClient) roundTrip(ctx context.Context, commands []command) ([]any, error) {
	type result struct {
		replies []any
		err     error
	}
	done := make(chan result, 1)
	go func() { // go-redis ignores the context while it reads
		replies, err := pipeline(ctx, b.client, commands)
		done <- result{replies, err}
	}()
	select {
	case <-ctx.Done():
		return nil, &connectionError{cause: ctx.Err(), sent: true}
	case r := <-done:
		if errors.Is(r.err, redis.ErrClosed) {
			return nil, ErrClosed
		}
		return r.replies, r.err
	}
}

// guardsTransactions reports false, because each request may reach another server.
func (borrowedClient) guardsTransactions(context.Context) (bool, error) { return false, nil }

func (borrowedClient) close() {}

func (borrowedClient) isClosed() bool { return false }
