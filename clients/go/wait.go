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
	firstWaitPause     = 2 * time.Millisecond
	maxWaitPause       = 50 * time.Millisecond
)

// WaitFor waits until a read model of [Store.Project] has passed the position of an [Outcome], even if the filter
// excludes the decision's events. The read model may run in another process.
//
// WaitFor returns [ErrReadModelTimeout] at the context's deadline, or after five seconds if the context has none.
func (s *Store) WaitFor(ctx context.Context, name string, db *sql.DB, position Position) error {
	if name == "" || db == nil {
		return invalidArgument("WaitFor needs a name and a database")
	}
	if position.Sequence == Empty {
		return nil
	}
	if position.Partition < 0 || position.Sequence < 0 {
		return invalidArgument("WaitFor needs the position of an outcome, got %+v", position)
	}
	if _, hasDeadline := ctx.Deadline(); !hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultWaitTimeout)
		defer cancel()
	}
	if err := awaitPosition(ctx, &checkpoint{db: db, name: name}, position); err != nil {
		return fmt.Errorf("read model %s: %w", name, err)
	}
	return nil
}

func awaitPosition(ctx context.Context, c *checkpoint, position Position) error {
	obstacle := errDatabaseSilent
	for pause := firstWaitPause; ctx.Err() == nil; pause = min(2*pause, maxWaitPause) {
		checked := make(chan error, 1)
		go func() { checked <- checkPassed(ctx, c, position) }() // SQLite ignores the context while it waits for a lock
		select {
		case <-ctx.Done():
		case err := <-checked:
			if err == nil || (!isTransient(err) && ctx.Err() == nil) {
				return err
			}
			obstacle = err
			sleep(ctx, pause)
		}
	}
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return fmt.Errorf("%w: %w: %v", ErrReadModelTimeout, ctx.Err(), obstacle)
}

// checkPassed returns a transient error until the checkpoint has passed a position.
func checkPassed(ctx context.Context, c *checkpoint, position Position) error {
	token, exists, err := c.read(ctx)
	if err != nil {
		return err
	}
	if !exists {
		return transientError{errors.New("the database has no checkpoint with this name")}
	}
	positions, err := parseToken(token)
	if err != nil {
		return err
	}
	if next := positions.next(position.Partition); next <= position.Sequence {
		return transientError{fmt.Errorf("partition %d lags by %d events", position.Partition, position.Sequence+1-next)}
	}
	return nil
}
