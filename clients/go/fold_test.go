package sierradb

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

var everyThree = Snapshots{Name: "test", Every: 3, Version: 1}

func zero() int { return 0 }

func noneSeen() map[int64]string { return map[int64]string{} }

// collect modifies its argument, and has a state that shows each event.
func collect(seen map[int64]string, event Event) (map[int64]string, error) {
	seen[event.Version] = event.Name + string(event.Payload)
	return seen, nil
}

func (f fixture) fold(options ...FoldOption) (map[int64]string, error) {
	return FoldStore(f.ctx, f.Store, f.stream, noneSeen, collect, options...)
}

func (f fixture) replayed(view func(*Tx) *Tx) (map[int64]string, error) {
	return Decide(f.ctx, f.Store, func(tx *Tx) (map[int64]string, error) {
		return collectAll(view(tx).Read(f.stream))
	})
}

func collectAll(events []Event, err error) (map[int64]string, error) {
	if err != nil {
		return nil, err
	}
	seen := map[int64]string{}
	for _, event := range events {
		must(collect(seen, event))
	}
	return seen, nil
}

// countCalls returns the length of the stream, and the number of events that the fold has applied.
func (f fixture) countCalls(initial int, options ...FoldOption) [2]int {
	var c callCounter
	return [2]int{must(FoldStore(f.ctx, f.Store, f.stream, func() int { return initial }, c.evolve, options...)), int(c)}
}

type callCounter int

func (c *callCounter) evolve(count int, _ Event) (int, error) {
	*c++
	return count + 1, nil
}

// optionalField returns an entry of a map, or nil.
// snapshotNames returns the names of the events in the stream of snapshots.
func (f fixture) snapshotNames() string {
	key := optionalField(must(f.query(f.ctx, command{"ESCAN", f.stream, 0, 0, "CONSISTENT"}))[0], "partition_key")
	reply := must(f.query(f.ctx, command{"ESCAN", f.stream + "~", "-", "+", "PARTITION_KEY", key, "FIELDS", 1, "event_name"}))
	return strings.NewReplacer("[", "", "]", "").Replace(fmt.Sprint(optionalField(reply[0], "events")))
}

// An interceptor decides whether and when a request is sent.
type interceptor func(ctx context.Context, request string, send func() ([]any, error)) ([]any, error)

type interceptedConnection struct {
	connection
	intercept interceptor
}

func (c interceptedConnection) roundTrip(ctx context.Context, commands []command) ([]any, error) {
	return c.intercept(ctx, textOf(commands), func() ([]any, error) { return c.connection.roundTrip(ctx, commands) })
}

// intercepted returns a fixture with the same streams and another store.
func (f fixture) intercepted(t *testing.T, intercept interceptor) fixture {
	n := newNode(*must(redis.ParseURL(f.url)))
	open := n.open
	n.open = func(block time.Duration) connection { return interceptedConnection{open(block), intercept} }
	f.Store = newStore(newCluster(1, n))
	t.Cleanup(func() { f.Close() })
	return f
}

// before runs an action before the first request that contains a text.
func before(text string, action func()) interceptor {
	done := false
	return func(_ context.Context, request string, send func() ([]any, error)) ([]any, error) {
		if !done && strings.Contains(request, text) {
			done = true
			action()
		}
		return send()
	}
}

