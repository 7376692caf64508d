package sierradb

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"unicode/utf8"
)

const defaultSnapshotInterval = 1000

// A FoldOption is [Snapshots], [AllowTrimmed] or [AllowErased].
type FoldOption interface{ applyTo(*foldSettings) }

type foldSettings struct {
	snapshots    *Snapshots
	allowTrimmed bool
	allowErased  bool
}

// Snapshots makes a fold cache its state in the stream <stream>~, and continue from the newest snapshot. The result
// remains that of a full replay. No failure of a snapshot fails the fold: the store logs one warning, and replays the
// events.
//
// The fold rejects a state type with unexported fields, and returns the state as read back from JSON. A state that does
// not read back equal is returned unconverted, and is not stored.
//
// Folds share snapshots if they have the same Name, Version and initial state, and agree on [AllowErased].
type Snapshots struct {
	// Name identifies the fold, and is required. Include each parameter that the evolve function captures.
	Name string

	// Every is the number of events after which a fold stores a new snapshot. The default is 1000.
	Every int

	// Version identifies the code of the fold. Raise it with each change of the state or of the evolve function.
	Version int
}

func (s Snapshots) applyTo(settings *foldSettings) { settings.snapshots = &s }

func (s Snapshots) validate() error {
	switch {
	case s.Name == "" || !utf8.ValidString(s.Name):
		return invalidArgument(`snapshots need a name that identifies the fold, as in Snapshots{Name: "wallet"}`)
	case s.Every < 0 || s.Version < 0:
		return invalidArgument("Every and Version of Snapshots must not be negative, got %+v", s)
	default:
		return nil
	}
}

// AllowTrimmed makes a fold accept a stream that lacks its oldest events. Such a stream gets no snapshots.
func AllowTrimmed() FoldOption { return allowTrimmed{} }

type allowTrimmed struct{}

func (allowTrimmed) applyTo(settings *foldSettings) { settings.allowTrimmed = true }

// AllowErased makes a fold accept erased events, which have the name $erased and no contents.
func AllowErased() FoldOption { return allowErased{} }

type allowErased struct{}

func (allowErased) applyTo(settings *foldSettings) { settings.allowErased = true }

// Fold applies the events of [Tx.Read] to an initial state, and returns the final state. It holds only one page of
// events in memory. The decision runs again if the stream changes.
//
// Fold calls initial once, which must return a new state. The function evolve returns the next state, and may modify its
// argument. Fold returns the first error of evolve, [ErrTrimmed] if the stream lacks its oldest events, or
// [ErrErasedEvent] at an erased event.
func Fold[S any](
	tx *Tx, stream string, initial func() S, evolve func(S, Event) (S, error), options ...FoldOption,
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
	f.allowErased = f.allowErased || tx.allowsErased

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
	ctx context.Context, store *Store, stream string, initial func() S, evolve func(S, Event) (S, error),
	options ...FoldOption,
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
	store *Store, stream string, initial func() S, evolve func(S, Event) (S, error), options []FoldOption,
) (*fold[S], error) {
	if initial == nil || evolve == nil {
		return nil, invalidArgument("a fold needs a function that returns the initial state, and an evolve function")
	}
	f := &fold[S]{store: store, stream: stream, evolve: evolve}
	for _, option := range options {
		if option != nil {
			option.applyTo(&f.foldSettings)
		}
	}
	if s := f.snapshots; s != nil {
		if err := cmp.Or(s.validate(), checkStateType(reflect.TypeFor[S]())); err != nil {
			return nil, err
		}
		s.Every = positiveOr(s.Every, defaultSnapshotInterval)
	}
	f.state = initial()
	return f, nil
}

func (f *fold[S]) run(ctx context.Context) error {
	if f.snapshots == nil {
		return f.replayAll(ctx)
	}
	cache, err := f.runWithSnapshots(ctx)
	if err != nil {
		return err
	}

	encoded, decoded, err := roundTripState(f.state)
	if err == nil {
		f.state = decoded
	}
	if cache == nil || !f.isSnapshotDue(cache.head) {
		return nil
	}
	if err == nil {
		err = cache.save(ctx, encoded)
	}
	if err != nil {
		warnOfSnapshots[S](ctx, f.store, f.stream, "cannot store a snapshot", err)
	}
	return nil
}

// runWithSnapshots computes the state, and returns the cache if the fold has ended at the cache's head.
func (f *fold[S]) runWithSnapshots(ctx context.Context) (*snapshotCache[S], error) {
	// The head is read before any other event, so an erasure of the events that the fold has read also erases the head.
	head := newHistory(selection{stream: f.stream, last: 1})
	if err := f.store.update(ctx, head); err != nil {
		return nil, err
	}
	isComplete := len(head.records) == 1 && head.life.first == head.life.begins
	if !isComplete || head.version-head.life.begins+1 < int64(f.snapshots.Every) {
		return nil, f.replayAll(ctx)
	}

	cache, err := openSnapshots(f.store, head, f.state, f.foldSettings)
	var base *snapshot[S]
	if err == nil {
		base, err = cache.find(ctx)
	}
	if err != nil {
		warnOfSnapshots[S](ctx, f.store, f.stream, "cannot load a snapshot", err)
		return nil, f.replayAll(ctx)
	}

	err = f.runCached(ctx, cache, base)
	if _, ok := err.(overtakenError); ok && f.applied == 0 {
		return nil, f.replayAll(ctx)
	}
	return cache, err
}

// runCached folds up to the head of the cache. The base may be nil.
func (f *fold[S]) runCached(ctx context.Context, cache *snapshotCache[S], base *snapshot[S]) error {
	if base != nil {
		if err := f.resume(ctx, cache, base); err != errStaleSnapshot {
			return err
		}
	}
	f.replay = newPinnedReplay(cache.head, cache.head.life.begins, f.allowTrimmed)
	return f.replay.run(ctx, f.store, f.apply)
}

func (f *fold[S]) isSnapshotDue(head *history) bool {
	last := f.replay.last
	return f.applied >= f.snapshots.Every && f.replay.isComplete() &&
		*last == head.records[0] && !last.isErased()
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
		case r.isErased():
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
	if r.isErased() && !f.allowErased {
		return r.erasedError()
	}
	f.applied++
	f.state, err = f.evolve(f.state, r.event())
	return err
}
