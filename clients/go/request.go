package sierradb

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"time"
)

const (
	firstBackoff     = 8 * time.Millisecond
	backoffDoublings = 6
)

// query sends commands that change nothing, in one round trip, until they succeed or ctx ends.
func (s *Store) query(ctx context.Context, commands ...command) ([]any, error) {
	return s.queryAt(ctx, unrouted, commands...)
}

// queryAt is like query, for commands that concern one partition. Only the first attempt follows the route.
func (s *Store) queryAt(ctx context.Context, r route, commands ...command) ([]any, error) {
	return retryRead(ctx, func() ([]any, error) {
		replies, err := s.sendRouted(ctx, r, commands)
		r.viaCurrent = true
		return replies, err
	})
}

// retryRead repeats a request that stores no events of the caller, until the request succeeds or ctx ends.
func retryRead(ctx context.Context, send func() ([]any, error)) ([]any, error) {
	if err := ctx.Err(); err != nil {
		return nil, &RetryTimeoutError{cause: err}
	}
	for attempt := 0; ; attempt++ {
		replies, err := send()
		if !isRetryable(err) {
			return replies, err
		}
		logRetry(ctx, attempt, err)
		if err := backOff(ctx, attempt, err); err != nil {
			return nil, &RetryTimeoutError{cause: err}
		}
	}
}

// write sends an idempotent command or transaction until it succeeds or ctx ends, and returns the last reply. Only
// the first attempt follows the route.
func (s *Store) write(ctx context.Context, r route, commands ...command) (any, error) {
	return s.resumeWrite(ctx, r, false, commands)
}

// resumeWrite is like write, for events that another command may have stored already.
func (s *Store) resumeWrite(ctx context.Context, r route, mayBeStored bool, commands []command) (any, error) {
	for attempt := 0; ; attempt++ {
		replies, err := s.sendRouted(ctx, r, commands)
		r.viaCurrent = true
		if err == nil {
			return replies[len(replies)-1], nil
		}
		switch classify(err) {
		case uncertain:
			mayBeStored = true
		case permanent, diskFull:
			// Only a conflict proves that no earlier attempt was stored.
			if mayBeStored && !isConflict(err) {
				return nil, &RetryTimeoutError{OutcomeUnknown: true, cause: err}
			}
			return nil, err
		}
		logRetry(ctx, attempt, err)
		if err := backOff(ctx, attempt, err); err != nil {
			return nil, &RetryTimeoutError{OutcomeUnknown: mayBeStored, cause: err}
		}
	}
}

func logRetry(ctx context.Context, attempt int, err error) {
	if attempt == 0 && ctx.Err() == nil {
		slog.WarnContext(ctx, "sierradb: retrying", "error", err)
	}
}

// backOff waits for a random time that grows with the attempt. If ctx ends, it returns an error that includes the reason.
func backOff(ctx context.Context, attempt int, reason error) error {
	if !sleep(ctx, rand.N(firstBackoff<<min(attempt, backoffDoublings))) {
		// Wrapping the reason would make the timeout match an application's check for a final *Error.
		return fmt.Errorf("%w: %v", ctx.Err(), reason)
	}
	return nil
}

// sleep reports whether the time has passed before the end of ctx.
func sleep(ctx context.Context, duration time.Duration) bool {
	select {
	case <-ctx.Done():
	case <-time.After(duration):
	}
	return ctx.Err() == nil
}

// sendToCurrent makes one attempt at the current node.
func (s *Store) sendToCurrent(ctx context.Context, r route, commands []command) ([]any, error) {
	for {
		n := s.cluster.currentNode()
		release, err := n.acquireSlot(ctx, r)
		if err != nil {
			return nil, err
		}
		if s.cluster.mayStillUse(n) { // the node may have failed during the wait
			return s.sendPooled(ctx, n, release, commands)
		}
		release(false)
	}
}

// sendPooled makes one attempt on a connection of a node's pool, and then releases the caller's slot.
func (s *Store) sendPooled(ctx context.Context, n *node, release slotRelease, commands []command) (replies []any, err error) {
	defer func() { release(!isRetryable(err)) }()
	conn := s.cluster.take(n)
	replies, err = s.send(ctx, n, conn, commands)
	s.put(n, conn)
	return replies, err
}

// put returns a connection to the pool, which a closed store leaves empty.
func (s *Store) put(n *node, conn connection) {
	s.cluster.put(n, conn)
	if s.isClosed() {
		s.cluster.closeIdle(n)
	}
}

// send makes one attempt on the given connection, which ends with the store.
func (s *Store) send(ctx context.Context, n *node, conn connection, commands []command) ([]any, error) {
	s.closeWithClient(ctx)
	if s.isClosed() {
		return nil, ErrClosed
	}
	stop := context.AfterFunc(s.lifetime, conn.close)
	defer stop()
	return s.attempt(ctx, n, conn, commands)
}

// sendEvenIfClosed is like send, for a connection that outlives the store.
func (s *Store) sendEvenIfClosed(ctx context.Context, n *node, conn connection, commands []command) ([]any, error) {
	s.closeWithClient(ctx)
	return s.attempt(ctx, n, conn, commands)
}

// attempt sends commands once, and tells the cluster how the node has behaved.
func (s *Store) attempt(ctx context.Context, n *node, conn connection, commands []command) ([]any, error) {
	if err := ctx.Err(); err != nil {
		return nil, &connectionError{cause: err}
	}
	start := time.Now()
	replies, err := exchange(ctx, conn, commands)
	_, lost := err.(*connectionError)
	switch {
	case !lost:
		s.cluster.replied(n, err)
	case ctx.Err() != nil:
		s.cluster.abandoned(n, time.Since(start))
	default:
		s.cluster.disconnected(n, err)
	}
	s.refreshIfDue()
	return replies, err
}

func exchange(ctx context.Context, conn connection, commands []command) ([]any, error) {
	if commands[0][0] == "MULTI" {
		if err := conn.guard().prepare(ctx, conn, commands); err != nil {
			return nil, unsent(err)
		}
	}
	return conn.roundTrip(ctx, commands)
}

// unsent marks the error of a step that precedes a request, so that the request's outcome does not count as unknown.
func unsent(err error) error {
	if lost, ok := err.(*connectionError); ok {
		lost.sent = false
	}
	return err
}

// A session is a consumer's own connection, outside the pool. It stays with its node until that node fails or is silent,
// because each move of a member writes the group's state. A session is for one goroutine at a time.
type session struct {
	store *Store
	node  *node
	conn  connection

	outlivesStore bool // lets a member leave its group after the store has been closed
}

// send makes one attempt.
func (s *session) send(ctx context.Context, words command) ([]any, error) {
	if err := s.store.awaitStore(ctx); err != nil {
		return nil, err
	}
	if s.conn != nil && (s.conn.isClosed() || s.store.cluster.avoids(s.node)) {
		s.close()
	}
	if s.conn == nil {
		s.node = s.store.cluster.currentNode()
		s.conn = s.node.open(pollBlock)
	}
	send := s.store.send
	if s.outlivesStore {
		send = s.store.sendEvenIfClosed
	}
	replies, err := send(ctx, s.node, s.conn, []command{words})
	if isRetryable(err) || s.conn.isClosed() {
		s.close()
	}
	return replies, s.store.cluster.explain(err)
}

func (s *session) close() {
	if s.conn != nil {
		s.conn.close()
		s.conn = nil
	}
}
