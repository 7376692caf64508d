package sierradb

import (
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
	rebuildAdvice    = "rebuild the read model under a new name, into new tables beside the old ones"
	retryLogInterval = 10 * time.Second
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
// page of events together with a checkpoint in the table sierradb_read_models, which it creates. Any number of
// instances can run with the same name, and each event is applied once.
//
// The handler receives no erased events, snapshots, receipts or tombstones. Project retries lost connections, deadlocks
// and serialization failures. After any other error or panic of the handler, it rolls the page back and returns a
// [ProjectionError].
func (s *Store) Project(
	ctx context.Context, name string, db *sql.DB, options ProjectOptions, handler ProjectHandler,
) error {
	if name == "" || db == nil || handler == nil {
		return invalidArgument("Project needs a name, a database and a handler")
	}
	p := &projection{
		handling:   ctx,
		options:    options,
		handler:    handler,
		feed:       newFeed(s, FollowOptions{Name: name, Filter: options.feedFilter()}),
		checkpoint: checkpoint{db: db, name: name},
		expiry:     expiryDetector{store: s, filter: options.Filter, partitions: map[int64]*partitionExpiry{}},
	}
	defer p.feed.close()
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
	failures   int // transient, since the last page
}

// run returns the error that ends the projection.
func (p *projection) run(ctx context.Context) error {
	var loggedAt time.Time
	for ctx.Err() == nil {
		err := p.catchUp(ctx)
		if err == nil || err == errCheckpointMoved {
			p.failures = 0
			continue
		}
		if !isTransient(err) || ctx.Err() != nil {
			return err
		}
		if time.Since(loggedAt) >= retryLogInterval {
			loggedAt = time.Now()
			slog.WarnContext(ctx, "sierradb: retrying the database", "read_model", p.checkpoint.name, "error", err)
		}
		if err := backOff(ctx, p.failures, err); err != nil {
			return err
		}
		p.failures++
	}
	return ctx.Err()
}

// catchUp applies the pages after the stored token, until the feed is idle. The next call reads the token again,
// because a failed commit may have succeeded, and the database may have been restored.
func (p *projection) catchUp(ctx context.Context) error {
	token, err := p.checkpoint.load(ctx)
	if err != nil {
		return err
	}
	for {
		page, err := p.poll(ctx, token)
		if err != nil {
			return p.unlessOutdated(ctx, token, err)
		}
		if err := p.apply(ctx, token, page); err != nil {
			return err
		}
		if page.CaughtUp && p.options.UntilCaughtUp {
			return errCaughtUp
		}
		if page.Token == token {
			return nil
		}
		token, p.failures = page.Token, 0
	}
}

func (p *projection) poll(ctx context.Context, token string) (*Page, error) {
	page, err := p.feed.pageAfter(ctx, token)
	switch {
	case errors.Is(err, ErrDiverged):
		return nil, fmt.Errorf("%w from the checkpoint, for example through a restore; %s", ErrDiverged, rebuildAdvice)
	case hasCode(err, "INVALIDARG") && mentions(err, "another filter"):
		return nil, invalidArgument("the checkpoint belongs to another filter; %s, "+
			"or raise the filter's Version to apply the filter only to later events", rebuildAdvice)
	case err == nil && page.Expired && !p.options.AllowExpired:
		return page, p.expiry.check(ctx, token, page)
	default:
		return page, err
	}
}

// unlessOutdated returns the failure of a poll only if the poll's token is still stored. Another instance may have
// applied the events before they expired.
func (p *projection) unlessOutdated(ctx context.Context, token string, failure error) error {
	stored, _, err := p.checkpoint.read(ctx)
	if err != nil {
		return err
	}
	if stored != token {
		return errCheckpointMoved
	}
	return failure
}

func (p *projection) apply(ctx context.Context, token string, page *Page) error {
	if page.Token == token {
		return nil
	}
	if len(page.Events) == 0 {
		return p.checkpoint.move(ctx, p.checkpoint.db, token, page.Token)
	}
	var current *Event
	err := p.checkpoint.moveWith(ctx, token, page.Token, func(tx *sql.Tx) error {
		for i, event := range page.Events {
			if handler := p.handlerOf(event); handler != nil {
				current = &page.Events[i]
				if err := callProjectHandler(p.handling, handler, tx, event); err != nil {
					return err
				}
			}
		}
		return nil
	})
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

func callProjectHandler(ctx context.Context, handler ProjectHandler, tx *sql.Tx, event Event) (err error) {
	defer func() {
		if value := recover(); value != nil {
			cause, isError := value.(error)
			if !isError {
				cause = fmt.Errorf("%v", value)
			}
			err = fmt.Errorf("panic: %w\n%s", cause, debug.Stack())
		}
	}()
	if err := ctx.Err(); err != nil {
		return err
	}
	return handler(ctx, tx, event)
}
