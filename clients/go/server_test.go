package sierradb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// A fixture has unused streams with a common tag, on the server of STORE_URL.
type fixture struct {
	*Store
	ctx           context.Context
	url           string
	stream, other string
	key           string
}

func newFixture(t *testing.T) fixture {
	urls := strings.Split(os.Getenv("STORE_URL"), ",")
	if urls[0] == "" {
		t.Skip("needs a server in STORE_URL")
	}
	store := must(Connect(urls...))
	t.Cleanup(func() { store.Close() })
	tag := "{" + newUUID() + "}"
	return fixture{store, within(t, 3*time.Minute), urls[0], "größe-" + tag, "客户-" + tag, "request-" + tag}
}

func (f fixture) fill(count int) {
	must(f.Append(f.ctx, f.stream, Any, slices.Repeat([]NewEvent{added}, count)...))
}

func (f fixture) request() ExecuteOptions {
	return ExecuteOptions{Key: f.key, Fingerprint: []byte("body")}
}

func (f fixture) call(words ...any) { must(f.query(f.ctx, words)) }

func TestServerAppend(t *testing.T) {
	f := newFixture(t)
	equal(t, must(f.Append(f.ctx, f.stream, Empty, added, added)), 1)
	_, err := f.Append(f.ctx, f.stream, Empty, added, added)
	equal(t, err, error(&WrongVersionError{f.stream, 1}))
	f.call("ETRIM", f.stream, "ALL")
	equal(t, must(f.Append(f.ctx, f.stream, Empty, added, added)), 3)
}

func TestServerRoundTrips(t *testing.T) {
	f := newFixture(t)
	var tap wiretap
	store := tap.connect(t, must(redis.ParseURL(f.url)))
	equal(t, tap.roundTrips(func() { must(store.Append(f.ctx, newUUID(), Empty, added, added)) }), 1)
	equal(t, tap.roundTrips(func() { must(Decide(f.ctx, store, countAndAppend(f.stream))) }), 2)
	equal(t, tap.roundTrips(func() { must(store.ReadLast(f.ctx, f.stream, 1)) }), 1)
}

func TestServerPartialReads(t *testing.T) {
	f := newFixture(t)
	f.fill(600)
	f.fill(600)
	all := must(f.Read(f.ctx, f.stream))
	equal(t, len(all), 1200)
	equal(t, must(f.ReadAfter(f.ctx, f.stream, 1197)), all[1198:])
	equal(t, must(f.ReadAfter(f.ctx, f.stream, 1199)), nil)
	for _, count := range []int{1, 1100, 5000} {
		equal(t, must(f.ReadLast(f.ctx, f.stream, count)), all[max(0, 1200-count):])
	}
	many := must(Decide(f.ctx, f.Store, func(tx *Tx) ([][]Event, error) {
		return tx.ReadMany(f.stream, f.other, f.stream)
	}))
	equal(t, many, [][]Event{all, nil, all})
}

func TestServerTrimsConcernOnlyTheSelection(t *testing.T) {
	f := newFixture(t)
	after := func(version int64) error {
		_, err := Decide(f.ctx, f.Store, func(tx *Tx) ([]Event, error) { return tx.ReadAfter(f.stream, version) })
		return err
	}
	last := func(count int) error {
		_, err := Decide(f.ctx, f.Store, func(tx *Tx) ([]Event, error) { return tx.ReadLast(f.stream, count) })
		return err
	}
	f.fill(5)
	f.call("ETRIM", f.stream, "KEEP", 2)
	errorIs(t, after(2), nil)
	errorIs(t, after(5), ErrTrimmed)
	errorIs(t, after(1), ErrTrimmed)
	errorIs(t, last(2), nil)
	errorIs(t, last(3), ErrTrimmed)
	f.call("ETRIM", f.stream, "ALL")
	errorIs(t, after(4), ErrTrimmed)
	errorIs(t, after(Empty), nil)
	errorIs(t, last(3), nil)
}

func TestServerReadManyFailsForATrimmedStream(t *testing.T) {
	f := newFixture(t)
	f.fill(2)
	f.call("ETRIM", f.stream, "KEEP", 1)
	_, err := f.ReadMany(f.ctx, f.other, f.stream)
	errorIs(t, err, ErrTrimmed)
}

