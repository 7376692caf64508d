package sierradb

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"time"
)

const (
	rebuildAdvice = "call Reset, or rebuild the read model under a new name, into new tables beside the old ones"

	supersededLogInterval = time.Minute
)

var errCaughtUp = errors.New("the read model has caught up")

// A ProjectHandler applies an event to a read model. It must make all changes through the transaction, return each
// error, and neither commit nor roll back. After a rollback, the handler receives the page's events again.
type ProjectHandler = func(ctx context.Context, tx *sql.Tx, event Event) error

// ProjectOptions holds the settings of [Store.Project]. Tables and the filter's Names are required.
type ProjectOptions struct {
	// Filter must list the names of all events that the handler knows.
	Filter Filter

	// Tables lists the tables that only this read model changes, as SQL names them: orders, tenant.orders or "Orders".
	// They must be in one schema, which also holds the checkpoint.
	Tables []string

	// OnDeletion receives the tombstones StreamErased and StreamTrimmed of the streams with the filter's prefixes. With
	// this handler, erased events and deleted streams are no gap. Adding or removing the handler changes the filter.
	// Without prefixes, the user must be allowed to read the stream $erased.
	OnDeletion ProjectHandler

	// AllowExpiredUntil accepts the gaps up to the time that an ErrExpired names, and no later ones.
	AllowExpiredUntil time.Time

	// AllowExpired accepts every gap, also in the future.
	AllowExpired bool

	// UntilCaughtUp makes Project return once the read model has reached the end of the feed. If the context ends
	// first, Project returns the context's error.
	UntilCaughtUp bool
}

// Project keeps a read model in SQLite or PostgreSQL up to date, and returns nil when the context ends. It commits each
// page of events together with a checkpoint in the table sierradb_read_models, which it creates beside the read model's
// tables if necessary. Any number of instances can run with the same name, and each event is applied once.
//
// Project returns a [ProjectionError] if a table is missing, has rows without a checkpoint, or has been emptied. It
// returns [ErrMissedEvents] if a wider filter selects events that the checkpoint has passed, and [ErrExpired] if the
// read model would lack an expired or erased event.
//
// An instance with a higher Version in its filter supersedes the other instances. A superseded instance logs a warning
// and waits for the end of its context, or returns [ErrSuperseded] with UntilCaughtUp.
//
// If db is limited to two or more connections, the read models of the process reserve one of them.
//
// The handler receives no erased events, snapshots, receipts or tombstones. Project retries lost connections, deadlocks
// and serialization failures. After any other error or panic of the handler, it rolls the page back and returns a
// [ProjectionError].
func (s *Store) Project(
	ctx context.Context, name string, db *sql.DB, options ProjectOptions, handler ProjectHandler,
) error {
	if err := s.requireServer("Project"); err != nil {
		return err
	}
	if name == "" || db == nil || handler == nil {
		return invalidArgument("Project needs a name, a database and a handler")
	}
	if len(options.Tables) == 0 {
		return invalidArgument(`Project needs the tables that the handler changes, as in Tables: []string{"orders"}`)
	}
	if err := cmp.Or(checkReadModel(name, options.Tables), checkReadModelFilter(options.Filter)); err != nil {
		return err
	}
	pool := openPool(db)
	defer pool.close()
	d := definition{OnDeletion: options.OnDeletion != nil}.withFilter(options.Filter)
	gaps := gapPolicy{scope: d.gapScope(), allowsAll: options.AllowExpired, allowedUntil: options.AllowExpiredUntil}
	p := &projection{
		handling:   ctx,
		options:    options,
		handler:    handler,
		definition: d,
		feed:       newFeed(s, FollowOptions{Name: name, Filter: d.feedFilter()}, gaps),
		checkpoint: checkpoint{pool: pool, name: name, tableNames: options.Tables},
		retries:    databaseRetries{readModel: name},
	}
	running, cancel := withEndOf(ctx, s.lifetime)
	defer cancel()

	switch err := p.run(running); {
	case err == errCaughtUp:
		return nil
	case ctx.Err() != nil && options.UntilCaughtUp:
		return ctx.Err()
	case ctx.Err() != nil:
		return nil
	case s.isClosed():
		return ErrClosed
	default:
		return fmt.Errorf("read model %s: %w", name, err)
	}
}

// A projection is one instance of a read model. Instances need no lease: each polls, and the first to move the
// checkpoint applies the page.
type projection struct {
	// handling is the caller's own context, because a context that can end slows down each statement on SQLite.
	handling context.Context

	options    ProjectOptions
	handler    ProjectHandler
	definition definition // without its tables
	feed       *feed
	checkpoint checkpoint
	search     *missedSearch // of the current takeover, or nil
	retries    databaseRetries

	hasCheckedTables bool
	hasLoggedStart   bool // since the last page
	hasAdvanced      bool // whether this instance has seen the checkpoint after the first event
}

