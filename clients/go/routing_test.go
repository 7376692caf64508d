package sierradb

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// The default keys of both streams map to the partition 5 of 32.
const routedStream, taggedStream = "order-1", "invoice-{order-1}"

func greetingFrom(index int) greeting {
	return greeting{isNode: true, clusterID: "ours", index: index, partitions: 32}
}

// A scriptedCluster has three listed nodes. Node 0 is current, and node 1 leads the partition 5.
type scriptedCluster struct {
	*Store

	mu       sync.Mutex
	scripts  [3]script // for the requests of the application
	isFrozen [3]bool
	isDown   [3]bool
	requests []string // each with its node and first command
}

// withScriptedCluster runs a test with a fake clock, after the first refresh.
func withScriptedCluster(t *testing.T, test func(*testing.T, *scriptedCluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &scriptedCluster{scripts: [3]script{emptyStore, emptyStore, emptyStore}}
		c.Store = scriptedStore(c.node(0), c.node(1), c.node(2))
		defer c.Close()
		c.cluster.discovers = true
		c.cluster.choice.own = &lineage{clusterID: "ours"}
		c.cluster.admit(c.cluster.current, greetingFrom(0))
		c.refreshIfDue()
		synctest.Wait()
		test(t, c)
	})
}

func (c *scriptedCluster) node(index int) script {
	return func(ctx context.Context, request string) ([]any, error) {
		c.mu.Lock()
		respond := c.scripts[index]
		if strings.HasPrefix(request, "HELLO") {
			hello := []any{"node", int64(index), "cluster_id", "ours", "num_partitions", int64(32)}
			replies := []any{hello, c.info()}
			respond = func(context.Context, string) ([]any, error) { return replies, nil }
		} else {
			c.requests = append(c.requests, fmt.Sprint(index, " ", strings.Fields(request)[0]))
		}
		if c.isFrozen[index] {
			respond = frozen
		}
		c.mu.Unlock()
		return respond(ctx, request)
	}
}

func (c *scriptedCluster) info() string {
	info := "cluster_partition_5:leader=1\n"
	for index, isDown := range c.isDown {
		info += fmt.Sprintf("cluster_node_%d:state=%s\n", index, map[bool]string{false: "up", true: "down"}[isDown])
	}
	return info
}

func emptyStore(_ context.Context, request string) ([]any, error) {
	var replies []any
	for line := range strings.Lines(request) {
		switch strings.Fields(line)[0] {
		case "ESCAN":
			life := []any{"begins", int64(0), "first_version", nil, "last_version", nil, "has_more", false}
			replies = append(replies, append(life, "partition_key", "ed389b27-52a3-5d70-9099-7a11547b8e8c", "events", []any{}))
		case "EMAPPEND":
			replies = append(replies, []any{"events", appendReply(), "partition_id", int64(5), "last_partition_sequence", int64(0)})
		case "EXEC":
			replies = append(replies, append(appendReply(), appendReply()...))
		default:
			replies = append(replies, appendReply()...)
		}
	}
	return replies, nil
}

func (c *scriptedCluster) append(t *testing.T, timeout time.Duration) {
	t.Helper()
	_, err := c.Append(within(t, timeout), routedStream, Any, added)
	errorIs(t, err, nil)
}

func TestRequestsOfOnePartitionGoToItsLeader(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		ctx := t.Context()
		must(c.Append(ctx, taggedStream, Any, added))
		must(c.Append(ctx, routedStream, Any, added, added))
		must(Decide(ctx, c.Store, countAndAppend(routedStream)))
		must(c.ReadMany(ctx, routedStream, taggedStream))
		equal(t, c.requests, []string{"1 EAPPEND", "1 MULTI", "1 ESCAN", "1 EMAPPEND", "1 ESCAN"})

		c.requests = nil
		must(c.ReadMany(ctx, routedStream, "order-2"))
		must(c.Append(ctx, "order-2", Any, added)) // has no known leader
		equal(t, c.requests, []string{"0 ESCAN", "0 EAPPEND"})
	})
}

