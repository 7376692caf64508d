package sierradb

import (
	"container/list"
	"context"
	"fmt"
	"sync"
	"time"
)

const (
	// turnLimit is the time after which an attempt loses its turn, so that no hanging or nested decision blocks others.
	turnLimit = time.Second
	// turnBackoffDoublings is low, because the whole queue waits while a decision backs off.
	turnBackoffDoublings = 3
	// attemptsPerTurn keeps a slow decision that always loses to other processes from blocking its queue.
	attemptsPerTurn = 8
)

// turnQueues orders the decisions that have had a conflict on a stream. Turns only avoid futile attempts: the server's
// version checks keep decisions correct.
type turnQueues struct {
	mu     sync.Mutex
	queues map[string]*list.List // of *turn; never empty, and the first turn has begun
}

// A turn is a place in the queue of a stream.
type turn struct {
	stream string
	begun  chan struct{}

	// Guarded by turnQueues.mu.
	place *list.Element // nil after the turn
	limit *time.Timer   // nil before the turn
}

func newTurnQueues() *turnQueues { return &turnQueues{queues: map[string]*list.List{}} }

func (q *turnQueues) isContended(stream string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.queues[stream] != nil
}

func (q *turnQueues) join(stream string) *turn {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.queues[stream] == nil {
		q.queues[stream] = list.New()
	}
	t := &turn{stream: stream, begun: make(chan struct{})}
	t.place = q.queues[stream].PushBack(t)
	q.advance(stream)
	return t
}

// leave ends a turn or the wait for it, unless the turn has ended already.
func (q *turnQueues) leave(t *turn) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if t.place == nil {
		return
	}
	if t.limit != nil {
		t.limit.Stop()
	}
	q.queues[t.stream].Remove(t.place)
	t.place = nil
	q.advance(t.stream)
}

// renew restarts the limit of a turn that has begun, and reports whether the turn still lasts.
func (q *turnQueues) renew(t *turn) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return t.place != nil && t.limit.Reset(turnLimit)
}

// advance begins the first turn of a queue, or removes an empty queue. The caller holds q.mu.
func (q *turnQueues) advance(stream string) {
	front := q.queues[stream].Front()
	if front == nil {
		delete(q.queues, stream)
		return
	}
	if t := front.Value.(*turn); t.limit == nil {
		t.limit = time.AfterFunc(turnLimit, func() { q.leave(t) })
		close(t.begun)
	}
}

// A contender paces the retries of one decision. It has one turn at a time, so decisions cannot deadlock.
type contender struct {
	queues *turnQueues
	turn   *turn
	losses int // conflicts despite a turn, usually with other processes
}

// awaitRetry waits until the decision may run again after a conflict on a stream.
func (c *contender) awaitRetry(ctx context.Context, stream string) error {
	if c.turn != nil {
		if err := backOff(ctx, min(c.losses, turnBackoffDoublings), errContended); err != nil {
			return err
		}
		c.losses++
		if c.turn.stream == stream && c.losses%attemptsPerTurn != 0 && c.queues.renew(c.turn) {
			return nil
		}
	}
	c.leave()
	c.turn = c.queues.join(stream)
	select {
	case <-c.turn.begun:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: %v", ctx.Err(), errContended)
	}
}

func (c *contender) leave() {
	if c.turn != nil {
		c.queues.leave(c.turn)
	}
}
