package sierradb

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"time"
)

const (
	rebuildAdvice = "call Reset, or rebuild the read model under a new name, into new tables beside the old ones"

	// lockedPollTimeout limits a poll for which an instance holds the checkpoint's lock.
	lockedPollTimeout = 3 * time.Second

	supersededLogInterval = time.Minute
)

var errCaughtUp = errors.New("the read model has caught up")

// A ProjectHandler applies an event to a read model. It must make all changes through the transaction, return each
// error, and neither commit nor roll back. After a rollback, the handler receives the page's events again.
type ProjectHandler = func(ctx context.Context, tx *sql.Tx, event Event) error

// ProjectOptions holds the optional settings of [Store.Project].
type ProjectOptions struct {
	Filter Filter

	// OnDeletion receives the tombstones StreamErased and StreamTrimmed of the streams with the filter's prefixes.
	// Adding or removing this handler changes the filter.
	OnDeletion ProjectHandler

	// AllowExpired skips the events that expired before the read model reached them, instead of returning ErrExpired.
	AllowExpired bool

	// UntilCaughtUp makes Project return once the read model has reached the end of the feed. If the context ends
	// first, Project returns the context's error.
	UntilCaughtUp bool

	// Schema is the schema of the checkpoint table, or on SQLite an attached database. By default, Project uses the
	// first table on the search path. The option does not change the search path of the handlers.
	Schema string

	// RequireTable makes Project fail if the checkpoint table is missing, instead of creating the table and applying
	// all events again.
	RequireTable bool
}

// feedFilter adds the tombstones that OnDeletion needs. The server accepts ERASURES only with a prefix.
func (o ProjectOptions) feedFilter() Filter {
	filter := o.Filter
	if o.OnDeletion != nil {
		filter.Erasures = len(filter.Prefixes) > 0
		if !filter.Erasures && len(filter.Names) > 0 {
			filter.Names = slices.Concat(filter.Names, []string{streamErased, streamTrimmed})
		}
	}
	return filter
}

// Project keeps a read model in SQLite or PostgreSQL up to date, and returns nil when the context ends. It commits each
// page of events together with a checkpoint in the table sierradb_read_models, which it creates at its start if
// necessary. Any number of instances can run with the same name, and each event is applied once.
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
	if options.Filter.Version < 0 {
		return invalidArgument("the filter's Version must not be negative, got %d", options.Filter.Version)
	}
	if err := checkSchema(options.Schema); err != nil {
		return err
	}
	pool := openPool(db)
	defer pool.close()
	p := &projection{
		handling:   ctx,
		options:    options,
		handler:    handler,
		feed:       newFeed(s, FollowOptions{Name: name, Filter: options.feedFilter()}),
		checkpoint: checkpoint{pool: pool, name: name, schema: options.Schema},
		retries:    databaseRetries{readModel: name},
		expiry:     expiryDetector{store: s, filter: options.Filter, partitions: map[int64]*partitionExpiry{}},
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
	feed       *feed
	checkpoint checkpoint
	expiry     expiryDetector
	retries    databaseRetries

	hasLoggedStart bool // since the last page
	hasAdvanced    bool // whether this instance has seen the checkpoint after the first event
}