// run returns the error that ends the projection.
func (p *projection) run(ctx context.Context) error {
	if err := p.requireDeletions(ctx); err != nil {
		return err
	}
	err := p.advance(ctx)
	if superseded, ok := err.(supersession); ok && !p.options.UntilCaughtUp {
		return p.standBy(ctx, superseded)
	}
	return err
}

func (p *projection) advance(ctx context.Context) error {
	defer p.checkpoint.pool.keepReserve()()
	defer p.feed.close()
	for ctx.Err() == nil {
		err := p.catchUp(ctx)
		if err == nil || err == errCheckpointMoved {
			p.retries.failures = 0
			continue
		}
		if !isTransient(err) {
			return err
		}
		if err := p.retries.pauseAfter(ctx, err); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// A supersession is the error of an instance whose filter version is below the stored version.
type supersession struct{ stored, own int }

func (s supersession) Unwrap() error { return ErrSuperseded }

func (s supersession) Error() string {
	return fmt.Sprintf("the stored filter version %d supersedes the version %d of this instance; "+
		"to roll back, deploy the old code with a version above %[1]d", s.stored, s.own)
}

// standBy never resumes, whatever the checkpoint says later, because this release would skip the newer one's events.
func (p *projection) standBy(ctx context.Context, reason supersession) error {
	var loggedAt time.Time
	for {
		if time.Since(loggedAt) >= supersededLogInterval {
			loggedAt = time.Now()
			slog.WarnContext(ctx, "sierradb: "+reason.Error(), "read_model", p.checkpoint.name)
		}
		if !sleep(ctx, pollBlock) {
			return ctx.Err()
		}
		p.feed.store.closeWithClient(ctx)
		if err := p.checkpoint.pool.checkOpen(); err != nil {
			return err
		}
	}
}

// catchUp applies the pages after the stored token, until the feed is idle. The next call reads the token again,
// because a failed commit may have succeeded, and the database may have been restored.
func (p *projection) catchUp(ctx context.Context) error {
	stored, err := p.checkpoint.readPrimary(ctx)
	if err != nil {
		return err
	}
	token := stored.token
	switch version, own := filterVersionOf(token), p.definition.Version; {
	case !stored.exists:
		return p.create(ctx)
	case version > own:
		return supersession{stored: version, own: own}
	case !p.hasCheckedTables:
		return p.checkTables(ctx)
	case version < own:
		return p.takeOver(ctx, stored)
	}
	for {
		page, err := p.poll(ctx, token, p.feed.pageAfter)
		if err != nil {
			return p.unlessOutdated(ctx, token, err)
		}
		if page.Token != token {
			if err := p.commit(ctx, func(*checkpointTx) (string, *Page, error) { return token, page, nil }); err != nil {
				return err
			}
		}
		if page.CaughtUp && p.options.UntilCaughtUp {
			return errCaughtUp
		}
		if page.Token == token {
			return nil
		}
		token, p.retries.failures = page.Token, 0
	}
}

func (p *projection) poll(
	ctx context.Context, token string, pageAfter func(context.Context, string) (*Page, error),
) (*Page, error) {
	switch positionOf(token) {
	case incompletePosition:
		return nil, errIncompletePage
	case "":
		p.logStart(ctx)
		token = startSuffixOf(token)
	default:
		p.noteProgress()
	}

	page, err := pageAfter(ctx, token)
	switch {
	case errors.Is(err, ErrDiverged):
		return nil, errCheckpointDiverged
	case hasCode(err, "INVALIDARG") && mentions(err, "another filter"):
		return nil, errAnotherFilter
	default:
		return page, err
	}
}

func (p *projection) noteProgress() { p.hasAdvanced, p.hasLoggedStart = true, false }

// logStart warns if the checkpoint of a running instance has been rewound.
func (p *projection) logStart(ctx context.Context) {
	if p.hasLoggedStart {
		return
	}
	p.hasLoggedStart = true
	level := slog.LevelInfo
	if p.hasAdvanced {
		level = slog.LevelWarn
	}
	slog.Log(ctx, level, "sierradb: the read model starts from the first event", "read_model", p.checkpoint.name)
}

// unlessOutdated returns the failure of a poll only if the poll's token is still stored. Another instance may have
// applied the events before they expired.
func (p *projection) unlessOutdated(ctx context.Context, token string, failure error) error {
	stored, err := p.checkpoint.readPrimary(ctx)
	switch {
	case err != nil:
		return err
	case !stored.exists || stored.token != token:
		return errCheckpointMoved
	case failure == errAnotherFilter && stored.definition() == nil:
		return invalidArgument("the checkpoint records no tables and names: raise the filter's Version to %d",
			p.definition.Version+1)
	default:
		return failure
	}
}
