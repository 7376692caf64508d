package sierradb

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func TestPartitionWithoutALeaderDelaysNoOther(t *testing.T) {
	const (
		latency = 10 * time.Millisecond
		limit   = stuckAfter + 21*latency // even if the healthy requests share one connection
	)
	var leaderless []string
	for i := 0; len(leaderless) < 200; i++ {
		if stream := fmt.Sprint("waiting-", i); routeToStreams(stream).partition(32) >= 16 {
			leaderless = append(leaderless, stream)
		}
	}
	for _, leader := range []int{noLeader, 0, 1} {
		withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
			var running atomic.Int32
			for index, n := range c.cluster.nodes {
				n.slots = newSlotPool(10)
				c.scripts[index] = func(ctx context.Context, request string) ([]any, error) {
					defer running.Add(-1)
					equal(t, running.Add(1) < 120, true)
					if !strings.Contains(request, "waiting-") {
						time.Sleep(latency)
						return emptyStore(ctx, request)
					}
					sleep(ctx, 10*time.Second)
					return nil, parseError("TRYAGAIN no leader")
				}
			}
			for partition := range 32 {
				c.cluster.noteLeader(partition, leader)
			}
			ctx, cancel := context.WithCancel(t.Context())
			var waiting sync.WaitGroup
			for _, stream := range leaderless {
				waiting.Go(func() { c.Append(ctx, stream, Any, added) })
			}
			synctest.Wait()

			for range 100 {
				var calls sync.WaitGroup
				for range 20 {
					calls.Go(func() { c.append(t, limit) })
				}
				calls.Go(func() { must(c.ReadMany(within(t, limit), routedStream, taggedStream)) })
				calls.Wait()
				time.Sleep(250 * time.Millisecond)
			}
			cancel()
			waiting.Wait()
		})
	}
}

func TestBusyPoolKeepsItsSize(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pool := newSlotPool(2)
		var running atomic.Int32
		for range 2 {
			var calls sync.WaitGroup
			for i := range 100 {
				calls.Go(func() {
					release := must(pool.acquire(t.Context(), func() string { return fmt.Sprint(i) }))
					equal(t, running.Add(1) <= 2, true)
					time.Sleep(stuckAfter / 2)
					running.Add(-1)
					release(true)
				})
			}
			calls.Wait()
			time.Sleep(time.Minute)
		}
	})
}
