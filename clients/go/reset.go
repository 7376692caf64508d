package sierradb

import (
	"context"
	"database/sql"
	"fmt"
)

// A ClearFunc empties the tables of a read model. Like a [ProjectHandler], it must make all changes through the
// transaction, and neither commit nor roll back. After a rollback, it may be called again.
type ClearFunc = func(ctx context.Context, tx *sql.Tx) error

// ResetOptions holds the optional settings of [Store.ResetWith].
type ResetOptions struct {
	// Schema is the schema of the checkpoint table, as in [ProjectOptions].
	Schema string
}

// Reset calls clear and rewinds the checkpoint of a read model, in one transaction. Running instances of
// [Store.Project] then start from the first event. The checkpoint keeps its filter version.
//
// Reset fails without calling clear if the database has no checkpoint with this name. It retries the same failures as
// Project, and returns a [RetryTimeoutError] if the context ends first.
func (s *Store) Reset(ctx context.Context, name string, db *sql.DB, clear ClearFunc) error {
	return s.ResetWith(ctx, name, db, ResetOptions{}, clear)
}

// ResetWith is like [Store.Reset], with options.
func (s *Store) ResetWith(ctx context.Context, name string, db *sql.DB, options ResetOptions, clear ClearFunc) error {
	if err := s.requireServer("Reset"); err != nil {
		return err
	}
	if name == "" || db == nil || clear == nil {
		return invalidArgument("Reset needs a name, a database and a function that empties the read model")
	}
	if err := checkSchema(options.Schema); err != nil {
		return err
	}
	pool := openPool(db)
	defer pool.close()
	r := &reset{checkpoint: checkpoint{pool: pool, name: name, schema: options.Schema}, clear: clear}
	if err := r.run(ctx); err != nil {
		return fmt.Errorf("resetting the read model %s: %w", name, err)
	}
	return nil
}

// A reset needs no coordination with running instances: their next page finds another token, and is not applied.
type reset struct {
	checkpoint       checkpoint
	clear            ClearFunc
	mayHaveCommitted bool
}

func (r *reset) run(ctx context.Context) error {
	retries := databaseRetries{readModel: r.checkpoint.name}
	for {
		err := r.checkpoint.pool.use(ctx, func(l *lease) error { return r.attempt(ctx, l) })
		if err == nil || (!isTransient(err) && ctx.Err() == nil) {
			return err
		}
		if err := retries.pauseAfter(ctx, err); err != nil {
			return &RetryTimeoutError{OutcomeUnknown: r.mayHaveCommitted, cause: err}
		}
	}
}

func (r *reset) attempt(ctx context.Context, l *lease) error {
	c := &r.checkpoint
	if _, err := c.readPrimary(ctx, l); err != nil {
		return err
	}
	if !c.isFound() {
		return errNothingToReset("the table " + c.table() + " does not exist")
	}
	return c.transact(l, func(t *checkpointTx) error {
		stored, err := t.lock()
		if err != nil {
			return err
		}
		if !stored.exists {
			return errNothingToReset("the table " + c.table() + " has no checkpoint with this name")
		}
		rewound := withVersion("", filterVersionOf(stored.token))
		err = t.moveWith(ctx, stored.token, rewound, func(tx *sql.Tx) (err error) {
			defer recoverInto(&err)
			return r.clear(ctx, tx)
		})
		r.mayHaveCommitted = r.mayHaveCommitted || err == nil
		return err
	})
}

func errNothingToReset(reason string) error {
	return fmt.Errorf("%s, so nothing was cleared: check the name and the schema", reason)
}
