package sierradbtest_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/sierradbtest"
)

var (
	added   = sierradb.NewEvent{Name: "Added", Data: 1}
	expired = sierradb.NewEvent{Name: "Expired", Data: 2, Metadata: 3}
)

func TestMain(m *testing.M) {
	slog.SetDefault(slog.New(slog.DiscardHandler))
	os.Exit(m.Run())
}

// A fixture has unused streams with a common tag.
type fixture struct {
	*testing.T
	ctx           context.Context
	store         *sierradb.Store
	advance       func(time.Duration)
	stream, other string
}

func newFixture(t *testing.T, store *sierradb.Store, advance func(time.Duration), tag string) fixture {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return fixture{t, ctx, store, advance, "größe-{" + tag + "}", "客户-{" + tag + "}"}
}

func inMemory(t *testing.T, tag string) fixture {
	store, clock := sierradbtest.NewStore(sierradbtest.Frozen())
	return newFixture(t, store, clock.Advance, tag)
}

func onServer(t *testing.T, tag string) fixture {
	if os.Getenv("STORE_URL") == "" {
		t.Skip("needs a server in STORE_URL")
	}
	store := must(sierradb.Connect(strings.Split(os.Getenv("STORE_URL"), ",")...))
	t.Cleanup(func() { store.Close() })
	return newFixture(t, store, time.Sleep, tag)
}

