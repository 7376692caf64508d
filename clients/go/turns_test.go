package sierradb

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestHangingDecisionLosesItsTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queues, start := newTurnQueues(), time.Now()
		hanging, cancelled, next := contender{queues: queues}, contender{queues: queues}, contender{queues: queues}
		errorIs(t, hanging.awaitRetry(t.Context(), "a"), nil)
		errorIs(t, cancelled.awaitRetry(within(t, turnLimit/2), "a"), context.DeadlineExceeded)
		cancelled.leave()
		errorIs(t, next.awaitRetry(t.Context(), "a"), nil)
		equal(t, time.Since(start), turnLimit)

		hanging.leave()
		equal(t, queues.isContended("a"), true)
		next.leave()
		equal(t, len(queues.queues), 0)
	})
}

func TestCrossingConflictsDoNotBlockEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queues := newTurnQueues()
		var decisions sync.WaitGroup
		for _, streams := range [][]string{{"a", "b"}, {"b", "a"}} {
			decisions.Go(func() {
				c := contender{queues: queues}
				defer c.leave()
				for _, stream := range streams {
					errorIs(t, c.awaitRetry(within(t, turnLimit/2), stream), nil)
				}
			})
		}
		decisions.Wait()
	})
}

func TestServerBurstTakesTurns(t *testing.T) {
	const requests = 100
	f := newFixture(t)
	var runs atomic.Int32
	var burst sync.WaitGroup
	for range requests {
		burst.Go(func() {
			must(Decide(f.ctx, f.Store, func(tx *Tx) (int, error) {
				runs.Add(1)
				return countAndAppend(f.stream)(tx)
			}))
		})
	}
	burst.Wait()
	equal(t, len(must(f.Read(f.ctx, f.stream))), requests)
	if runs.Load() > 3*requests {
		t.Errorf("%d requests took %d runs", requests, runs.Load())
	}
	equal(t, f.cluster.turns.isContended(f.stream), false)
}