func TestServerConflictsReadOnlyNewEvents(t *testing.T) {
	f := newFixture(t)
	f.fill(2)
	var tap wiretap
	var seen [][]int64
	must(Decide(f.ctx, tap.connect(t, must(redis.ParseURL(f.url))), func(tx *Tx) (int, error) {
		tap.writes = nil
		events := must(tx.AllowErased().Read(f.stream))
		seen = append(seen, versionsOf(events))
		switch len(seen) {
		case 1:
			events[0].Payload[0] = '9'
			slices.Reverse(events)
			f.fill(1)
		case 2:
			contains(t, tap.writes[0], "$1\r\n1\r\n$1\r\n+")
			equal(t, string(events[0].Payload), "1")
			must(f.Erase(f.ctx, f.stream))
			f.fill(1)
		case 3:
			equal(t, events[0].Name, erasedEventName)
			f.call("ETRIM", f.stream, "ALL")
		}
		tx.Append(f.stream, added)
		return 0, nil
	}))
	equal(t, seen, [][]int64{{0, 1}, {0, 1, 2}, {0, 1, 2, 3}, nil})
}

func TestServerRacingRequestsAreStoredOnce(t *testing.T) {
	f := newFixture(t)
	f.fill(1)
	var firsts atomic.Int32
	var requests sync.WaitGroup
	for range 8 {
		requests.Go(func() {
			outcome := must(Execute(f.ctx, f.Store, f.request(), func(tx *Tx) (string, error) {
				if len(must(tx.Read(f.stream))) > 1 {
					return "", errors.New("declined")
				}
				tx.Append(f.stream, added)
				tx.Append(f.other, added, added, added)
				return "paid", nil
			}))
			equal(t, outcome.Result, "paid")
			equal(t, outcome.Versions, map[string]int64{f.stream: 1, f.other: 2})
			if !outcome.Repeated {
				firsts.Add(1)
			}
		})
	}
	requests.Wait()
	equal(t, firsts.Load(), 1)
	equal(t, string(must(f.Read(f.ctx, f.key))[0].Payload),
		fmt.Sprintf(`{"fingerprint":%q,"result":"paid","versions":{%q:1,%q:2}}`, fingerprintOf([]byte("body")), f.stream, f.other))
}

func TestServerKeyNeedsTheTagOfTheDecision(t *testing.T) {
	f := newFixture(t)
	f.key = newUUID()
	_, err := Execute(f.ctx, f.Store, f.request(), countAndAppend(f.stream))
	contains(t, errorAs[*Error](t, err).Message, "tag")
}

func TestServerRepeatsAResultWithoutEvents(t *testing.T) {
	f := newFixture(t)
	execute := func(result any) Outcome[any] {
		return must(Execute(f.ctx, f.Store, f.request(), func(*Tx) (any, error) { return result, nil }))
	}
	first, second := execute(int64(1<<53+1)), execute("other")
	equal(t, fmt.Sprint(first.Result), "9007199254740993")
	equal(t, second, Outcome[any]{first.Result, first.Versions, true, first.Position, nil})
}

func TestServerDefaultMetadata(t *testing.T) {
	f := newFixture(t)
	outcome := must(Execute(f.ctx, f.Store, ExecuteOptions{Metadata: "default"}, func(tx *Tx) (int, error) {
		tx.Append(f.stream, added, NewEvent{Name: "Added", Metadata: "own"})
		tx.SetDeadline(f.other, time.Hour, added)
		return 0, nil
	}))
	equal(t, outcome.Versions, map[string]int64{f.stream: 1})
	f.fill(1)
	metadata := make([]string, 3)
	for i, event := range must(f.Read(f.ctx, f.stream)) {
		errorIs(t, event.DecodeMetadata(&metadata[i]), nil)
	}
	equal(t, metadata, []string{"default", "own", ""})
}

func TestServerRepeatedEventIDWarns(t *testing.T) {
	f, log := newFixture(t), captureLog(t)
	event := NewEvent{Name: "Paid", ID: newUUID()}
	for repetitions, read := range []string{f.other, f.stream, f.other} {
		must(Decide(f.ctx, f.Store, func(tx *Tx) ([]Event, error) {
			tx.Append(f.stream, event)
			return tx.Read(read)
		}))
		equal(t, strings.Count(log.String(), "use Execute with a key"), repetitions)
	}
}

