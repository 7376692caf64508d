package sierradb

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// pageBudget is the time after which a worker begins no further event of a page, so that other members get their share.
	pageBudget = 5 * time.Second
	// holdAfter is the time for which a page waits for its last handlers, before the worker polls for its free slots.
	holdAfter = 250 * time.Millisecond
	// maxHolds is the server's limit for one poll.
	maxHolds = 1000
)

// A batch settles the events of one page. Events begin in the page's order, and one at a time for a stream.
type batch struct {
	pool      *handlerPool
	token     string
	cutoff    time.Time
	lastBegin time.Time
	abandoned atomic.Bool

	unsettled []Event // running or waiting
	failures  []rejection
}

func newBatch(pool *handlerPool, page *Page) *batch {
	now := time.Now()
	b := &batch{pool: pool, token: page.Token, cutoff: now.Add(pageBudget), lastBegin: now, unsettled: page.Events}
	for key := range pool.verdicts {
		b.settle(key)
	}
	pool.ageVerdicts()
	return b
}

// run handles events until no handler is running, or until the next poll should hold the running handlers' streams.
// It also returns when the channel is closed.
func (b *batch) run(mayHold bool, interrupt <-chan struct{}) {
	for {
		for len(b.pool.finished) > 0 {
			b.collect(<-b.pool.finished)
		}
		b.beginEvents()
		if len(b.pool.running) == 0 {
			return
		}

		var holdDue <-chan time.Time
		if mayHold && b.pool.hasFreeSlot() && len(b.pool.running) <= maxHolds {
			if len(b.unsettled) == 0 {
				return
			}
			holdDue = time.After(holdAfter - time.Since(b.lastBegin))
		}
		select {
		case v := <-b.pool.finished:
			b.collect(v)
		case <-interrupt:
			return
		case <-holdDue:
			return
		}
	}
}

// beginEvents fills the free slots with the first events whose streams are free.
func (b *batch) beginEvents() {
	now := time.Now()
	if b.pool.working.Err() != nil || b.abandoned.Load() || !now.Before(b.cutoff) {
		return
	}
	for _, event := range b.unsettled {
		if !b.pool.hasFreeSlot() {
			return
		}
		if !b.pool.running[keyOf(event)] {
			b.pool.begin(event)
			b.lastBegin = now
		}
	}
}

func (b *batch) collect(v verdict) {
	if v.interrupted {
		b.abandon()
	}
	b.pool.collect(v)
	b.settle(v.key)
}

// settle applies a stream's verdict, if the verdict concerns the stream's next event in this page.
func (b *batch) settle(key streamKey) {
	isOfStream := func(event Event) bool { return keyOf(event) == key }
	v, next := b.pool.verdicts[key], slices.IndexFunc(b.unsettled, isOfStream)
	if v == nil || next < 0 || b.unsettled[next].ID != v.eventID {
		return
	}
	delete(b.pool.verdicts, key)
	if v.failure == nil {
		b.unsettled = slices.Delete(b.unsettled, next, next+1)
		return
	}
	b.failures = append(b.failures, rejectionOf(b.unsettled[next], v.failure))
	b.unsettled = slices.DeleteFunc(b.unsettled, isOfStream)
}

// settlement rejects the failed events, releases the unsettled events, and holds the streams of the running handlers.
func (b *batch) settlement() settlement {
	rejections := slices.Clone(b.failures)
	released := map[streamKey]bool{}
	for _, event := range b.unsettled {
		if key := keyOf(event); !released[key] {
			released[key] = true
			rejections = append(rejections, rejectionOf(event, nil))
		}
	}
	return settlement{token: b.token, rejections: rejections, holds: slices.Collect(maps.Keys(b.pool.running))}
}

// abandon lets no further event begin. It is safe to call from any goroutine.
func (b *batch) abandon() { b.abandoned.Store(true) }