func TestServerFoldEqualsAFullReplay(t *testing.T) {
	for seed := range uint64(4) {
		f, random, version := newFixture(t), rand.New(rand.NewPCG(seed, 0)), 1
		if seed%2 == 1 {
			f.stream = "größe-" + newUUID()
		}
		for step := range 60 {
			switch random.IntN(14) {
			case 0:
				must(f.Erase(f.ctx, f.stream))
			case 1:
				f.call("ETRIM", f.stream, "KEEP", random.IntN(8))
			case 2, 3:
				f.call("ETRIM", f.stream, "ALL")
			case 4:
				version = random.IntN(3)
			default:
				must(f.Append(f.ctx, f.stream, Any, slices.Repeat([]NewEvent{{Name: "Added", Data: step}}, 1+random.IntN(3))...))
			}
			snapshots := Snapshots{Name: "test", Every: 1 + random.IntN(4), Version: version}
			view := []func(*Tx) *Tx{func(tx *Tx) *Tx { return tx }, (*Tx).AllowErased}[step%2]
			want, wantErr := f.replayed(view)
			got, err := Decide(f.ctx, f.Store, func(tx *Tx) (map[int64]string, error) {
				return Fold(view(tx), f.stream, noneSeen, collect, snapshots)
			})
			equal(t, got, want)
			equal(t, err, wantErr)
			equal(t, must(f.fold(snapshots, AllowTrimmed(), AllowErased())), must(collectAll(f.ReadRemaining(f.ctx, f.stream))))
			if t.Failed() {
				t.Fatalf("seed %d, step %d", seed, step)
			}
		}
	}
}

func TestServerFoldStoresASnapshotAfterItsInterval(t *testing.T) {
	f := newFixture(t)
	f.stream = newUUID()
	f.fill(2)
	equal(t, f.countCalls(0, everyThree), [2]int{2, 2})
	equal(t, f.snapshotNames(), "")
	f.fill(1)
	equal(t, f.countCalls(0, everyThree), [2]int{3, 3})
	equal(t, f.countCalls(0, everyThree), [2]int{3, 0})
	f.fill(2)
	equal(t, f.countCalls(0, everyThree), [2]int{5, 2})
	equal(t, f.snapshotNames(), "Snapshot")

	must(f.Erase(f.ctx, f.stream))
	equal(t, f.countCalls(0, everyThree, AllowErased()), [2]int{5, 5})
	equal(t, f.snapshotNames(), "$erased")
}

func TestServerFoldIgnoresForeignSnapshots(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	f.countCalls(0, everyThree)
	own := must(f.Read(f.ctx, f.stream+"~"))[0]
	var label snapshotLabel
	errorIs(t, own.DecodeMetadata(&label), nil)
	equal(t, label, snapshotLabel{"go/test", 1, string(fingerprintOf([]byte("0"))), new(false), 2, must(f.Read(f.ctx, f.stream))[2].ID})
	add := func(payload string, metadata any) {
		must(f.Append(f.ctx, f.stream+"~", Any, NewEvent{Name: "Snapshot", Data: []byte(payload), Metadata: metadata}))
	}

	add("99", map[string]int{"stream_version": 2})
	add("unreadable", label)
	add("99", snapshotLabel{"go-0123456789abcdef", 1, "", new(false), 2, label.LastEventID}) // without a name
	add("99", snapshotLabel{"python/test", 1, label.FoldInitial, new(false), 2, label.LastEventID})
	add("99", []byte{0xff})
	add("99", snapshotLabel{label.Fold, 1, label.FoldInitial, nil, 2, label.LastEventID}) // may hide erased events
	add("99", snapshotLabel{label.Fold, 1, label.FoldInitial, new(false), 3, label.LastEventID})
	equal(t, f.countCalls(0, everyThree), [2]int{3, 0})
	add("99", snapshotLabel{label.Fold, 1, label.FoldInitial, new(false), 2, newUUID()}) // as after a restore
	equal(t, f.countCalls(0, everyThree), [2]int{3, 3})
	for range maxSnapshotsExamined {
		equal(t, f.countCalls(0, everyThree), [2]int{3, 0})
		add("99", nil)
	}
	equal(t, f.countCalls(0, everyThree), [2]int{3, 3})
}

func TestServerNoSnapshotSurvivesARacingErasure(t *testing.T) {
	for _, moment := range []string{"~ + -", " 0 + COUNT", "ESVER", "EAPPEND", " 2 + COUNT"} {
		f := newFixture(t)
		f.stream = newUUID()
		f.fill(3)
		must(f.intercepted(t, before(moment, func() { must(f.Erase(f.ctx, f.stream)) })).fold(everyThree, AllowErased()))
		equal(t, must(f.Read(f.ctx, f.stream))[0].Name, erasedEventName)
		if names := f.snapshotNames(); strings.Contains(names, "Snapshot") {
			t.Errorf("an erasure before %q has left %s", moment, names)
		}
	}
}

