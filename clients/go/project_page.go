package sierradb

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"runtime/debug"
	"slices"
)

// A pageRun is one attempt of a projection to apply a page.
type pageRun struct {
	*projection
	current *Event      // the last event that a handler has received
	endSpan func(error) // nil until the handlers start
}

// commit applies a page in one transaction. The function choose returns the page, and the token that precedes it.
func (p *projection) commit(ctx context.Context, choose func(*checkpointTx) (string, *Page, error)) error {
	run := &pageRun{projection: p}
	err := p.checkpoint.transact(ctx, func(t *checkpointTx) error {
		token, page, err := choose(t)
		if err != nil {
			return err
		}
		return run.apply(ctx, t, token, page)
	})
	if run.endSpan != nil {
		run.endSpan(err)
	}
	if err == nil {
		p.noteProgress()
	}
	if err == nil || run.current == nil {
		return err
	}
	failure := &ProjectionError{Event: *run.current, cause: err}
	if isTransient(err) {
		return transientError{failure}
	}
	return failure
}

func (r *pageRun) apply(ctx context.Context, t *checkpointTx, token string, page *Page) error {
	events := slices.DeleteFunc(page.Events, func(event Event) bool { return !r.handles(event) })
	move := t.move
	if len(events) > 0 {
		move = t.beginMove
	}
	if err := move(token, page.Token); err != nil {
		return err
	}

	stored, filled, err := t.inspect()
	if err != nil {
		return err
	}
	stored.token = token // the definition belongs to the replaced token
	if err := r.admit(t, stored, filled); err != nil {
		return err
	}

	if len(events) > 0 {
		filled, err = t.finishMove(ctx, token, page.Token, func(tx *sql.Tx) error { return r.handle(tx, events) })
		if err != nil {
			return err
		}
	}
	return t.define(r.definition, filled, stored.definition())
}

// handle fails after a stop, so that the page is rolled back.
func (r *pageRun) handle(tx *sql.Tx, events []Event) (err error) {
	store := r.feed.store
	var ctx context.Context
	ctx, r.endSpan = store.startPageSpan(r.handling, r.checkpoint.name, events)
	defer recoverInto(&err)
	for i, event := range events {
		r.current = &events[i]
		if err := cmp.Or(r.handling.Err(), store.lifetime.Err()); err != nil {
			return err
		}
		handler := r.handler
		if event.Stream == tombstoneStream {
			handler = r.options.OnDeletion
		}
		if err := handler(store.withCause(ctx, event), tx, event); err != nil {
			return err
		}
	}
	return nil
}

// handles returns false for an event that the read model skips.
func (p *projection) handles(event Event) bool {
	if event.Stream == tombstoneStream {
		return p.options.OnDeletion != nil && isDeletion(event, p.options.Filter)
	}
	return isApplicationEvent(event) && p.options.Filter.selectsName(event.Name)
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
