package sierradb

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func succeed(context.Context, Event) error { return nil }

func taking(duration time.Duration) func(context.Context, Event) error {
	return func(context.Context, Event) error {
		time.Sleep(duration)
		return nil
	}
}

// A fakeGroup delivers one page, and records its settlement.
type fakeGroup struct {
	streams string // one letter for each event
	removed bool

	firstPoll    string
	rejections   string
	settledAfter time.Duration
	extensions   int
	left         bool
}

// work runs a worker for a simulated minute.
func (g *fakeGroup) work(t *testing.T, options WorkOptions, handler func(context.Context, Event) error) {
	synctest.Test(t, func(t *testing.T) {
		start, settled := time.Now(), false
		store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
			if strings.Contains(request, "EXTEND") {
				return g.extend(), nil
			}
			if strings.Contains(request, "INFO") {
				return infoReply(0, 1, 5), nil
			}
			_, settlement, acknowledges := strings.Cut(request, "ACK T")
			if !acknowledges {
				g.firstPoll = request
				return pageReply(strings.Split(g.streams, "")...), nil
			}
			if !settled {
				rejections, _, _ := strings.Cut(settlement, "COUNT")
				settled, g.rejections, g.settledAfter = true, strings.TrimSpace(rejections), time.Since(start)
			}
			g.left = strings.Contains(request, "LEAVE")
			time.Sleep(pollBlock)
			return pageReply(), nil
		})
		errorIs(t, store.WorkWith(within(t, time.Minute), "g", options, handler), nil)
		equal(t, g.left, true)
	})
}

func (g *fakeGroup) extend() []any {
	g.extensions++
	if g.removed {
		return []any{int64(0)}
	}
	return []any{int64(1)}
}

func TestFailureHoldsBackOnlyItsStream(t *testing.T) {
	group, handled := fakeGroup{streams: "abcdeabcde"}, ""
	group.work(t, WorkOptions{}, func(_ context.Context, event Event) error {
		handled += event.Stream
		switch event.Stream {
		case "a":
			return errors.New("größe")
		case "b":
			return fmt.Errorf("mail: %w", Delay(time.Second, errors.New("later")))
		case "c":
			return Park(errors.New("never"))
		case "d":
			panic("boom")
		}
		return nil
	})
	equal(t, handled, "abcdee")
	equal(t, group.rejections,
		"REJECT 0 0 größe REJECT 0 1 mail: later DELAY 1000 REJECT 0 2 never PARK REJECT 0 3 panic: boom")
}

func TestGoexitAcknowledgesNothing(t *testing.T) {
	group := fakeGroup{streams: "aa"}
	group.work(t, WorkOptions{Concurrency: 2}, func(context.Context, Event) error {
		runtime.Goexit()
		return nil
	})
	equal(t, group.rejections, "REJECT 0 0 "+errHandlerExited.Error())
}

func TestStoppingReleasesTheRest(t *testing.T) {
	group := fakeGroup{streams: "abab"}
	group.work(t, WorkOptions{}, func(ctx context.Context, _ Event) error {
		<-ctx.Done()
		return ctx.Err()
	})
	equal(t, group.rejections, "REJECT 0 0  RELEASE REJECT 0 1  RELEASE")
	equal(t, group.settledAfter, time.Minute+defaultGrace)
}

func TestSlowPageIsSettledEarly(t *testing.T) {
	group := fakeGroup{streams: "aaaab"}
	group.work(t, WorkOptions{}, taking(3*time.Second))
	equal(t, group.rejections, "REJECT 0 2  RELEASE REJECT 0 4  RELEASE")
	equal(t, group.settledAfter, 6*time.Second)
}

func TestRemovedMemberAbandonsItsPage(t *testing.T) {
	group := fakeGroup{streams: "aaa", removed: true}
	group.work(t, WorkOptions{}, taking(2*time.Second))
	equal(t, group.rejections, "REJECT 0 1  RELEASE")
}

func TestTimeoutRejectsOnceTheHandlerReturns(t *testing.T) {
	group := fakeGroup{streams: "a"}
	group.work(t, WorkOptions{Timeout: 2500 * time.Millisecond}, func(ctx context.Context, _ Event) error {
		<-ctx.Done()
		time.Sleep(10 * time.Second)
		return Delay(time.Second, ctx.Err())
	})
	equal(t, group.extensions, 12)
	equal(t, group.settledAfter, 12500*time.Millisecond)
	equal(t, group.rejections, "REJECT 0 0 the handler exceeded its timeout of 2.5s")
}

func TestConcurrencyKeepsStreamsInOrder(t *testing.T) {
	var mu sync.Mutex
	handled := map[string][]int64{}
	group := fakeGroup{streams: "aaabbc"}
	group.work(t, WorkOptions{Concurrency: 2}, func(_ context.Context, event Event) error {
		time.Sleep(time.Second)
		mu.Lock()
		defer mu.Unlock()
		handled[event.Stream] = append(handled[event.Stream], event.Version)
		return nil
	})
	equal(t, handled, map[string][]int64{"a": {0, 1, 2}, "b": {3, 4}, "c": {5}})
	equal(t, group.settledAfter, 3*time.Second)
}

func TestOptionsOfANewGroup(t *testing.T) {
	options := WorkOptions{Start: FromLatest(), MaxDeliveries: 5}
	current := fakeGroup{}
	current.work(t, options, succeed)
	contains(t, current.firstPoll, "MAXDELIVERIES 5 COUNT 100 FROM LATEST")

	other := fakeGroup{}
	other.work(t, options, succeed)

	if name := strings.Fields(other.firstPoll)[3]; strings.Contains(current.firstPoll, name) {
		t.Errorf("two workers have the name %s", name)
	}
}

func TestInvalidWorkOptions(t *testing.T) {
	for _, options := range []WorkOptions{{MaxDeliveries: 1}, {Concurrency: -1}, {Timeout: -1}, {Timeout: 60}, {Grace: -1}} {
		err := scriptedStore().WorkWith(t.Context(), "g", options, succeed)
		equal(t, errorAs[*Error](t, err).Code, "INVALIDARG")
	}
}

func TestStoppingWorkerLeavesAFrozenNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		freezing := func(attempt context.Context, request string) ([]any, error) {
			if ctx.Err() != nil {
				return frozen(attempt, request)
			}
			return pageReply("a"), nil
		}
		var lastPoll string
		store := scriptedStore(freezing, func(_ context.Context, request string) ([]any, error) {
			lastPoll = request
			return pageReply(), nil
		})
		errorIs(t, store.Work(ctx, "g", "m", Filter{}, func(context.Context, Event) error {
			stop()
			return nil
		}), nil)
		contains(t, lastPoll, "ACK T")
	})
}

func TestDelayWithoutAUnitRejectsOnlyItsEvent(t *testing.T) {
	group := fakeGroup{streams: "a"}
	group.work(t, WorkOptions{}, func(context.Context, Event) error { return Delay(30, errors.New("busy")) })
	equal(t, group.rejections, "REJECT 0 0 INVALIDARG Delay got 30ns: for seconds, pass 30*time.Second (the reason was: busy)")
}

func TestStoppingWorkerAcknowledgesAroundAHangingHandler(t *testing.T) {
	group := fakeGroup{streams: "ab"}
	group.work(t, WorkOptions{}, func(_ context.Context, event Event) error {
		if event.Stream == "b" {
			time.Sleep(5 * time.Minute)
		}
		return nil
	})
	equal(t, group.rejections, "REJECT 0 1  RELEASE HOLD 0 b")
	equal(t, group.settledAfter, time.Minute+defaultGrace+reactionTime)
}
