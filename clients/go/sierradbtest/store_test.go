package sierradbtest_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/sierradbtest"
)

func TestAdvanceFiresDeadlinesInOrderAtTheirDueTimes(t *testing.T) {
	store, clock := sierradbtest.NewStore(sierradbtest.Frozen())
	f, start := newFixture(t, store, clock.Advance, "1"), clock.Now()
	f.decide(func(tx *sierradb.Tx) {
		tx.SetDeadline(f.stream, 2*time.Hour, expired)
		tx.SetDeadlineAt(f.other, start.Add(time.Hour), expired)
	})
	clock.Advance(time.Hour - time.Nanosecond)
	f.equal(f.contents(f.other), "")
	clock.Advance(24*time.Hour + time.Nanosecond)
	f.append(f.stream, added)

	events := must(store.ReadMany(f.ctx, f.other, f.stream))
	for i, event := range append(events[0], events[1]...) {
		f.equal(event.Sequence, int64(i))
		f.equal(event.Time.Sub(start), []time.Duration{1, 2, 25}[i]*time.Hour)
	}
	f.equal(f.contents(f.stream), "Expired23 Added1")
}

func TestClockIsTheRealTimePlusAllAdvances(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store, clock := sierradbtest.NewStore()
		_, frozen := sierradbtest.NewStore(sierradbtest.Frozen())
		f, start := newFixture(t, store, clock.Advance, "1"), time.Now()
		time.Sleep(time.Second + time.Microsecond)
		f.decide(func(tx *sierradb.Tx) {
			tx.SetDeadlineAt(f.stream, time.Now().Add(time.Hour), expired)
			tx.SetDeadline(f.other, time.Hour+time.Second, expired)
		})
		clock.Advance(time.Hour)
		f.equal(f.contents(f.stream)+"|"+f.contents(f.other), "Expired23|")

		time.Sleep(time.Minute)
		f.equal(must(store.Read(f.ctx, f.other))[0].Time.Sub(start), time.Hour+2*time.Second)
		f.equal(clock.Now().Sub(time.Now()), time.Hour)
		f.equal(frozen.Now().Sub(start), time.Duration(0))
	})
}

func TestAdvanceRejectsANegativeDuration(t *testing.T) {
	f := inMemory(t, "1")
	defer func() { f.equal(recover() != nil, true) }()
	f.advance(-time.Second)
}

func TestConsumersNeedAServer(t *testing.T) {
	f := inMemory(t, "1")
	failures := []error{
		f.store.Project(f.ctx, "a", nil, sierradb.ProjectOptions{}, nil),
		f.store.WaitFor(f.ctx, "a", nil, sierradb.Position{}),
		f.store.Reset(f.ctx, "a", nil, nil),
		f.store.Work(f.ctx, "a", "b", sierradb.Filter{}, nil),
	}
	for _, err := range f.store.Follow(f.ctx, "", sierradb.Filter{}) {
		failures = append(failures, err)
	}
	f.equal(len(failures), 5)
	for _, err := range failures {
		f.equal(strings.Contains(err.Error(), "call the handler with the events of Read"), true)
	}
}