// A user without the permission to erase could not remove the snapshot again.
func TestServerErasureDuringAFoldPreventsTheSnapshot(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	erase := func(count int, _ Event) (int, error) {
		if count == 0 {
			must(f.Erase(f.ctx, f.stream))
		}
		return count + 1, nil
	}
	equal(t, must(FoldStore(f.ctx, f.Store, f.stream, zero, erase, everyThree)), 3)
	equal(t, f.snapshotNames(), "")
}

func TestServerSnapshotWithALostReplyIsCheckedAfterTheCallHasEnded(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	f.countCalls(0, everyThree)
	f.call("ETRIM", f.stream, "ALL")
	f.fill(3)
	ctx, cancel := context.WithCancel(f.ctx)
	defer cancel()
	racing := f.intercepted(t, func(_ context.Context, request string, send func() ([]any, error)) ([]any, error) {
		if !strings.HasPrefix(request, "EAPPEND") {
			return send()
		}
		must(f.Erase(f.ctx, f.stream))
		must(send())
		cancel()
		return nil, &connectionError{cause: ctx.Err(), sent: true}
	})
	racing.ctx = ctx
	must(racing.fold(everyThree))
	equal(t, f.snapshotNames(), "$erased")
}

func TestServerFoldErasesASnapshotOfErasedEvents(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	must(f.fold(everyThree, AllowErased()))
	key := optionalField(must(f.query(f.ctx, command{"ESCAN", f.stream, 0, 0, "CONSISTENT"}))[0], "partition_key")
	reply := must(f.query(f.ctx, command{"ESCAN", f.stream + "~", "-", "+", "PARTITION_KEY", key, "FIELDS", 2, "payload", "metadata"}))
	snapshot := optionalField(reply[0], "events").([]any)[0].([]any)
	f.call("EERASE", f.stream, 1, 2)
	f.call("EAPPEND", f.stream+"~", "Snapshot", "PAYLOAD", snapshot[0], "METADATA", snapshot[1], "PARTITION_KEY", key)
	equal(t, must(f.fold(everyThree, AllowErased())), must(f.replayed((*Tx).AllowErased)))
	equal(t, f.snapshotNames(), "$erased $erased")
}

func TestServerConcurrentFoldsStoreOneSnapshot(t *testing.T) {
	f, log := newFixture(t), captureLog(t)
	for _, want := range []string{"Snapshot", "Snapshot Snapshot"} {
		f.fill(3)
		must(f.intercepted(t, before("EAPPEND", func() { must(f.fold(everyThree)) })).fold(everyThree))
		equal(t, f.snapshotNames(), want)
	}
	equal(t, log.String(), "")
}

func TestServerFailingSnapshotsWarnOnce(t *testing.T) {
	for _, test := range [][2]string{
		{"~ + -", "NOPERM denied"},
		{"~ Snapshot", "NOPERM denied"},
		{"~ Snapshot", "DBOPFAILED appends resume when there is space"},
		{"~ Snapshot", "TRYAGAIN no leader"},
	} {
		f, log := newFixture(t), captureLog(t)
		f.fill(3)
		f = f.intercepted(t, func(_ context.Context, request string, send func() ([]any, error)) ([]any, error) {
			if strings.Contains(request, test[0]) {
				return nil, parseError(test[1])
			}
			return send()
		})
		for range 2 {
			equal(t, len(must(Decide(within(t, 3*time.Second), f.Store, func(tx *Tx) (map[int64]string, error) {
				tx.Append(f.other, added)
				return Fold(tx, f.stream, noneSeen, collect, everyThree)
			}))), 3)
		}
		equal(t, strings.Count(log.String(), "a fold cannot"), 1)
	}
}

