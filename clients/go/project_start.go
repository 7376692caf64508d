package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"
)

// lockedPollTimeout limits the polls for which an instance holds the checkpoint's lock.
const lockedPollTimeout = 3 * time.Second

// An uncoveredRowsError means that a table has rows for which no checkpoint accounts.
type uncoveredRowsError struct {
	checkpoints string
	table       table
}

func (e uncoveredRowsError) Error() string {
	note := ""
	if e.table.HasRowSecurity {
		note = " (under row-level security, also hidden or deleted ones)"
	}
	return fmt.Sprintf("%s has no position for this read model, but the table %s has rows%s, so events would be applied "+
		"twice. Restore the checkpoint, or call ResetWith with Tables and Filter", e.checkpoints, e.table.Name, note)
}

// requireDeletions fails if the feed would silently omit the tombstones for OnDeletion. With prefixes, these tombstones
// need no permission.
func (p *projection) requireDeletions(ctx context.Context) error {
	if p.options.OnDeletion == nil || len(p.options.Filter.Prefixes) > 0 {
		return nil
	}
	_, err := p.feed.store.query(ctx, command{"ESCAN", tombstoneStream, "+", "-", "PARTITION_KEY", tombstoneKey, "COUNT", 1})
	switch {
	case !hasCode(err, "NOPERM"):
		return err
	case mentions(err, tombstoneStream):
		return projectionError("OnDeletion cannot receive deletions: let the user read the stream %s, or set the "+
			"filter's Prefixes", tombstoneStream)
	default: // the user lacks only the command
		return nil
	}
}

// create stores the checkpoint of a read model whose tables are empty. A failure leaves no checkpoint table behind.
// Only the first page stores the definition, because a definition without a position accepts rows.
func (p *projection) create(ctx context.Context) error {
	c := &p.checkpoint
	return c.pool.use(ctx, func(l *lease) error {
		err := c.transactOn(l, func(t *checkpointTx) error {
			if err := t.insert(withVersion("", p.definition.Version)); err != nil {
				return err
			}
			if err := requireEmpty(t, nil); err != nil {
				return err
			}
			return requireNoHiddenRows(t)
		})
		if rows, ok := errors.AsType[uncoveredRowsError](err); ok {
			return projectionError("%w%s", rows, c.relocationAdvice(ctx, l))
		}
		p.hasCheckedTables = err == nil
		return err
	})
}

// admit returns an error unless this instance may continue from a locked checkpoint.
func (p *projection) admit(t *checkpointTx, stored storedToken, filled []string) error {
	if err := p.definition.checkSuccession(stored, t.tables, filled); err != nil || hasPosition(stored.token) {
		return err
	}
	return requireEmpty(t, stored.definition())
}

// requireEmpty checks the tables before the first event. It accepts rows in the recorded tables, which a reset may seed.
func requireEmpty(t *checkpointTx, recorded *definition) error {
	for _, each := range t.tables {
		if recorded != nil && slices.Contains(recorded.Tables, each.Name) {
			continue
		}
		hasRows, err := t.hasVisibleRows(each)
		if err != nil {
			return err
		}
		if hasRows {
			return &ProjectionError{cause: uncoveredRowsError{checkpoints: t.table(), table: each}}
		}
	}
	return nil
}

// requireNoHiddenRows checks a new checkpoint's tables under row-level security, whose rows may be visible only with a
// handler's settings. Only the storage reveals such rows. They may also belong to the read model of another tenant.
func requireNoHiddenRows(t *checkpointTx) error {
	for _, each := range t.tables {
		if !each.HasRowSecurity {
			continue
		}
		isUsed, err := t.occupiesStorage(each)
		if err != nil {
			return err
		}
		mayShare, err := t.mayShare(each)
		if err != nil {
			return err
		}
		if isUsed && !mayShare {
			return &ProjectionError{cause: uncoveredRowsError{checkpoints: t.table(), table: each}}
		}
	}
	return nil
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
		return p.admit(t, stored, filled)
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
		p.search = newMissedSearch(p.feed.store, recorded, p.definition, p.feed.gaps)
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