func onBoth(t *testing.T, test func(fixture)) {
	t.Run("memory", func(t *testing.T) { test(inMemory(t, rand.Text())) })
	t.Run("server", func(t *testing.T) { test(onServer(t, rand.Text())) })
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (f fixture) equal(got, want any) {
	f.Helper()
	if !reflect.DeepEqual(got, want) {
		f.Errorf("got %+v, want %+v", got, want)
	}
}

// describe returns the code of an error reply, and the text of any other error.
func describe(err error) string {
	if reply, ok := err.(*sierradb.Error); ok {
		return reply.Code
	}
	if err == nil {
		return "ok"
	}
	return err.Error()
}

func (f fixture) append(stream string, events ...sierradb.NewEvent) string {
	_, err := f.store.Append(f.ctx, stream, sierradb.Any, events...)
	return describe(err)
}

func (f fixture) decide(step func(*sierradb.Tx)) string {
	_, err := sierradb.Decide(f.ctx, f.store, func(tx *sierradb.Tx) (int, error) {
		step(tx)
		return 0, nil
	})
	return describe(err)
}

func (f fixture) contents(stream string) string {
	var words []string
	for _, event := range must(f.store.Read(f.ctx, stream)) {
		words = append(words, event.Name+string(event.Payload)+string(event.Metadata))
	}
	return strings.Join(words, " ")
}

// settledContents first sends a write, which makes a server fire the stream's due deadline.
func (f fixture) settledContents(stream string) string {
	f.equal(f.decide(func(tx *sierradb.Tx) { tx.CancelDeadline(stream) }), "ok")
	return f.contents(stream)
}

func withID(event sierradb.NewEvent, number int) sierradb.NewEvent {
	event.ID = fmt.Sprintf("%s-%012x", runID, number)
	return event
}

// runID keeps the event ids of several runs on one server apart.
var runID = fmt.Sprintf("%08x-%04x-4000-8000", time.Now().Unix(), os.Getpid()&0xffff)

func TestAppendAndRead(t *testing.T) {
	onBoth(t, func(f fixture) {
		f.equal(must(f.store.Append(f.ctx, f.stream, sierradb.Empty, added, expired)), int64(1))
		_, err := f.store.Append(f.ctx, f.stream, sierradb.Empty, added, added)
		f.equal(err, &sierradb.WrongVersionError{Stream: f.stream, Current: 1})
		_, err = f.store.Append(f.ctx, f.other, 0, added)
		f.equal(err, &sierradb.WrongVersionError{Stream: f.other, Current: sierradb.Empty})
		f.equal(f.append(f.stream, sierradb.NewEvent{Data: []byte{0xff}}), "ok")
		f.equal(f.contents(f.stream), "Added1 Expired23 \xff")

		f.equal(f.append(f.stream, slices.Repeat([]sierradb.NewEvent{added}, 1100)...), "ok")
		all := must(f.store.Read(f.ctx, f.stream))
		f.equal(len(all), 1103)
		f.equal(must(f.store.ReadAfter(f.ctx, f.stream, 1100)), all[1101:])
		f.equal(len(must(f.store.ReadAfter(f.ctx, f.stream, 5000))), 0)
		f.equal(must(f.store.ReadLast(f.ctx, f.stream, 2)), all[1101:])
		f.equal(must(f.store.ReadLast(f.ctx, f.stream, 1050)), all[53:])
		f.equal(must(f.store.ReadMany(f.ctx, f.other, f.stream)), [][]sierradb.Event{nil, all})
		f.equal(time.Since(all[0].Time).Abs() < time.Hour, true)
	})
}

func TestValidation(t *testing.T) {
	onBoth(t, func(f fixture) {
		for _, stream := range []string{"", strings.Repeat("ö", 128), "a\x00", "\xff"} {
			f.equal(f.append(stream, added), "INVALIDARG")
			_, err := f.store.Read(f.ctx, stream)
			f.equal(describe(err), "INVALIDARG")
		}
		for _, event := range []sierradb.NewEvent{
			{Name: strings.Repeat("ö", 128)}, {Name: "\xff"}, {ID: "7"}, {ID: "-" + withID(added, 0).ID},
			{Name: `{"total":12}`}, {Name: "EXPECTED_VERSION"},
		} {
			f.equal(f.append(f.stream, added, event), "INVALIDARG")
		}
		for stream, name := range map[string]string{
			"$erased": "Added", "$group-a": "GroupChanged", "$pending-a": "Snapshot",
		} {
			f.equal(stream+" "+f.append(stream, sierradb.NewEvent{Name: name}), stream+" INVALIDARG")
		}
		for _, stream := range []string{"$erased", "$users", "$pending-a"} {
			_, err := f.store.Erase(f.ctx, stream)
			f.equal(describe(err), "INVALIDARG")
		}
		_, err := f.store.Append(f.ctx, f.stream, -3, added)
		f.equal(describe(err), "INVALIDARG")
		f.equal(f.append(f.stream, sierradb.NewEvent{Data: make([]byte, 32<<20+1)}), "ERR")
		f.equal(f.contents(f.stream), "")
		f.equal(f.append("$"+f.stream, added), "ok")
	})
}

func TestTransactionsNeedOneTag(t *testing.T) {
	onBoth(t, func(f fixture) {
		id := rand.Text()
		for streams, want := range map[[2]string]string{
			{f.stream, f.other}:                 "ok",
			{id, "a{" + id + "}{b}"}:            "ok",
			{f.stream, id}:                      "INVALIDARG",
			{"a{}{" + id + "}", "{" + id + "}"}: "INVALIDARG",
		} {
			f.equal(f.decide(func(tx *sierradb.Tx) {
				must(tx.Read(streams[0]))
				tx.Append(streams[1], added)
			}), want)
		}
	})
}

func TestRepeatedEventIDs(t *testing.T) {
	onBoth(t, func(f fixture) {
		first, second := withID(added, 1), withID(expired, 2)
		f.equal(f.append(f.stream, first, first), "INVALIDARG")
		for range 2 {
			f.equal(must(f.store.Append(f.ctx, f.stream, sierradb.Empty, first, second)), int64(1))
		}
		f.equal(f.append(f.stream, first, added), "IDCONFLICT")
		f.equal(f.append(f.other, first, second), "IDCONFLICT")
		f.equal(f.append(f.stream, withID(expired, 1), second), "IDCONFLICT")
		first.ID = strings.ToUpper(strings.ReplaceAll(first.ID, "-", ""))
		f.equal(f.append(f.stream, first, second), "ok")
		must(f.store.Erase(f.ctx, f.stream))
		first.Data = "other"
		f.equal(f.append(f.stream, first, second), "ok")
		f.equal(f.contents(f.stream), "$erased $erased")
	})
}

func TestConcurrentDecisions(t *testing.T) {
	onBoth(t, func(f fixture) {
		var decisions sync.WaitGroup
		for range 8 {
			decisions.Go(func() {
				f.equal(f.decide(func(tx *sierradb.Tx) {
					tx.Append(f.stream, sierradb.NewEvent{Data: len(must(tx.Read(f.stream)))})
				}), "ok")
			})
		}
		decisions.Wait()
		f.equal(f.contents(f.stream), "0 1 2 3 4 5 6 7")
	})
}

func TestReceipts(t *testing.T) {
	onBoth(t, func(f fixture) {
		execute := func(fingerprint string) (sierradb.Outcome[string], error) {
			options := sierradb.ExecuteOptions{Key: f.other, Fingerprint: []byte(fingerprint), Metadata: 7}
			return sierradb.Execute(f.ctx, f.store, options, func(tx *sierradb.Tx) (string, error) {
				tx.Append(f.stream, added)
				return "done", nil
			})
		}
		first := must(execute("a"))
		f.equal(first.Versions, map[string]int64{f.stream: 0})
		first.Repeated = true
		f.equal(must(execute("a")), first)
		_, err := execute("b")
		f.equal(errors.Is(err, sierradb.ErrKeyReused), true)
		must(f.store.Erase(f.ctx, f.other))
		_, err = execute("a")
		f.equal(errors.Is(err, sierradb.ErrReceiptErased), true)
		f.equal(f.contents(f.stream), "Added17")
	})
}

func TestErasureCoversOnlyTheReceiptsOfItsEvents(t *testing.T) {
	onBoth(t, func(f fixture) {
		execute := func(stream string) (sierradb.Outcome[int], error) {
			options := sierradb.ExecuteOptions{Key: "request:" + stream, Fingerprint: []byte("a")}
			return sierradb.Execute(f.ctx, f.store, options, func(tx *sierradb.Tx) (int, error) {
				tx.Append(stream, added)
				return 0, nil
			})
		}
		must(execute(f.stream))
		must(execute(f.other))
		f.equal(must(f.store.Erase(f.ctx, f.stream)), int64(1))
		_, err := execute(f.stream)
		f.equal(errors.Is(err, sierradb.ErrReceiptErased), true)
		f.equal(must(execute(f.other)).Repeated, true)
	})
}

func TestDeadlines(t *testing.T) {
	const soon = 500 * time.Millisecond
	onBoth(t, func(f fixture) {
		set := func(tx *sierradb.Tx, stream string) { tx.SetDeadline(stream, soon, expired) }
		fired, paid, cancelled, replaced, erased, later := f.stream+"1", f.stream+"2", f.stream+"3", f.stream+"4", f.stream+"5", f.other
		f.equal(f.decide(func(tx *sierradb.Tx) {
			for _, stream := range []string{fired, paid, cancelled, replaced, erased} {
				set(tx, stream)
			}
			tx.Append(fired, added)
			tx.CancelDeadline(cancelled)
			tx.SetDeadlineAt(replaced, time.Now().Add(-time.Hour), added)
			tx.SetDeadline(later, time.Hour, expired)
		}), "ok")
		// A slow server can fire these two deadlines first, but not after the stream has changed.
		f.append(paid, added)
		must(f.store.Erase(f.ctx, erased))
		want := map[string]string{
			fired: "Added1 Expired23", paid: f.contents(paid), cancelled: "", replaced: "Added1", erased: f.contents(erased), later: "",
		}
		f.advance(soon + time.Millisecond)
		for stream, contents := range want {
			f.equal(f.settledContents(stream), contents)
		}
	})
}

func TestInvalidDeadlines(t *testing.T) {
	onBoth(t, func(f fixture) {
		for _, step := range []func(*sierradb.Tx){
			func(tx *sierradb.Tx) { tx.SetDeadline("$"+f.stream, time.Hour, expired) },
			func(tx *sierradb.Tx) { tx.CancelDeadline(strings.Repeat("x", 246)) },
			func(tx *sierradb.Tx) { tx.SetDeadline(f.stream, 3654*24*time.Hour, expired) },
			func(tx *sierradb.Tx) { tx.SetDeadlineAt(f.stream, time.UnixMilli(1e11-1), expired) },
			func(tx *sierradb.Tx) {
				tx.SetDeadline(f.stream, time.Hour, sierradb.NewEvent{Data: make([]byte, 1<<20+1)})
			},
		} {
			f.equal(f.decide(step), "INVALIDARG")
		}
		f.equal(f.decide(func(tx *sierradb.Tx) { tx.SetDeadlineAt(f.stream, time.UnixMilli(1e11), expired) }), "ok")
	})
}

func TestFoldAndErase(t *testing.T) {
	onBoth(t, func(f fixture) {
		for _, stream := range []string{f.stream, rand.Text()} {
			calls, snapshots := 0, sierradb.Snapshots{Name: "join", Every: 2}
			join := func(text string, event sierradb.Event) (string, error) {
				calls++
				return text + string(event.Payload), nil
			}
			fold := func(options ...sierradb.FoldOption) string {
				return must(sierradb.FoldStore(f.ctx, f.store, stream, func() string { return "" }, join, append(options, snapshots)...))
			}
			f.append(stream, added, added)
			f.equal(fold(), "11")
			f.append(stream, expired)
			f.equal(fold(), "112")
			f.equal(calls, 3)
			f.equal(must(f.store.Erase(f.ctx, stream)), int64(3))
			f.equal(f.contents(stream), "$erased $erased $erased")
			f.equal(fold(sierradb.AllowErased()), "")
		}
		f.equal(f.contents(f.stream+"~"), "$erased")
		f.equal(must(f.store.Erase(f.ctx, f.other)), int64(0))
	})
}

func TestFoldsAndDecisionsFailAtErasedEvents(t *testing.T) {
	onBoth(t, func(f fixture) {
		f.append(f.stream, added)
		must(f.store.Erase(f.ctx, f.stream))
		f.append(f.stream, added)
		snapshots := sierradb.Snapshots{Name: "count", Every: 1}
		zero, count := func() int { return 0 }, func(total int, _ sierradb.Event) (int, error) { return total + 1, nil }
		length := func(events []sierradb.Event, err error) (int, error) { return len(events), err }
		failsAtVersionZero := func(err error) {
			f.equal(errors.Is(err, sierradb.ErrErasedEvent) && strings.Contains(err.Error(), "version 0 of "+f.stream), true)
		}
		f.equal(must(sierradb.FoldStore(f.ctx, f.store, f.stream, zero, count, snapshots, sierradb.AllowErased())), 2)
		_, err := sierradb.FoldStore(f.ctx, f.store, f.stream, zero, count, snapshots)
		failsAtVersionZero(err)
		f.equal(f.decide(func(tx *sierradb.Tx) {
			for _, read := range []func(*sierradb.Tx) (int, error){
				func(tx *sierradb.Tx) (int, error) { return length(tx.Read(f.stream)) },
				func(tx *sierradb.Tx) (int, error) { return length(tx.ReadRemaining(f.stream)) },
				func(tx *sierradb.Tx) (int, error) { return length(tx.ReadAfter(f.stream, sierradb.Empty)) },
				func(tx *sierradb.Tx) (int, error) { return length(tx.ReadLast(f.stream, 2)) },
				func(tx *sierradb.Tx) (int, error) {
					streams, err := tx.ReadMany(f.other, f.stream)
					return len(streams), err
				},
				func(tx *sierradb.Tx) (int, error) {
					return sierradb.Fold(tx, f.stream, zero, count, sierradb.AllowTrimmed())
				},
			} {
				f.equal(must(read(tx.AllowErased())), 2)
				_, err := read(tx)
				failsAtVersionZero(err)
			}
			f.equal(must(length(tx.ReadLast(f.stream, 1))), 1)
		}), "ok")
	})
}

func TestEndedCalls(t *testing.T) {
	onBoth(t, func(f fixture) {
		ended, cancel := context.WithCancel(f.ctx)
		cancel()
		_, err := f.store.Append(ended, f.stream, sierradb.Any, added)
		f.equal(errors.Is(err, context.Canceled), true)
		f.equal(f.contents(f.stream), "")
		f.store.Close()
		f.equal(f.append(f.stream, added), sierradb.ErrClosed.Error())
	})
}
