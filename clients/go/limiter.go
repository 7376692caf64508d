package sierradb

import (
	"context"
	"sync/atomic"

	"github.com/redis/go-redis/v9"
)

type discoveryKey struct{}

// forDiscovery marks the context of a request that the application has not made.
func forDiscovery(ctx context.Context) context.Context {
	return context.WithValue(ctx, discoveryKey{}, true)
}

// A socketLimiter hides the discovery from the application's limiter. Otherwise, the probes of an unreachable address
// could open a circuit breaker, which would then reject the requests to a working node.
type socketLimiter struct {
	limiter    redis.Limiter
	isBypassed atomic.Bool
}

// begin precedes each request of the socket.
func (l *socketLimiter) begin(ctx context.Context) {
	l.isBypassed.Store(ctx.Value(discoveryKey{}) != nil)
}

func (l *socketLimiter) Allow() error {
	if l.isBypassed.Load() {
		return nil
	}
	return l.limiter.Allow()
}

func (l *socketLimiter) ReportResult(result error) {
	if !l.isBypassed.Load() {
		l.limiter.ReportResult(result)
	}
}