// run returns the error that ends the projection.
func (p *projection) run(ctx context.Context) error {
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
	token, err := p.load(ctx)
	if err != nil {
		return err
	}
	switch stored, own := filterVersionOf(token), p.options.Filter.Version; {
	case stored > own:
		return supersession{stored: stored, own: own}
	case stored < own:
		return p.takeOver(ctx)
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

func (p *projection) load(ctx context.Context) (string, error) {
	return p.checkpoint.load(ctx, !p.options.RequireTable)
}

// takeOver stores this instance's higher filter version. It polls under the lock, because a busy instance could win
// every race. Only the server can issue the token, because the filter may have changed with the version.
func (p *projection) takeOver(ctx context.Context) error {
	err := p.commit(ctx, func(t *checkpointTx) (string, *Page, error) {
		stored, err := t.lock()
		if err != nil {
			return "", nil, err
		}
		if !stored.exists || filterVersionOf(stored.token) >= p.options.Filter.Version {
			return "", nil, errCheckpointMoved
		}
		polling, cancel := context.WithTimeout(ctx, lockedPollTimeout)
		defer cancel()
		t.lease.expectNoReply()
		page, err := p.poll(polling, stored.token, p.feed.availablePageAfter)
		if isRetryTimeout(err) {
			err = transientError{err}
		}
		return stored.token, page, err
	})
	if err == nil {
		slog.InfoContext(ctx, "sierradb: the read model has stored a higher filter version",
			"read_model", p.checkpoint.name, "version", p.options.Filter.Version)
	}
	return err
}

func (p *projection) poll(
	ctx context.Context, token string, pageAfter func(context.Context, string) (*Page, error),
) (*Page, error) {
	switch positionOf(token) {
	case incompletePosition:
		return nil, errIncompletePage
	case "":
		p.logStart(ctx)
		token = ""
	default:
		p.noteProgress()
	}

	page, err := pageAfter(ctx, token)
	switch {
	case errors.Is(err, ErrDiverged):
		return nil, errCheckpointDiverged
	case hasCode(err, "INVALIDARG") && mentions(err, "another filter"):
		return nil, invalidArgument("the checkpoint belongs to another filter; %s, "+
			"or raise the filter's Version to apply the filter only to later events", rebuildAdvice)
	case err == nil && page.Expired && !p.options.AllowExpired:
		return page, p.expiry.check(ctx, token, page)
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
	stored, err := p.load(ctx)
	if err != nil {
		return err
	}
	if stored != token {
		return errCheckpointMoved
	}
	return failure
}

// commit applies a page in one transaction. The function choose returns the page, and the token that precedes it.
func (p *projection) commit(ctx context.Context, choose func(*checkpointTx) (string, *Page, error)) error {
	var current *Event
	apply := func(t *checkpointTx) error {
		token, page, err := choose(t)
		if err != nil {
			return err
		}
		if len(page.Events) == 0 {
			return t.move(token, page.Token)
		}
		return t.moveWith(ctx, token, page.Token, func(tx *sql.Tx) error {
			for i, event := range page.Events {
				if handler := p.handlerOf(event); handler != nil {
					current = &page.Events[i]
					if err := p.call(handler, tx, event); err != nil {
						return err
					}
				}
			}
			return nil
		})
	}
	err := p.checkpoint.pool.use(ctx, func(l *lease) error { return p.checkpoint.transact(l, apply) })
	if err == nil {
		p.noteProgress()
	}
	if err == nil || current == nil {
		return err
	}
	failure := &ProjectionError{Event: *current, cause: err}
	if isTransient(err) {
		return transientError{failure}
	}
	return failure
}

// handlerOf returns nil for an event that the read model skips.
func (p *projection) handlerOf(event Event) ProjectHandler {
	switch filter := p.options.Filter; {
	case isDeletion(event, filter):
		return p.options.OnDeletion
	case isApplicationEvent(event) && filter.selectsName(event.Name):
		return p.handler
	default:
		return nil
	}
}

// call fails after a stop, so that the page is rolled back.
func (p *projection) call(handler ProjectHandler, tx *sql.Tx, event Event) (err error) {
	if err := cmp.Or(p.handling.Err(), p.feed.store.lifetime.Err()); err != nil {
		return err
	}
	ctx, endSpan := p.feed.store.startHandler(p.handling, p.checkpoint.name, event)
	defer func() { endSpan(err) }()
	defer recoverInto(&err)
	return handler(ctx, tx, event)
}

// recoverInto turns a panic into an error. It must be deferred.
func recoverInto(err *error) {
	if value := recover(); value != nil {
		cause, isError := value.(error)
		if !isError {
			cause = fmt.Errorf("%v", value)
		}
		*err = fmt.Errorf("panic: %w\n%s", cause, debug.Stack())
	}
}
