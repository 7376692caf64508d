package sierradb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"time"
)

const (
	defaultWaitTimeout = 5 * time.Second
	// lastCheckGrace is how long the check for divergence can outlast the deadline of a wait.
	lastCheckGrace = 250 * time.Millisecond
)

// A WaitTarget is an [Outcome], or the [Position] of an event.
type WaitTarget interface{ awaitedPositions() []Position }

func (p Position) awaitedPositions() []Position { return []Position{p} }

func (o Outcome[T]) awaitedPositions() []Position {
	if o.Sequence == Empty {
		return o.ReadPositions
	}
	return []Position{o.Position}
}

// WaitOptions holds the optional settings of [Store.WaitForWith].
type WaitOptions struct {
	// Tables locates the checkpoint, as in [ProjectOptions]. By default, the call takes the first checkpoint on the
	// search path, and uses it only if its recorded tables resolve to the checkpoint's schema.
	Tables []string
}

// WaitFor waits until a read model of [Store.Project] has passed the events of an [Outcome], even if the filter excludes
// them. If the decision has appended nothing, it waits for the newest events that the decision has read, and rejects
// the outcome's empty [Position]. The read model may run in another process.
//
// WaitFor returns [ErrReadModelTimeout] at the context's deadline, or after five seconds if the context has none. It
// returns [ErrDiverged] if the store no longer has the events that the read model has passed.
func (s *Store) WaitFor(ctx context.Context, name string, db *sql.DB, target WaitTarget) error {
	return s.WaitForWith(ctx, name, db, target, WaitOptions{})
}

// WaitForWith is like [Store.WaitFor], with options.
func (s *Store) WaitForWith(ctx context.Context, name string, db *sql.DB, target WaitTarget, options WaitOptions) error {
	if err := s.requireServer("WaitFor"); err != nil {
		return err
	}
	if name == "" || db == nil || target == nil {
		return invalidArgument("WaitFor needs a name, a database, and an outcome or its position")
	}
	if err := checkReadModel(name, options.Tables); err != nil {
		return err
	}
	positions := target.awaitedPositions()
	if len(positions) == 0 {
		return nil
	}
	for _, position := range positions {
		if position.Partition < 0 || position.Sequence < 0 {
			return invalidArgument("the position %+v has no event: pass the outcome to WaitFor, instead of outcome.Position", position)
		}
	}
	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultWaitTimeout)
		defer cancel()
	}
	polls := joinPoller(ctx, db, name, options.Tables)
	defer polls.leave()
	if err := s.awaitPositions(ctx, polls, positions); err != nil {
		return fmt.Errorf("read model %s: %w", name, err)
	}
	return nil
}

func (s *Store) awaitPositions(ctx context.Context, polls *poller, positions []Position) error {
	checking, cancel := withGrace(ctx, lastCheckGrace)
	defer cancel()
	obstacle, last := errNoConnection, &reading{}
	for ctx.Err() == nil {
		r := polls.next()
		select {
		case <-ctx.Done():
		case <-r.done:
			obstacle = checkPassed(r, positions)
			if obstacle == nil {
				return s.checkDivergence(checking, r)
			}
			if !isTransient(obstacle) {
				return obstacle
			}
			if r.err == nil {
				last = r
			}
		}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	if err := s.checkDivergence(checking, last); err != nil {
		return err
	}
	return fmt.Errorf("%w: %w: %v", ErrReadModelTimeout, ctx.Err(), obstacle)
}

// checkPassed returns a transient error until the checkpoint has passed the positions.
func checkPassed(r *reading, positions []Position) error {
	_, isAbsent := errors.AsType[absenceError](r.err)
	switch {
	case isAbsent:
		return transientError{r.err}
	case r.err != nil:
		return r.err
	case !r.stored.exists:
		return transientError{errors.New("the database has no checkpoint with this name")}
	case positionOf(r.stored.token) == incompletePosition:
		return errIncompletePage
	}
	passed, err := parseToken(r.stored.token)
	if err != nil {
		return err
	}
	for _, position := range positions {
		if next := passed.next(position.Partition); next <= position.Sequence {
			return transientError{fmt.Errorf("the checkpoint has not passed sequence %d of partition %d", position.Sequence, position.Partition)}
		}
	}
	return nil
}