func TestServerFoldWithoutAPlaceOrAFormForSnapshots(t *testing.T) {
	f, log := newFixture(t), captureLog(t)
	f.fill(3)
	type counter struct {
		Count int
		Step  int `json:"-"`
	}
	evolve := func(c counter, _ Event) (counter, error) { return counter{Count: c.Count + 1 + c.Step}, nil }
	equal(t, must(FoldStore(f.ctx, f.Store, f.stream, func() counter { return counter{} }, evolve, everyThree)).Count, 3)
	equal(t, must(FoldStore(f.ctx, f.Store, f.stream, func() counter { return counter{Step: 5} }, evolve, everyThree)).Count, 8)
	contains(t, log.String(), "the field Step")

	f.stream = strings.Repeat("x", 255-36) + newUUID()
	f.fill(3)
	equal(t, f.countCalls(0, everyThree), [2]int{3, 3})
	contains(t, log.String(), "255 bytes")
}

func TestServerFoldJoinsTheConflictCheck(t *testing.T) {
	for _, options := range [][]FoldOption{nil, {everyThree}} {
		f := newFixture(t)
		f.fill(3)
		var seen []int
		must(Decide(f.ctx, f.Store, func(tx *Tx) (int, error) {
			seen = append(seen, len(must(Fold(tx, f.stream, noneSeen, collect, options...))))
			switch len(seen) {
			case 1:
				f.fill(1)
				must(tx.Read(f.stream))
			case 2:
				f.call("ETRIM", f.stream, "ALL")
			}
			tx.Append(f.stream, added)
			return 0, nil
		}))
		equal(t, seen, []int{3, 4, 0})
	}
}

func TestServerFoldHasAReadPosition(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	last := must(f.ReadLast(f.ctx, f.stream, 1))[0]
	for range 2 { // the second fold has no tail
		outcome := must(Execute(f.ctx, f.Store, ExecuteOptions{}, func(tx *Tx) (map[int64]string, error) {
			return Fold(tx, f.stream, noneSeen, collect, everyThree)
		}))
		equal(t, outcome.ReadPositions, []Position{{last.Partition, last.Sequence}})
	}
}

func TestServerChangesBetweenThePagesOfAFold(t *testing.T) {
	const length = scanPageSize + 10
	for _, options := range [][]FoldOption{{AllowTrimmed()}, {AllowTrimmed(), everyThree}} {
		racing := func(words ...any) fixture {
			f := newFixture(t)
			f.fill(length)
			change := func() { f.call(slices.Insert(slices.Clone(words), 1, any(f.stream))...) }
			return f.intercepted(t, before(fmt.Sprint(" ", scanPageSize, " + "), change))
		}
		equal(t, len(must(racing("EAPPEND", "Added").fold(options...))), length)
		equal(t, len(must(racing("ETRIM", "KEEP", 10).fold(options...))), length)
		for remaining, trim := range map[int]command{9: {"ETRIM", "KEEP", 9}, 0: {"ETRIM", "ALL"}} {
			_, err := racing(trim...).fold(options...)
			errorIs(t, err, ErrTrimmed)
			f := racing(trim...)
			equal(t, must(Decide(f.ctx, f.Store, func(tx *Tx) (int, error) {
				seen, err := Fold(tx, f.stream, noneSeen, collect, options...)
				return len(seen), err
			})), remaining)
		}
	}
}

func TestServerDeletionBeforeTheTailDiscardsTheSnapshot(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	must(f.fold(everyThree))
	racing := f.intercepted(t, before(" 2 + COUNT", func() { f.call("ETRIM", f.stream, "ALL") }))
	equal(t, must(racing.fold(everyThree)), map[int64]string{})
}

func scanReply(last int64, versions ...int64) []any {
	rows := []any{}
	for _, version := range versions {
		rows = append(rows, row("a", version))
	}
	return []any{[]any{
		"has_more", false, "events", rows,
		"begins", int64(0), "first_version", int64(0), "last_version", last, "partition_key", "key",
	}}
}