func TestServerWorkersContinueAfterAStop(t *testing.T) {
	f := newFixture(t)
	f.fill(3)
	group := newUUID()
	options := WorkOptions{
		Filter:        Filter{Prefixes: []string{f.stream}},
		Start:         FromTime(time.Now().Add(-time.Hour)),
		MaxDeliveries: 5,
		Concurrency:   4,
	}
	var handled []int64
	for !slices.Contains(handled, 2) && f.ctx.Err() == nil && !t.Failed() {
		ctx, stop := context.WithCancel(f.ctx)
		errorIs(t, f.WorkWith(ctx, group, options, func(_ context.Context, event Event) error {
			handled = append(handled, event.Version)
			stop()
			return nil
		}), nil)
	}
	equal(t, slices.Compact(handled), []int64{0, 1, 2}) // an event repeats if a slow server misses the last poll

	var d decoder
	groups := d.array(must(f.query(f.ctx, command{"ESUBS", "GROUPS"}))[0])
	index := slices.IndexFunc(groups, func(each any) bool { return d.field(each, "group") == group })
	equal(t, d.integer(d.field(groups[index], "max_deliveries")), 5)
}

func TestServerDecisionOnAStreamNamedLikeAnOption(t *testing.T) {
	f := newFixture(t)
	outcome := must(Execute(f.ctx, f.Store, ExecuteOptions{}, func(tx *Tx) (int, error) {
		tx.Append("metadata", added)
		return countAndAppend("metadata")(tx)
	}))
	equal(t, outcome.Versions["metadata"], int64(outcome.Result+1))
}

func TestServerOutcomeHasThePositionOfItsLastEvent(t *testing.T) {
	f := newFixture(t)
	endOf := func(stream string) Position {
		last := must(f.ReadLast(f.ctx, stream, 1))[0]
		return Position{last.Partition, last.Sequence}
	}
	positionOf := func(key string, step func(*Tx)) Position {
		return must(Execute(f.ctx, f.Store, ExecuteOptions{Key: key, Fingerprint: []byte(key)}, func(tx *Tx) ([]Event, error) {
			step(tx)
			return tx.Read(f.stream)
		})).Position
	}
	withDeadline := func(tx *Tx) {
		tx.SetDeadline(f.other, time.Hour, added)
		tx.Append(f.stream, added)
	}
	equal(t, positionOf("", func(*Tx) {}), Position{Empty, Empty})
	equal(t, positionOf("", withDeadline), endOf(f.stream))
	equal(t, positionOf("", func(tx *Tx) { tx.Append(f.stream, added, added) }), endOf(f.stream))
	for range 2 {
		equal(t, positionOf(f.key, withDeadline), endOf(f.key))
	}
}

func TestServerAbsoluteAndCancelledDeadlines(t *testing.T) {
	f := newFixture(t)
	pendingAfter := func(step func(*Tx)) string {
		must(Decide(f.ctx, f.Store, func(tx *Tx) ([]Event, error) {
			step(tx)
			return tx.Read(f.stream)
		}))
		return fmt.Sprint(must(f.query(f.ctx, command{"ELATERS", "PREFIX", f.stream})))
	}
	due := time.Now().Add(time.Hour).UnixMilli()
	early := time.UnixMilli(due).Add(-time.Microsecond)
	contains(t, pendingAfter(func(tx *Tx) { tx.SetDeadlineAt(f.stream, early, added) }), fmt.Sprint(due))
	equal(t, strings.Contains(pendingAfter(func(tx *Tx) { tx.CancelDeadline(f.stream) }), fmt.Sprint(due)), false)
}

func TestServerFollowStartsAtTheLatestEvent(t *testing.T) {
	f := newFixture(t)
	f.fill(1)
	options := FollowOptions{Start: FromLatest(), Filter: Filter{Prefixes: []string{f.stream}}}
	for page, err := range f.FollowWith(f.ctx, "", options) {
		if events := must(page, err).Events; len(events) > 0 {
			equal(t, events[0].Version, 1)
			break
		}
		f.fill(1)
	}
}