func TestExplicitKeyChoosesThePartition(t *testing.T) {
	equal(t, routeToKey("65726173-6564-8000-80fa-000000000000").partition(1024), 1000)
	equal(t, routeToKey("malformed").partition(1024), 0)
}

func TestForwardedAppendUpdatesTheLeader(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		c.scripts[1] = func(context.Context, string) ([]any, error) {
			return []any{[]any{
				"stream_version", int64(0), "partition_id", int64(5), "partition_sequence", int64(0), "leader", int64(2),
			}}, nil
		}
		c.append(t, time.Second)
		c.append(t, time.Second)
		equal(t, c.requests, []string{"1 EAPPEND", "2 EAPPEND"})
	})
}

func TestFailureOfTheLeaderFallsBackToTheCurrentNode(t *testing.T) {
	for _, failure := range []error{
		&connectionError{cause: io.EOF, sent: true},
		parseError("TRYAGAIN no quorum"),
		parseError("UNKNOWN no quorum"),
		parseError("ERR max number of clients reached"),
		parseError("WRONGPASS no"),
		parseError("NOPERM no"),
	} {
		withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
			var requests []string
			c.scripts[1] = func(_ context.Context, request string) ([]any, error) {
				requests = append(requests, request)
				return nil, failure
			}
			c.scripts[0] = func(ctx context.Context, request string) ([]any, error) {
				requests = append(requests, request)
				return emptyStore(ctx, request)
			}
			c.append(t, time.Second)
			c.append(t, time.Second)
			equal(t, c.requests, []string{"1 EAPPEND", "0 EAPPEND", "0 EAPPEND"})
			equal(t, requests[1], requests[0]) // with the same event id
		})
	}
}

func TestConflictAtTheLeaderIsFinal(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		c.scripts[1] = failing(parseError("WRONGVER"))
		_, err := c.Append(t.Context(), routedStream, 0, added)
		equal(t, isConflict(err), true)
		equal(t, c.requests, []string{"1 EAPPEND"})
	})
}

func TestFrozenLeaderIsLeftBeforeTheSocketTimeout(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		c.isFrozen[1] = true
		start := time.Now()
		var calls sync.WaitGroup
		for range 3 { // one of them gets the lane, and one waits for the pool
			calls.Go(func() { c.append(t, time.Minute) })
		}
		calls.Wait()
		equal(t, time.Since(start) < 4*time.Second, true)
		c.append(t, time.Millisecond)
		equal(t, c.requests, []string{"1 EAPPEND", "1 EAPPEND", "0 EAPPEND", "0 EAPPEND", "0 EAPPEND", "0 EAPPEND"})
	})
}

func TestFrozenLeaderLeavesTimeForTheCurrentNode(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		c.isFrozen[1] = true
		c.append(t, 200*time.Millisecond)
		c.append(t, time.Millisecond)
		equal(t, c.requests, []string{"1 EAPPEND", "0 EAPPEND", "0 EAPPEND"})
	})
}

func TestCutOffLeaderAttractsNoRetry(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		c.scripts[1], c.isDown[1] = frozen, true
		c.scripts[0] = failing(parseError("TRYAGAIN no leader"))
		start := time.Now()
		c.append(t, time.Minute)
		equal(t, time.Since(start) < 2*time.Second, true)
		equal(t, c.requests, []string{"1 EAPPEND", "0 EAPPEND", "2 EAPPEND"})
	})
}

func TestBusyLeaderKeepsItsRequestAndDelaysNoOtherNode(t *testing.T) {
	withScriptedCluster(t, func(t *testing.T, c *scriptedCluster) {
		c.scripts[1] = func(ctx context.Context, request string) ([]any, error) {
			if !sleep(ctx, 10*time.Second) {
				return nil, &connectionError{cause: ctx.Err(), sent: true}
			}
			return emptyStore(ctx, request)
		}
		var slow sync.WaitGroup
		slow.Go(func() { c.append(t, time.Minute) })
		synctest.Wait()
		must(c.Read(within(t, time.Millisecond), "order-2"))
		slow.Wait()
		equal(t, c.requests, []string{"1 EAPPEND", "0 ESCAN"})
	})
}
