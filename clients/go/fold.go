package sierradb

import (
	"context"
	"errors"
)

const defaultSnapshotInterval = 1000

// A FoldOption is [Snapshots] or [AllowTrimmed].
type FoldOption interface{ applyTo(*foldSettings) }

type foldSettings struct {
	snapshots    *Snapshots
	allowTrimmed bool
}

// Snapshots makes a fold cache its state in the stream <stream>~, and continue from the newest snapshot. The result
// remains that of a full replay. A state that does not read back equal from JSON is not stored. No failure of a
// snapshot fails the fold: the store logs one warning, and replays the events.
//
// Folds share snapshots if they have the same evolve function, state type, initial state and Version. The function must
// therefore depend only on its arguments, and not on captured variables or a receiver.
type Snapshots struct {
	// Every is the number of events after which a fold stores a new snapshot. The default is 1000.
	Every int

	// Version identifies the code of the fold. Raise it with each change of the state or of the evolve function.
	Version int
}

func (s Snapshots) applyTo(settings *foldSettings) { settings.snapshots = &s }

// AllowTrimmed makes a fold accept a stream that lacks its oldest events. Such a stream gets no snapshots.
func AllowTrimmed() FoldOption { return allowTrimmed{} }

type allowTrimmed struct{}

func (allowTrimmed) applyTo(settings *foldSettings) { settings.allowTrimmed = true }

// Fold applies the events of [Tx.Read] to an initial state, and returns the final state. It holds only one page of
// events in memory. The decision runs again if the stream changes.
//
// The function evolve returns the next state, and also receives erased events. It may modify its argument, so create the
// initial state inside the decision. Fold returns the first error of evolve, or [ErrTrimmed] if the stream lacks its
// oldest events.
func Fold[S any](
	tx *Tx, stream string, initial S, evolve func(S, Event) (S, error), options ...FoldOption,
) (S, error) {
	var none S
	tx.reading.Add(1)
	defer tx.reading.Add(-1)
	if tx.done.Load() {
		return none, ErrTxDone
	}
	f, err := newFold(tx.store, stream, initial, evolve, options)
	if err != nil {
		return none, err
	}

	err = f.run(tx.ctx)
	if r := f.replay; r != nil && r.history.scanned {
		tx.dependOn(r.observation())
		if r.last != nil {
			tx.noteNewest(*r.last)
		}
	}
	if _, ok := err.(overtakenError); ok {
		tx.overtaken = &WrongVersionError{Stream: stream, Current: f.replay.history.version}
	}
	if err != nil {
		tx.failIfUnanswered(err)
		return none, err
	}
	return f.state, nil
}

// FoldStore is like [Fold], for a query outside a decision. It also returns [ErrTrimmed] if a trim or a deletion removes
// events before the running fold has read them.
func FoldStore[S any](
	ctx context.Context, store *Store, stream string, initial S, evolve func(S, Event) (S, error), options ...FoldOption,
) (S, error) {
	var none S
	f, err := newFold(store, stream, initial, evolve, options)
	if err != nil {
		return none, err
	}
	if err := f.run(ctx); err != nil {
		return none, err
	}
	return f.state, nil
}

// errStaleSnapshot means that the stream no longer has the last event that a snapshot covers.
var errStaleSnapshot = errors.New("the snapshot does not match the stream")

// A fold is one call of Fold or FoldStore.
type fold[S any] struct {
	foldSettings
	store  *Store
	stream string
	evolve func(S, Event) (S, error)

	state   S
	applied int     // the number of calls of evolve
	replay  *replay // the latest
}

func newFold[S any](
	store *Store, stream string, initial S, evolve func(S, Event) (S, error), options []FoldOption,
) (*fold[S], error) {
	if evolve == nil {
		return nil, invalidArgument("a fold needs an evolve function")
	}
	f := &fold[S]{store: store, stream: stream, evolve: evolve, state: initial}
	for _, option := range options {
		if option != nil {
			option.applyTo(&f.foldSettings)
		}
	}
	if s := f.snapshots; s != nil {
		if s.Every < 0 || s.Version < 0 {
			return nil, invalidArgument("Every and Version of Snapshots must not be negative, got %+v", *s)
		}
		s.Every = positiveOr(s.Every, defaultSnapshotInterval)
	}
	return f, nil
}

func (f *fold[S]) run(ctx context.Context) error {
	if f.snapshots == nil {
		return f.replayAll(ctx)
	}
	// The head is read before any other event, so an erasure of the events that the fold has read also erases the head.
	head := newHistory(selection{stream: f.stream, last: 1})
	if err := f.store.update(ctx, head); err != nil {
		return err
	}
	isComplete := len(head.records) == 1 && head.life.first == head.life.begins
	if !isComplete || head.version-head.life.begins+1 < int64(f.snapshots.Every) {
		return f.replayAll(ctx)
	}

	cache, err := openSnapshots(f.store, head, f.state, f.evolve, f.snapshots.Version)
	var base *snapshot[S]
	if err == nil {
		base, err = cache.find(ctx)
	}
	if err != nil {
		warnOfSnapshots[S](ctx, f.store, f.stream, "cannot load a snapshot", err)
		return f.replayAll(ctx)
	}
	return f.runCached(ctx, cache, base)
}

// runCached folds up to the head of the cache. The base may be nil.
func (f *fold[S]) runCached(ctx context.Context, cache *snapshotCache[S], base *snapshot[S]) error {
	head, err := cache.head, errStaleSnapshot
	if base != nil {
		err = f.resume(ctx, cache, base)
	}
	if err == errStaleSnapshot {
		f.replay = newPinnedReplay(head, head.life.begins, f.allowTrimmed)
		err = f.replay.run(ctx, f.store, f.apply)
	}
	if _, ok := err.(overtakenError); ok && f.applied == 0 {
		return f.replayAll(ctx)
	}
	if err != nil {
		return err
	}

	isDue := f.applied >= f.snapshots.Every && f.replay.isComplete()
	if last := f.replay.last; isDue && *last == head.records[0] && last.name != erasedEventName {
		if err := cache.save(ctx, f.state); err != nil {
			warnOfSnapshots[S](ctx, f.store, f.stream, "cannot store a snapshot", err)
		}
	}
	return nil
}

// resume applies the events after a snapshot. It leaves the state unchanged if it returns errStaleSnapshot.
func (f *fold[S]) resume(ctx context.Context, cache *snapshotCache[S], base *snapshot[S]) error {
	initial, isValid := f.state, false
	f.replay = newPinnedReplay(cache.head, base.LastVersion, f.allowTrimmed)
	err := f.replay.run(ctx, f.store, func(r record) error {
		switch {
		case isValid:
			return f.apply(r)
		case r.version != base.LastVersion || r.id != base.LastEventID:
			return errStaleSnapshot
		case r.name == erasedEventName:
			erasing, cancel := withSnapshotTimeout(ctx)
			defer cancel()
			cache.erase(erasing, base.version)
			return errStaleSnapshot
		case !f.replay.isComplete():
			return errStaleSnapshot
		}
		f.state, isValid = base.state, true
		return nil
	})
	if err != nil && f.applied == 0 {
		f.state = initial
	}
	if err == nil && !isValid {
		return errStaleSnapshot
	}
	return err
}

func (f *fold[S]) replayAll(ctx context.Context) error {
	f.replay = &replay{history: newHistory(selection{stream: f.stream}), allowTrimmed: f.allowTrimmed}
	return f.replay.run(ctx, f.store, f.apply)
}

func (f *fold[S]) apply(r record) (err error) {
	f.applied++
	f.state, err = f.evolve(f.state, r.event())
	return err
}
