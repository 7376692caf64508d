package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"runtime/debug"
	"time"
)

// A verdict is forgotten after both limits, because its event has then been skipped, trimmed or given to another member.
const (
	verdictLifetime = time.Minute
	verdictPages    = 100
)

var errHandlerExited = errors.New("the handler called runtime.Goexit")

// A streamKey identifies a stream, whose id can occur in several partitions.
type streamKey struct {
	partition int64
	stream    string
}

func keyOf(event Event) streamKey { return streamKey{event.Partition, event.Stream} }

// A verdict is the result of one call of a handler.
type verdict struct {
	key         streamKey
	eventID     string
	failure     error
	interrupted bool // whether the worker's end has stopped the handler, which is no failure of the event

	collectedAt time.Time
	pages       int // that have arrived without the event
}

// A handlerPool runs the handlers of a worker, which can outlast their pages. The worker's goroutine owns the pool.
type handlerPool struct {
	working  context.Context // ends when the worker stops
	handling context.Context // ends after the grace period
	store    *Store
	group    string
	handler  func(context.Context, Event) error
	timeout  time.Duration

	finished chan verdict // has room for each slot
	running  map[streamKey]bool
	verdicts map[streamKey]*verdict // that no page has settled yet
}

func newHandlerPool(
	working, handling context.Context, store *Store, group string, options WorkOptions,
	handler func(context.Context, Event) error,
) *handlerPool {
	return &handlerPool{
		working:  working,
		handling: handling,
		store:    store,
		group:    group,
		handler:  handler,
		timeout:  options.Timeout,
		finished: make(chan verdict, max(1, options.Concurrency)),
		running:  map[streamKey]bool{},
		verdicts: map[streamKey]*verdict{},
	}
}

func (p *handlerPool) hasFreeSlot() bool { return len(p.running) < cap(p.finished) }

func (p *handlerPool) begin(event Event) {
	// After a lost acknowledgment, an earlier event can return. Its successors then run again too, to end in order.
	delete(p.verdicts, keyOf(event))
	p.running[keyOf(event)] = true
	go p.handle(event)
}

// collect frees the slot of a verdict from p.finished.
func (p *handlerPool) collect(v verdict) {
	delete(p.running, v.key)
	if !v.interrupted {
		v.collectedAt = time.Now()
		p.verdicts[v.key] = &v
	}
}

// ageVerdicts counts a page against the unsettled verdicts.
func (p *handlerPool) ageVerdicts() {
	maps.DeleteFunc(p.verdicts, func(_ streamKey, v *verdict) bool {
		v.pages++
		return v.pages > verdictPages && time.Since(v.collectedAt) > verdictLifetime
	})
}

// handle calls the handler, and sends a verdict however the handler ends. It runs in a goroutine of its own.
func (p *handlerPool) handle(event Event) {
	v := verdict{key: keyOf(event), eventID: event.ID}
	if isSnapshot(event) {
		p.finished <- v
		return
	}
	ctx, endSpan := p.store.startEventSpan(p.handling, p.group, event)
	fail := func(failure error, details ...any) {
		attributes := append([]any{"stream", event.Stream, "version", event.Version, "error", failure}, details...)
		slog.WarnContext(ctx, "sierradb: rejecting an event", attributes...)
		v.failure = failure
	}
	returned := false
	defer func() {
		if value := recover(); value != nil {
			fail(fmt.Errorf("panic: %v", value), "stack", string(debug.Stack()))
		} else if !returned {
			fail(errHandlerExited)
		}
		if isDelay(v.failure) {
			endSpan(nil)
		} else {
			endSpan(v.failure)
		}
		p.finished <- v
	}()
	timedOut, err := p.call(ctx, event)
	returned = true

	_, chosen := errors.AsType[*redeliveryError](err)
	switch {
	case timedOut:
		fail(fmt.Errorf("the handler exceeded its timeout of %v", p.timeout), "result", err)
	case chosen:
		v.failure = err
	case err != nil && p.isInterruption(err):
		v.interrupted = true
	case err != nil:
		fail(err)
	}
}

// isInterruption reports whether the worker's end explains an error. A handler may use the worker's context instead of
// its own, and is then cancelled before the grace period ends.
func (p *handlerPool) isInterruption(err error) bool {
	return p.handling.Err() != nil || p.store.isClosed() || errors.Is(err, p.working.Err())
}

func (p *handlerPool) call(ctx context.Context, event Event) (timedOut bool, err error) {
	if p.timeout == 0 {
		return false, p.handler(ctx, event)
	}
	deadline := time.Now().Add(p.timeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	err = p.handler(ctx, event)
	return !time.Now().Before(deadline), err
}