func TestFoldOfAStreamWithLostEvents(t *testing.T) {
	store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
		switch {
		case strings.HasPrefix(request, "ESCAN a + -"):
			return scanReply(4, 4), nil
		case strings.HasPrefix(request, "ESCAN a 0 +"):
			return scanReply(4, 0, 1, 3, 4), nil
		case !strings.HasPrefix(request, "ESCAN a~"):
			t.Errorf("unexpected request %s", request)
		}
		return scanReply(Empty), nil
	})
	for _, snapshots := range []FoldOption{nil, everyThree} {
		_, err := Decide(within(t, time.Minute), store, func(tx *Tx) (int, error) {
			return Fold(tx, "a", zero, new(callCounter).evolve, snapshots)
		})
		errorIs(t, err, ErrTrimmed)
		equal(t, must(FoldStore(t.Context(), store, "a", zero, new(callCounter).evolve, snapshots, AllowTrimmed())), 4)
	}
}

func TestFoldWaitsForALaggingNodeAndNoticesARestore(t *testing.T) {
	fold := func(pages ...[]any) (map[int64]string, error) {
		store := scriptedStore(func(context.Context, string) ([]any, error) {
			page := pages[0]
			pages = pages[1:]
			return page, nil
		})
		return FoldStore(t.Context(), store, "a", noneSeen, collect)
	}
	equal(t, len(must(fold(scanReply(2, 0), scanReply(2), scanReply(3, 1, 2, 3)))), 3)
	_, err := fold(scanReply(2, 0), scanReply(1, 1))
	errorIs(t, err, ErrTrimmed)
}

func TestFoldErrors(t *testing.T) {
	store := scriptedStore(func(context.Context, string) ([]any, error) { return scanReply(0, 0), nil })
	failure := errors.New("unknown event")
	failing := func(int, Event) (int, error) { return 1, failure }
	var leaked *Tx
	_, err := Decide(t.Context(), store, func(tx *Tx) (int, error) {
		leaked = tx
		return Fold(tx, "a", zero, failing)
	})
	equal(t, err, failure)
	_, err = Fold(leaked, "a", zero, failing)
	errorIs(t, err, ErrTxDone)
	_, err = FoldStore(t.Context(), store, "a", zero, nil)
	contains(t, errorAs[*Error](t, err).Message, "evolve")
	_, err = FoldStore(t.Context(), store, "a", zero, failing, Snapshots{Name: "test", Every: -1})
	contains(t, errorAs[*Error](t, err).Message, "Every")
	_, err = FoldStore(t.Context(), store, "a", zero, failing, Snapshots{Every: 3})
	contains(t, errorAs[*Error](t, err).Message, "Name:")
	_, err = FoldStore(t.Context(), store, "a", nil, failing)
	contains(t, errorAs[*Error](t, err).Message, "initial state")

	type private struct{ count int }
	keep := func(state private, _ Event) (private, error) { return state, nil }
	_, err = FoldStore(t.Context(), store, "a", func() private { return private{} }, keep, everyThree)
	contains(t, errorAs[*Error](t, err).Message, "unexported field count")
	equal(t, must(FoldStore(t.Context(), store, "a", func() private { return private{1} }, keep)).count, 1)
}

func TestFoldWithSnapshotsReturnsTheStateAsReadBack(t *testing.T) {
	store := scriptedStore(func(context.Context, string) ([]any, error) { return scanReply(0, 0), nil })
	now := time.Now()
	stamp := func(time.Time, Event) (time.Time, error) { return now, nil }
	hasMonotonicClock := func(options ...FoldOption) bool {
		state := must(FoldStore(t.Context(), store, "a", func() time.Time { return time.Time{} }, stamp, options...))
		return state != state.Round(0)
	}
	equal(t, hasMonotonicClock(), true)
	equal(t, hasMonotonicClock(everyThree), false)

	calls := 0
	initial := func() any { calls++; return nil }
	toInteger := func(any, Event) (any, error) { return 1, nil } // reads back as a float64
	equal(t, must(FoldStore(t.Context(), store, "a", initial, toInteger, everyThree)), any(1))
	equal(t, calls, 1)
}
