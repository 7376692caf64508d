package sqltest

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

func TestWiderFilterFailsAtMissedEventsUntilAReset(t *testing.T) {
	for _, widen := range []func(*fixture){
		func(f *fixture) {
			f.decide(f.stream, "D")
			f.options.Filter.Names = []string{"A", "B", "D"}
		},
		func(f *fixture) {
			f.decide("other-"+f.stream, "A")
			f.options.Filter.Prefixes = []string{f.stream, "other-" + f.stream}
		},
	} {
		with(t, allDrivers, func(f *fixture) {
			f.start(record)
			widen(f)
			f.await(f.decide(f.stream, "B"))
			f.options.Filter.Version, f.options.AllowExpired = 1, true
			f.errorIs(f.catchUp(record), sierradb.ErrMissedEvents)
			f.await(f.decide(f.stream, "B")) // the old release still runs

			f.succeeds(f.resetWith(sierradb.ResetOptions{Filter: f.options.Filter}))
			f.equal(strings.HasPrefix(f.token(), ".1@"), true)
			f.succeeds(f.catchUp(record))
			f.equal(f.value("SELECT count(*) FROM applied"), "3")
		})
	}
}

func TestSearchForMissedEventsEndsUnderTheLock(t *testing.T) {
	with(t, []string{"pgx"}, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		before := f.token()
		f.decide(f.stream, "D")
		f.succeeds(f.catchUp(record))
		after := f.token()

		// The second lock of the new instance, which follows its search, finds that the old release has passed D.
		f.exec("UPDATE sierradb_read_models SET token = $1 WHERE name = $2", before, model)
		f.exec(`CREATE SEQUENCE locks;
			CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
				IF nextval('locks') >= 2 THEN NEW.token = '` + after + `'; END IF; RETURN NEW; END $$;
			CREATE TRIGGER pass BEFORE UPDATE ON sierradb_read_models FOR EACH ROW EXECUTE FUNCTION pass()`)
		f.options.Filter.Names, f.options.Filter.Version = []string{"A", "D"}, 1
		f.errorIs(f.catchUp(record), sierradb.ErrMissedEvents)
	})
}

func TestSearchForMissedEventsFailsAtGaps(t *testing.T) {
	for _, remove := range []func(*fixture, string){(*fixture).trim, (*fixture).erase} {
		with(t, sqliteDrivers, func(f *fixture) {
			f.decide(f.stream, "A", "D")
			f.succeeds(f.catchUp(record))
			remove(f, f.stream)
			f.options.Filter.Version = 1
			f.succeeds(f.catchUp(record))
			f.options.Filter.Names, f.options.Filter.Version = []string{"A", "D"}, 2
			f.errorIs(f.catchUp(record), sierradb.ErrExpired)
			f.options.AllowExpired = true
			f.succeeds(f.catchUp(record))
		})
	}
}

// advisedTime returns the time with which an error advises to accept its gap.
func (f *fixture) advisedTime(err error) time.Time {
	f.Helper()
	match := regexp.MustCompile(`AllowExpiredUntil: time.UnixMilli\((\d+)\)`).FindStringSubmatch(fmt.Sprint(err))
	if !errors.Is(err, sierradb.ErrExpired) || match == nil {
		f.Fatalf("got the error %v, want a gap with a time", err)
	}
	time.Sleep(2 * time.Millisecond) // a later gap needs a later millisecond
	return time.UnixMilli(must(strconv.ParseInt(match[1], 10, 64)))
}

func TestReadModelAcceptsOneGapAndNoLaterOne(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.trim(f.stream)
		f.decide(f.stream, "B")
		f.options.AllowExpiredUntil = f.advisedTime(f.catchUp(record))
		f.succeeds(f.catchUp(record))
		f.hasApplied("B")

		f.succeeds(f.resetWith(sierradb.ResetOptions{AllowExpiredUntil: f.advisedTime(f.reset())}))
		f.erase(f.stream)
		f.decide(f.stream, "C")
		f.options.AllowExpiredUntil = f.advisedTime(f.catchUp(record))
		f.succeeds(f.catchUp(record))
		f.hasApplied("C")
	})
}

func TestRebuildReceivesTheEventsOfATrimAfterTheReset(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.succeeds(f.reset())
		f.trim(f.stream)
		f.options.Filter.Version = 1
		f.succeeds(f.catchUp(record))
		f.hasApplied("A")
	})
}

func TestOldInstanceCannotUndoTheFilterOfAReset(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.options.Filter.Version = 1
		f.decide(f.stream, "A", "D")
		f.succeeds(f.catchUp(record))
		wider := f.options.Filter
		wider.Names, wider.Version = []string{"A", "B", "C", "D"}, 0
		f.errorIs(f.resetWith(sierradb.ResetOptions{Filter: wider}), sierradb.ErrSuperseded)
		wider.Version = 1
		f.succeeds(f.resetWith(sierradb.ResetOptions{Filter: wider}))
		f.errorSays(f.catchUp(record), "another filter")
		f.options.Filter = wider
		f.succeeds(f.catchUp(record))
		f.hasApplied("A D")
	})
}

func (f *fixture) erase(stream string) { must(f.store.Erase(f.ctx, stream)) }

func TestResetWithoutADefinitionChecksAllStreams(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.storeWithoutDefinition("sierradb_read_models")
		f.decide("other-"+f.stream, "A")
		f.trim("other-" + f.stream)
		f.errorSays(f.reset(), "unless you pass Filter")
		f.succeeds(f.resetWith(sierradb.ResetOptions{Filter: f.options.Filter}))
		f.succeeds(f.catchUp(record))
		f.hasApplied("A")
	})
}

func TestInstancesThatStartTogetherCreateOneCheckpoint(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		failures := make([]error, 4)
		var instances sync.WaitGroup
		for i := range failures {
			instances.Go(func() { failures[i] = f.catchUp(record) })
		}
		instances.Wait()
		f.succeeds(errors.Join(failures...))
		f.hasApplied("A")
	})
}
