package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync"
	"time"
)

// pageBudget is the time after which a worker begins no further event of a page, so that other members get their share.
const pageBudget = 5 * time.Second

var errHandlerExited = errors.New("the handler called runtime.Goexit")

// A batch runs a handler for the events of one page. Events begin in the page's order, and one at a time for a stream.
type batch struct {
	handler func(context.Context, Event) error
	timeout time.Duration
	cutoff  time.Time

	mu        sync.Mutex
	waiting   []Event
	running   map[streamKey]time.Time // when each running handler began
	rejected  map[streamKey]bool
	result    []rejection
	abandoned bool
}

// A streamKey identifies a stream, whose id can occur in several partitions.
type streamKey struct {
	partition int64
	stream    string
}

func keyOf(event Event) streamKey { return streamKey{event.Partition, event.Stream} }

func newBatch(events []Event, handler func(context.Context, Event) error, timeout time.Duration) *batch {
	return &batch{
		handler:  handler,
		timeout:  timeout,
		cutoff:   time.Now().Add(pageBudget),
		waiting:  events,
		running:  map[streamKey]time.Time{},
		rejected: map[streamKey]bool{},
	}
}

// run returns once no handler is running, with a rejection for the first failed or unhandled event of each stream.
func (b *batch) run(ctx context.Context, concurrency int) []rejection {
	if concurrency <= 1 {
		b.drain(ctx)
	} else {
		var handlers sync.WaitGroup
		for range min(concurrency, len(b.waiting)) {
			handlers.Go(func() { b.drain(ctx) })
		}
		handlers.Wait()
	}
	for _, event := range b.waiting {
		b.reject(event, nil)
	}
	return b.result
}

// drain handles events until none can begin. The events behind a running handler are left to that handler's goroutine.
func (b *batch) drain(ctx context.Context) {
	for ctx.Err() == nil && !b.hasOverdueHandler() {
		event, ok := b.begin()
		if !ok {
			return
		}
		b.handle(ctx, event)
	}
}

// begin takes the first waiting event whose stream is free.
func (b *batch) begin() (Event, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	if b.abandoned || !now.Before(b.cutoff) {
		return Event{}, false
	}
	for i, event := range b.waiting {
		key := keyOf(event)
		if _, busy := b.running[key]; !busy && !b.rejected[key] {
			b.waiting = slices.Delete(b.waiting, i, i+1)
			b.running[key] = now
			return event, true
		}
	}
	return Event{}, false
}

func (b *batch) finish(event Event) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.running, keyOf(event))
}

// handle calls the handler, and rejects the event unless the handler returns nil in time.
func (b *batch) handle(ctx context.Context, event Event) {
	defer b.finish(event)
	returned := false
	defer func() {
		if value := recover(); value != nil {
			b.fail(ctx, event, fmt.Errorf("panic: %v", value), "stack", string(debug.Stack()))
		} else if !returned {
			b.fail(ctx, event, errHandlerExited)
		}
	}()
	timedOut, err := b.call(ctx, event)
	returned = true

	_, chosen := errors.AsType[*redeliveryError](err)
	switch {
	case timedOut:
		b.fail(ctx, event, fmt.Errorf("the handler exceeded its timeout of %v", b.timeout), "result", err)
	case chosen:
		b.reject(event, err)
	case err != nil && ctx.Err() != nil: // stopping the worker is no failure of the event
		b.reject(event, nil)
	case err != nil:
		b.fail(ctx, event, err)
	}
}

func (b *batch) call(ctx context.Context, event Event) (timedOut bool, err error) {
	if b.timeout == 0 {
		return false, b.handler(ctx, event)
	}
	deadline := time.Now().Add(b.timeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	err = b.handler(ctx, event)
	return !time.Now().Before(deadline), err
}

func (b *batch) fail(ctx context.Context, event Event, failure error, details ...any) {
	attributes := append([]any{"stream", event.Stream, "version", event.Version, "error", failure}, details...)
	slog.WarnContext(ctx, "sierradb: rejecting an event", attributes...)
	b.reject(event, failure)
}

// reject holds back a stream from the event on. Without a failure, the event is released.
func (b *batch) reject(event Event, failure error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if key := keyOf(event); !b.rejected[key] {
		b.rejected[key] = true
		b.result = append(b.result, rejection{partition: event.Partition, sequence: event.Sequence, failure: failure})
	}
}

// abandon lets no further event begin.
func (b *batch) abandon() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.abandoned = true
}

// hasOverdueHandler reports whether a handler is still running after its timeout.
func (b *batch) hasOverdueHandler() bool {
	if b.timeout == 0 {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, began := range b.running {
		if time.Since(began) >= b.timeout {
			return true
		}
	}
	return false
}
