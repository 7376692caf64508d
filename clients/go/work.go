package sierradb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"time"
)

const (
	defaultGrace     = 10 * time.Second
	maxDelay         = 24 * time.Hour
	minDeliveryLimit = 2
	maxDeliveryLimit = 1000
)

// Start is the position at which a new consumer group or follower starts. The zero value is the first event.
type Start struct{ arguments command }

// FromLatest starts after the events that exist at the first poll.
func FromLatest() Start { return Start{arguments: command{"FROM", "LATEST"}} }

// FromTime starts at each partition's first event at or after a time.
func FromTime(t time.Time) Start {
	return Start{arguments: command{"FROM", "TIME", t.UTC().Format(time.RFC3339Nano)}}
}

// WorkOptions holds the optional settings of [Store.WorkWith].
type WorkOptions struct {
	Filter Filter

	// Name identifies the member, and must be unique among the group's running workers. The default consists of the
	// host name, the process id and a random suffix.
	Name string

	// Start applies only if this worker creates the group.
	Start Start

	// AllowExpiredUntil accepts the gaps up to the time that an ErrExpired names, and no later ones.
	AllowExpiredUntil time.Time

	// AllowExpired accepts every gap, also in the future.
	AllowExpired bool

	// MaxDeliveries is the number of failures, from 2 to 1000, after which the group parks an event. It applies only if
	// this worker creates the group; otherwise, the worker warns about a different limit. The default is no limit.
	MaxDeliveries int

	// Concurrency is the number of handlers that run at once, each for another stream. The default is 1.
	Concurrency int

	// Timeout limits each call of the handler. After this time, the handler's context ends. The event is rejected once
	// the handler returns, and its stream stays with this worker until then. The default is no limit.
	Timeout time.Duration

	// Grace is the time from a stop of the worker until the contexts of its handlers end. The default is ten seconds.
	Grace time.Duration
}

func (o WorkOptions) validate() error {
	switch {
	case o.MaxDeliveries != 0 && (o.MaxDeliveries < minDeliveryLimit || o.MaxDeliveries > maxDeliveryLimit):
		return invalidArgument("MaxDeliveries must be 0, or from %d to %d, got %d",
			minDeliveryLimit, maxDeliveryLimit, o.MaxDeliveries)
	case o.Concurrency < 0:
		return invalidArgument("Concurrency must not be negative, got %d", o.Concurrency)
	case o.Timeout < 0:
		return invalidArgument("Timeout must not be negative, got %v", o.Timeout)
	case o.Grace < 0:
		return invalidArgument("Grace must not be negative, got %v", o.Grace)
	default:
		return cmp.Or(checkUnit("Timeout", o.Timeout), checkUnit("Grace", o.Grace))
	}
}

// Work handles a group's events at least once, as the member name, and keeps each stream in order.
//
// A handler's error or panic rejects the event, and the later events of its stream wait. See also [Delay] and [Park].
// The handler receives no snapshots. A new group begins with the events that exist, and Work returns [ErrExpired] before
// the group would miss one.
//
// When the context ends, Work gives the handler a grace period, waits for it, leaves the group, and returns nil.
//
// While the group has a filter with a higher version, Work waits. It resumes after a rollback, or after the group has
// had no members for ten minutes.
func (s *Store) Work(
	ctx context.Context, group, name string, filter Filter, handler func(context.Context, Event) error,
) error {
	return s.WorkWith(ctx, group, WorkOptions{Name: name, Filter: filter}, handler)
}

// WorkWith is like [Store.Work], with options.
func (s *Store) WorkWith(
	ctx context.Context, group string, options WorkOptions, handler func(context.Context, Event) error,
) error {
	if err := s.requireServer("Work"); err != nil {
		return err
	}
	if handler == nil {
		return invalidArgument("a worker needs a handler")
	}
	if err := options.validate(); err != nil {
		return err
	}
	if options.Name == "" {
		options.Name = uniqueMemberName()
	}

	s.closeWithClient(ctx)
	if err := s.runWorker(ctx, group, options, handler); err != nil || ctx.Err() != nil {
		return err
	}
	<-s.lifetime.Done() // Close has stopped the worker, and may still be waiting for other workers
	return ErrClosed
}

// runWorker ends three contexts in turn: working at the stop, handling after the grace period, and awaited once the
// worker has left its group.
func (s *Store) runWorker(
	ctx context.Context, group string, options WorkOptions, handler func(context.Context, Event) error,
) error {
	working, stop := withEndOf(ctx, s.workers.stopping)
	defer stop()
	handling, cancelHandlers := withGrace(working, positiveOr(options.Grace, defaultGrace))
	defer cancelHandlers()
	// The wait of Close is limited, because a handler may ignore its context, or call Close itself.
	awaited, done := withGrace(handling, reactionTime+settleTimeout+leaveTimeout)
	defer done()
	if !s.workers.add(awaited) {
		return ErrClosed
	}

	m := newMember(s, group, options)
	defer m.close()
	w := newWorker(m, newHandlerPool(working, handling, s, group, options, handler))
	err := w.run(working)
	stop()
	w.finish(s.workers.stopping)
	return err
}

func uniqueMemberName() string {
	host, err := os.Hostname()
	if err != nil {
		host = "worker"
	}
	return fmt.Sprintf("%.64s-%d-%08x", host, os.Getpid(), rand.Uint32())
}

// A redeliveryError is a handler's choice of when its event is delivered again.
type redeliveryError struct {
	reason error
	option command // of REJECT
}

func (e *redeliveryError) Error() string { return fmt.Sprint(e.reason) }

func (e *redeliveryError) Unwrap() error { return e.reason }

func isDelay(err error) bool {
	chosen, ok := errors.AsType[*redeliveryError](err)
	return ok && chosen.option[0] == "DELAY"
}

// Delay returns the error with which a handler receives its event again after a time, at most a day. For a bare
// number, such as 30 instead of 30*time.Second, Delay returns an [Error], which rejects the event like any other error.
func Delay(after time.Duration, reason error) error {
	if err := checkUnit("Delay", after); err != nil {
		return fmt.Errorf("%w (the reason was: %v)", err, reason)
	}
	return &redeliveryError{reason: reason, option: command{"DELAY", max(1, min(after, maxDelay).Milliseconds())}}
}

// Park returns the error with which a handler holds back the stream until an operator retries or skips the event.
func Park(reason error) error {
	return &redeliveryError{reason: reason, option: command{"PARK"}}
}
