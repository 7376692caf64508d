package sierradb

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// lockedPollTimeout limits the polls for which an instance holds the checkpoint's lock.
const lockedPollTimeout = 3 * time.Second

var errTableHasRows = errors.New("a table has rows")

// create stores the checkpoint of a read model whose tables are empty. A failure leaves no checkpoint table behind.
func (p *projection) create(ctx context.Context) error {
	c := &p.checkpoint
	return c.pool.use(ctx, func(l *lease) error {
		var filled table
		err := c.transactOn(l, func(t *checkpointTx) error {
			if err := t.insert(withVersion("", p.definition.Version)); err != nil {
				return err
			}
			for _, each := range c.tables {
				if hasRows, err := t.hasVisibleRows(each); err != nil {
					return err
				} else if hasRows {
					filled = each
					return errTableHasRows
				}
			}
			return t.define(p.definition, nil, nil)
		})
		if err == errTableHasRows {
			return projectionError("%s has no checkpoint with this name, but the table %s has rows, so events would be "+
				"applied twice. Restore the checkpoint, or call ResetWith with Tables and Filter%s",
				c.table(), filled.Name, c.relocationAdvice(ctx, l))
		}
		p.hasCheckedTables = err == nil
		return err
	})
}

// checkTables makes the checks of a page at the start, because an idle feed has no page.
func (p *projection) checkTables(ctx context.Context) error {
	err := p.checkpoint.transact(ctx, func(t *checkpointTx) error {
		stored, err := t.lock()
		if err != nil {
			return err
		}
		if !stored.exists || filterVersionOf(stored.token) > p.definition.Version {
			return errCheckpointMoved
		}
		_, filled, err := t.inspect()
		if err != nil {
			return err
		}
		return p.definition.checkSuccession(stored, t.tables, filled)
	})
	p.hasCheckedTables = err == nil
	return err
}

// takeOver stores this instance's higher filter version. It searches for missed events while the old instances run, and
// then finishes the search and polls under the lock, because a busy instance could win every race. Only the server can
// issue the token, because the filter may have changed with the version.
func (p *projection) takeOver(ctx context.Context, stored storedToken) error {
	recorded := stored.definition()
	if p.search == nil || !sameDefinition(p.search.recorded, recorded) {
		p.search = newMissedSearch(p.feed.store, recorded, p.definition, p.options.AllowExpired)
	}
	defer p.search.close()
	if err := p.search.upTo(ctx, stored.token); err != nil {
		return p.unlessOutdatedBy(ctx, recorded, err)
	}

	err := p.commit(ctx, func(t *checkpointTx) (string, *Page, error) {
		locked, err := t.lock()
		if err != nil {
			return "", nil, err
		}
		if !locked.exists || filterVersionOf(locked.token) >= p.definition.Version ||
			!sameDefinition(locked.definition(), recorded) {
			return "", nil, errCheckpointMoved
		}
		t.lease.expectNoReply()
		page, err := p.pollUnderLock(ctx, locked.token)
		return locked.token, page, err
	})
	if err == nil {
		p.search = nil
		slog.InfoContext(ctx, "sierradb: the read model has stored a higher filter version",
			"read_model", p.checkpoint.name, "version", p.definition.Version)
	}
	return err
}

func (p *projection) pollUnderLock(ctx context.Context, token string) (page *Page, err error) {
	ctx, cancel := context.WithTimeout(ctx, lockedPollTimeout)
	defer cancel()
	if err = p.search.upTo(ctx, token); err == nil {
		page, err = p.poll(ctx, token, p.feed.availablePageAfter)
	}
	if isRetryTimeout(err) {
		err = transientError{err}
	}
	return page, err
}

// unlessOutdatedBy returns the failure of a search, unless a reset or another instance has made the search obsolete.
func (p *projection) unlessOutdatedBy(ctx context.Context, recorded *definition, failure error) error {
	stored, err := p.checkpoint.readPrimary(ctx)
	if err != nil {
		return err
	}
	if !hasPosition(stored.token) || !sameDefinition(stored.definition(), recorded) {
		return errCheckpointMoved
	}
	return failure
}
