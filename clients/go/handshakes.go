package sierradb

import (
	"context"
	"sync/atomic"
)

const maxHandshakes = 4

// A handshakeGate limits how many connections to one node are being opened at a time.
type handshakeGate struct {
	slots       chan struct{}
	lastFailure atomic.Pointer[error]
}

func newHandshakeGate() *handshakeGate {
	return &handshakeGate{slots: make(chan struct{}, maxHandshakes)}
}

// enter waits for a slot. If a handshake fails meanwhile, enter returns that failure, so that the callers do not wait
// for a silent node one after the other.
func (g *handshakeGate) enter(ctx context.Context) error {
	known := g.lastFailure.Load()
	select {
	case g.slots <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	if failure := g.lastFailure.Load(); failure != known {
		<-g.slots
		return *failure
	}
	return nil
}

// leave frees a slot. The failure is nil unless the node is at fault.
func (g *handshakeGate) leave(failure error) {
	if failure != nil {
		g.lastFailure.Store(&failure)
	}
	<-g.slots
}
