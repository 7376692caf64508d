package sierradb

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
	"weak"

	"github.com/redis/go-redis/v9"
)

// pingTimeout limits the check for a closed client, which fails at once.
const pingTimeout = 250 * time.Millisecond

// New returns a store for the server of a go-redis client. Prefer [Connect], which accepts several nodes.
//
// Given a [*redis.Client], the store opens its own connections with the client's options and pipeline hooks, and works
// until the store or the client is closed. Any other implementation carries the store's requests itself, with its own
// pool and timeouts, without routing, and with an additional round trip that checks the identity of the store.
func New(client redis.Cmdable) *Store { return Options{}.New(client) }

// storeOf returns the store of [New], without a tracer.
func storeOf(client redis.Cmdable, discovers bool) *Store {
	if client, ok := client.(*redis.Client); ok {
		store := newStore(clusterOf(client, discovers))
		store.origin = client
		return store
	}
	borrowed := &borrowedClient{client: client}
	borrowed.node = &node{open: func(time.Duration) connection { return borrowed }}
	return newStore(newCluster(0, borrowed.node))
}

// clientClusters maps a clusterKey to a *cluster. The stores of one client share their connections, because an
// application may call New for each request, and never call Close.
var clientClusters sync.Map

type clusterKey struct {
	client    weak.Pointer[redis.Client]
	discovers bool
}

func clusterOf(client *redis.Client, discovers bool) *cluster {
	key := clusterKey{client: weak.Make(client), discovers: discovers}
	listed := newNode(*client.Options())
	listed.origin = key.client
	own := newCluster(listed.settings.PoolSize, listed)
	own.discovers = discovers
	shared, loaded := clientClusters.LoadOrStore(key, own)
	if !loaded {
		runtime.AddCleanup(client, func(c *cluster) {
			clientClusters.Delete(key)
			c.closeIdle(c.allNodes()...)
		}, shared.(*cluster))
	}
	return shared.(*cluster)
}

// isClientClosed reports whether the application has closed a client. Only a command reveals that, but the command
// leaves a connection in the client's pool, and a client that has a connection is open.
func isClientClosed(ctx context.Context, client *redis.Client) bool {
	if client.PoolStats().TotalConns > 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, pingTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- client.Ping(ctx).Err() }()
	select {
	case err := <-done:
		return errors.Is(err, redis.ErrClosed)
	case <-ctx.Done():
		return false
	}
}

// hookedPipeline returns a pipeline that passes the hooks of origin, which may be nil, and then runs on target.
func hookedPipeline(origin, target *redis.Client) redis.Pipeliner {
	if origin == nil {
		return target.Pipeline()
	}
	hooks := origin.Conn() // has a copy of the hooks, and never gets to take a connection
	hooks.AddHook(redirect{target})
	return hooks.Pipeline()
}

// redirect is a last hook that runs pipelines on another client.
type redirect struct{ target *redis.Client }

func (redirect) DialHook(next redis.DialHook) redis.DialHook { return next }

func (redirect) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

func (r redirect) ProcessPipelineHook(redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, commands []redis.Cmder) error {
		_, err := r.target.Pipelined(ctx, func(pipe redis.Pipeliner) error { return pipe.BatchProcess(ctx, commands...) })
		return err
	}
}

// A borrowedClient is a connection through a client whose settings the store cannot copy.
type borrowedClient struct {
	client           redis.Cmdable
	node             *node
	isVersionChecked atomic.Bool // once for the store, because the client hides its connections
}

func (b *borrowedClient) roundTrip(ctx context.Context, commands []command) ([]any, error) {
	type result struct {
		replies []any
		err     error
	}
	var isSent atomic.Bool
	done := make(chan result, 1)
	go func() { // go-redis ignores the context while it reads
		replies, err := b.send(ctx, commands, &isSent)
		done <- result{replies, err}
	}()
	select {
	case <-ctx.Done():
		return nil, &connectionError{cause: ctx.Err(), sent: isSent.Load()}
	case r := <-done:
		if errors.Is(r.err, redis.ErrClosed) {
			return nil, ErrClosed
		}
		return r.replies, r.err
	}
}

// send checks the store before each request, because the client reconnects unnoticed.
func (b *borrowedClient) send(ctx context.Context, commands []command, isSent *atomic.Bool) ([]any, error) {
	g, err := requestGreeting(ctx, b.client.Pipeline())
	if err != nil {
		return nil, unsent(convertError(err))
	}
	if rejected := b.node.cluster.admit(b.node, g); rejected != nil {
		return nil, &connectionError{cause: rejected}
	}
	if !b.isVersionChecked.Load() {
		if err := checkServerVersion(ctx, b.client); err != nil {
			return nil, unsent(convertError(err))
		}
		b.isVersionChecked.Store(true)
	}
	isSent.Store(true)
	if err := ctx.Err(); err != nil { // roundTrip may have reported the request as unsent
		return nil, &connectionError{cause: err}
	}
	return pipeline(ctx, b.client.Pipeline(), commands)
}

// guard remembers nothing, because each request may use another connection.
func (*borrowedClient) guard() *multiGuard { return &multiGuard{} }

func (*borrowedClient) close() {}

func (*borrowedClient) isClosed() bool { return false }
