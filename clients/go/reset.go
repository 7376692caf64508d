package sierradb

import (
	"context"
	"database/sql"
	"fmt"
	"time"
)

// A ClearFunc empties the tables of a read model. Like a [ProjectHandler], it must make all changes through the
// transaction, and neither commit nor roll back. After a rollback, it may be called again.
type ClearFunc = func(ctx context.Context, tx *sql.Tx) error

// ResetOptions holds the optional settings of [Store.ResetWith]. With both Tables and Filter, ResetWith also creates a
// lost checkpoint.
type ResetOptions struct {
	// Tables locates the checkpoint, as in [WaitOptions], and replaces the recorded tables.
	Tables []string

	// Filter replaces the recorded filter, so that instances with the old filter cannot pass the added events again.
	// The zero value keeps the recorded filter.
	Filter Filter

	// AllowExpiredUntil accepts the gaps up to the time that an ErrExpired names. Project then needs the same time.
	AllowExpiredUntil time.Time

	// AllowExpired clears the read model without checking for gaps.
	AllowExpired bool
}

func (o ResetOptions) hasFilter() bool {
	return len(o.Filter.Names) > 0 || len(o.Filter.Prefixes) > 0 || o.Filter.Version != 0
}

// Reset calls clear and rewinds the checkpoint of a read model, in one transaction. Running instances of
// [Store.Project] then start from the first event. The checkpoint keeps its filter version.
//
// Reset first checks the filter's whole history, and returns [ErrExpired] without calling clear if the rebuild would lack
// events. It also fails if the database has no checkpoint with this name. It retries the same failures as Project, and
// returns a [RetryTimeoutError] if the context ends first.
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
	if err := checkReadModel(name, options.Tables); err != nil {
		return err
	}
	if err := checkReadModelFilter(options.Filter); err != nil && options.hasFilter() {
		return err
	}
	pool := openPool(db)
	defer pool.close()
	r := &reset{
		store:      s,
		options:    options,
		checkpoint: checkpoint{pool: pool, name: name, tableNames: options.Tables},
		clear:      clear,
	}
	if err := r.run(ctx); err != nil {
		return fmt.Errorf("resetting the read model %s: %w", name, err)
	}
	return nil
}

// A reset needs no coordination with running instances: their next page finds another token, and is not applied.
type reset struct {
	store      *Store
	options    ResetOptions
	checkpoint checkpoint
	clear      ClearFunc

	checked          *definition // whose history has no gaps
	start            string      // the suffix with the check's time, so that the rebuild receives the events of later trims
	mayHaveCommitted bool
}

func (r *reset) run(ctx context.Context) error {
	retries := databaseRetries{readModel: r.checkpoint.name}
	for {
		err := r.attempt(ctx)
		if err == errCheckpointMoved {
			continue
		}
		if err == nil || (!isTransient(err) && ctx.Err() == nil) {
			return err
		}
		if err := retries.pauseAfter(ctx, err); err != nil {
			return &RetryTimeoutError{OutcomeUnknown: r.mayHaveCommitted, cause: err}
		}
	}
}

func (r *reset) attempt(ctx context.Context) error {
	r.checkpoint.isFound = false // the recorded tables may have changed since the last attempt
	stored, err := r.checkpoint.readPrimary(ctx)
	if err != nil {
		return err
	}
	target, err := r.definitionAfter(stored)
	if err != nil {
		return err
	}
	if !r.options.AllowExpired && !sameDefinition(r.checked, &target) {
		if err := r.checkHistory(ctx, target); err != nil {
			return err
		}
		r.checked = &target
	}
	return r.checkpoint.transact(ctx, func(t *checkpointTx) error { return r.rewind(ctx, t, stored, target) })
}

// definitionAfter returns what the reset stores. Without a known filter, that is a definition which selects all events.
func (r *reset) definitionAfter(stored storedToken) (definition, error) {
	if !stored.exists && (len(r.options.Tables) == 0 || !r.options.hasFilter()) {
		return definition{}, fmt.Errorf("%s has no checkpoint with this name, so nothing was cleared: "+
			"check the name, or pass Tables and Filter to create the checkpoint", r.checkpoint.table())
	}
	target := definition{Version: filterVersionOf(stored.token)}
	if recorded := stored.definition(); recorded != nil {
		target = *recorded
	}
	if !r.options.hasFilter() {
		return target, nil
	}
	if own := r.options.Filter.Version; own < target.Version {
		return definition{}, supersession{stored: target.Version, own: own}
	}
	target.IsFixed = true
	return target.withFilter(r.options.Filter), nil
}

func (r *reset) checkHistory(ctx context.Context, target definition) error {
	gaps := gapPolicy{scope: target.gapScope(), allowedUntil: r.options.AllowExpiredUntil}
	history := newFeed(r.store, FollowOptions{Filter: target.feedFilter()}, gaps)
	history.arguments = append(history.arguments, "DRYRUN")
	defer history.close()
	for page := new(Page); !page.CaughtUp; {
		var err error
		if page, err = history.nextStoredPage(ctx, page.Token); err != nil {
			return r.explainFailedCheck(target, err)
		}
		r.start = startSuffixOf(page.Token)
	}
	return nil
}

func (r *reset) explainFailedCheck(target definition, err error) error {
	switch {
	case r.mayHaveCommitted:
		return &RetryTimeoutError{OutcomeUnknown: true, cause: err}
	case len(target.Names) == 0:
		return fmt.Errorf("%w. The checkpoint records no filter, so all events count unless you pass Filter. "+
			"Nothing was cleared", err)
	default:
		return fmt.Errorf("%w. Nothing was cleared", err)
	}
}

func (r *reset) rewind(ctx context.Context, t *checkpointTx, seen storedToken, target definition) error {
	rewound := withVersion("", target.Version) + r.start
	current, err := r.lock(t, seen, rewound)
	if err != nil {
		return err
	}
	if err := t.beginMove(current, rewound); err != nil {
		return err
	}
	filled, err := t.finishMove(ctx, current, rewound, func(tx *sql.Tx) (err error) {
		defer recoverInto(&err)
		return r.clear(ctx, tx)
	})
	if err == nil && len(t.tables) > 0 && len(target.Names) > 0 {
		err = t.define(target, filled, nil)
	}
	r.mayHaveCommitted = r.mayHaveCommitted || err == nil
	return err
}

// lock returns the current token, or errCheckpointMoved if the filter has changed since the history was checked.
func (r *reset) lock(t *checkpointTx, seen storedToken, rewound string) (string, error) {
	if !seen.exists {
		return rewound, t.insert(rewound)
	}
	locked, err := t.lock()
	if err != nil {
		return "", err
	}
	if !locked.exists || filterVersionOf(locked.token) != filterVersionOf(seen.token) ||
		!sameDefinition(locked.definition(), seen.definition()) {
		return "", errCheckpointMoved
	}
	return locked.token, nil
}
