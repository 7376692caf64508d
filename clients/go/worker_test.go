package sierradb

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// A holdingGroup delivers an event of the stream "slow" until that event is settled. While the stream is held, each poll
// gets an event of the stream "fast".
type holdingGroup struct {
	isOutstanding bool
	settlement    string
	left          bool
}

func (g *holdingGroup) answer(_ context.Context, request string) ([]any, error) {
	switch strings.Fields(request)[0] {
	case "EGROUP":
		return []any{int64(1)}, nil
	case "EAPPEND":
		return appendReply(), nil
	}
	time.Sleep(holdingBlock)
	if g.isOutstanding && !strings.Contains(request, "RELEASE") {
		g.settlement = request
	}
	g.isOutstanding, g.left = false, strings.Contains(request, "LEAVE")
	switch {
	case strings.Contains(request, "HOLD 0 slow"):
		return pageReply("fast"), nil
	case g.settlement == "":
		g.isOutstanding = true
		return pageReply("slow"), nil
	default:
		return pageReply(), nil
	}
}

func TestSlowHandlerHoldsOnlyItsStream(t *testing.T) {
	for want, result := range map[string]error{"ACK T COUNT": nil, "REJECT 0 0 no PARK": Park(errors.New("no"))} {
		for _, stopAfter := range []time.Duration{5 * time.Second, time.Minute} {
			synctest.Test(t, func(t *testing.T) {
				var group holdingGroup
				var slow, fast int
				handler := func(_ context.Context, event Event) error {
					if event.Stream == "fast" {
						fast++
						return nil
					}
					slow++
					time.Sleep(8 * time.Second)
					return result
				}
				store := scriptedStore(group.answer)
				errorIs(t, store.WorkWith(within(t, stopAfter), "g", WorkOptions{Concurrency: 2}, handler), nil)
				equal(t, slow, 1)
				equal(t, fast > 40, true)
				contains(t, group.settlement, want)
				equal(t, group.left, true)
			})
		}
	}
}

func TestRedeliveredRunningEventIsNotBegunAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := newHandlerPool(t.Context(), t.Context(), scriptedStore(), "g", WorkOptions{Concurrency: 3}, taking(time.Second))
		for range 2 {
			b := newBatch(pool, &Page{Events: []Event{{ID: "1", Stream: "a"}, {ID: "2", Stream: "a", Sequence: 1}}})
			b.run(true, nil)
			equal(t, b.settlement(), settlement{rejections: []rejection{{}}, holds: []streamKey{{0, "a"}}})
		}
		time.Sleep(time.Minute)
		equal(t, len(pool.finished), 1)

		for range verdictPages + 2 { // the event never returns
			newBatch(pool, &Page{}).run(true, nil)
			time.Sleep(time.Second)
		}
		equal(t, len(pool.verdicts), 0)
	})
}

func TestCloseLetsHandlersUseTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var group holdingGroup
		store := scriptedStore(group.answer)
		go store.Work(t.Context(), "g", "m", Filter{}, func(ctx context.Context, _ Event) error {
			time.Sleep(defaultGrace)
			_, err := store.Append(ctx, "a", Any, added)
			return err
		})
		time.Sleep(time.Second)
		store.Close()
		contains(t, group.settlement, "ACK T COUNT")
		equal(t, group.left, true)
	})
}

func TestHandlerMayCloseTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var group holdingGroup
		store := scriptedStore(group.answer)
		err := store.Work(t.Context(), "g", "m", Filter{}, func(context.Context, Event) error { return store.Close() })
		errorIs(t, err, ErrClosed)
		equal(t, group.left, true)
	})
}

func TestServerWorkerLeavesWhenItsClientIsClosed(t *testing.T) {
	f := newFixture(t)
	f.fill(1)
	client, name := redis.NewClient(must(redis.ParseURL(f.url))), newUUID()
	closeClient := func(context.Context, Event) error { return client.Close() }
	errorIs(t, New(client).Work(f.ctx, name, "m", Filter{Prefixes: []string{f.stream}}, closeClient), ErrClosed)
	beforeMemberTimeout := within(t, 40*time.Second)
	for must(group{f.Store, name}.info(beforeMemberTimeout)).members > 0 {
		time.Sleep(10 * time.Millisecond)
	}
}

func TestServerHangingHandlerHoldsOnlyItsStream(t *testing.T) {
	f := newFixture(t)
	f.fill(2)
	ctx, stop := context.WithCancel(f.ctx)
	defer stop()
	otherHandled, markHandled := context.WithCancel(ctx)
	defer markHandled()

	var versions []int64
	options := WorkOptions{Filter: Filter{Prefixes: []string{f.stream, f.other}}, Concurrency: 2}
	errorIs(t, f.WorkWith(ctx, newUUID(), options, func(ctx context.Context, event Event) error {
		if event.Stream == f.other {
			markHandled()
			return nil
		}
		if versions = append(versions, event.Version); slices.Contains(versions, 1) {
			stop()
		}
		must(f.Append(f.ctx, f.other, Any, added))
		<-otherHandled.Done()
		return nil
	}), nil)
	equal(t, versions, []int64{0, 1})
}

func TestCloseLeavesTheGroupDespiteAHangingHandler(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var group holdingGroup
		store := scriptedStore(group.answer)
		go store.Work(t.Context(), "g", "m", Filter{}, taking(time.Hour))
		time.Sleep(time.Second)
		store.Close()
		synctest.Wait()
		equal(t, group.left, true)
		time.Sleep(time.Hour)
	})
}
