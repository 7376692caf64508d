package sierradb

import (
	"context"
	"fmt"
)

// An overtakenError means that events have disappeared before a running fold reached them.
type overtakenError struct{ stream string }

func (e overtakenError) Unwrap() error { return ErrTrimmed }

func (e overtakenError) Error() string {
	return e.stream + " was trimmed, deleted or restored during the fold: fold the stream again"
}

// A replay passes on the events of a stream, page by page, up to the version that the first page reports.
type replay struct {
	history      *history // holds at most one page
	allowTrimmed bool

	hasStart bool
	hasGap   bool    // whether the replay has skipped lost events
	next     int64   // the version that must follow, if hasStart
	last     *record // the last event that was passed on
}

// newPinnedReplay returns a replay from a version up to the version of an earlier read.
func newPinnedReplay(head *history, from int64, allowTrimmed bool) *replay {
	h := newHistory(selection{stream: head.stream, from: from})
	h.version, h.pinned = head.version, true
	return &replay{history: h, allowTrimmed: allowTrimmed, hasStart: true, next: from}
}

func (r *replay) run(ctx context.Context, store *Store, apply func(record) error) error {
	h := r.history
	err := store.updateInSteps(ctx, []*history{h}, func() error {
		if !h.scanned { // the history has started over after a restore
			return overtakenError{h.stream}
		}
		page := h.records
		h.records, h.pinned = nil, true
		for i := range page {
			if err := r.reach(ctx, store, page[i].version); err != nil {
				return err
			}
			r.next, r.last = page[i].version+1, &page[i]
			if err := apply(page[i]); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.reach(ctx, store, h.version+1)
}

// reach returns an error if events before a version are missing, and the replay may not skip them.
func (r *replay) reach(ctx context.Context, store *Store, version int64) error {
	h := r.history
	isMissing := version > h.life.begins
	if r.hasStart {
		if version == r.next {
			return nil
		}
		if err := r.checkNotOvertaken(ctx, store); err != nil {
			return err
		}
		isMissing, r.hasGap = true, true
	}
	if isMissing && !r.allowTrimmed {
		return fmt.Errorf("%s: %w", h.stream, ErrTrimmed)
	}
	r.hasStart = true
	return nil
}

// checkNotOvertaken tells a trim from the permanent gap of a data loss. It asks again, because the lifespan of a page
// can be older than the page's events.
func (r *replay) checkNotOvertaken(ctx context.Context, store *Store) error {
	now := newHistory(selection{stream: r.history.stream, last: 1})
	if err := store.update(ctx, now); err != nil {
		return err
	}
	if !now.exists() || max(now.life.first, r.history.life.first) > r.next {
		return overtakenError{now.stream}
	}
	return nil
}

// isComplete reports whether the stream has all events of its generation, as far as the replay has seen.
func (r *replay) isComplete() bool { return !r.hasGap && r.history.life.first == r.history.life.begins }

// observation describes the stream as the replay has seen it, even if a later page has reported a deletion.
func (r *replay) observation() observation {
	read := r.history.observation()
	read.exists = read.exists || r.last != nil
	return read
}
