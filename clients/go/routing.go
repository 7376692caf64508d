package sierradb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/keys"
)

const (
	// slowRequest is the time after which a routed request makes the store check its node.
	slowRequest = 500 * time.Millisecond
	// slowRequestPoll is the interval at which such a request looks at the result.
	slowRequestPoll = 100 * time.Millisecond
)

var errLeaderFailed = errors.New("the leader has failed")

// A route names the partitions of a request, by a partition key or by streams with their default keys. A route is only a
// hint, because any node answers any request.
//
// Routing cannot reorder a caller's requests, because each call waits for its reply.
type route struct {
	key        string
	streams    []string
	viaCurrent bool // whether the request goes to the current node, even if the leader is known
}

// unrouted is for a request that concerns no particular partition.
var unrouted route

func routeToKey(key string) route { return route{key: key} }

func routeToStreams(streams ...string) route { return route{streams: streams} }

// hasOneKey reports whether the request has a single leader.
func (r route) hasOneKey() bool {
	hasOtherKey := func(stream string) bool { return keys.Name(stream) != keys.Name(r.streams[0]) }
	return r.key != "" || (len(r.streams) > 0 && !slices.ContainsFunc(r.streams, hasOtherKey))
}

// partition needs a route that has one key.
func (r route) partition(count int) int {
	if r.key != "" {
		return keys.Partition(r.key, count)
	}
	return keys.Partition(keys.OfName(keys.Name(r.streams[0])), count)
}

// lane names the set of partitions for which a request may have to wait. It returns "" for a single server.
func (r route) lane(count int) string {
	if count == 0 {
		return ""
	}
	partitions := mapSlice(r.streams, func(stream string) int { return routeToStreams(stream).partition(count) })
	if r.key != "" {
		partitions = []int{r.partition(count)}
	}
	slices.Sort(partitions)
	return fmt.Sprint(slices.Compact(partitions))
}

// sendRouted makes one attempt at the partition's leader, or else at the current node.
func (s *Store) sendRouted(ctx context.Context, r route, commands []command) (replies []any, err error) {
	defer func() { err = s.cluster.explain(err) }()
	if err := s.awaitStore(ctx); err != nil {
		return nil, err
	}
	leader, partition := s.cluster.leaderOf(r)
	if leader == nil {
		return s.sendToCurrent(ctx, r, commands)
	}
	replies, err = s.sendToLeader(ctx, leader, r, commands)
	isDenied := isAccessDenied(err) // each node can have its own users
	if isDenied || (isRetryable(err) && ctx.Err() == nil) {
		s.cluster.noteLeader(partition, noLeader)
	}
	if isDenied {
		return s.sendToCurrent(ctx, r, commands)
	}
	return replies, err
}

// sendToLeader gives up long before the socket timeout if the node is frozen or cut off, but waits for a busy node.
// It leaves half of the caller's time for another node.
func (s *Store) sendToLeader(ctx context.Context, leader *node, r route, commands []command) ([]any, error) {
	ctx, giveUp := withHalfOfTheTime(ctx)
	defer giveUp()
	watch := time.AfterFunc(slowRequest, func() {
		defer giveUp()
		for ctx.Err() == nil && s.cluster.mayWaitFor(leader) {
			s.cluster.refreshes.hasten()
			s.refreshIfDue()
			sleep(ctx, slowRequestPoll)
		}
	})
	defer watch.Stop()

	release, err := leader.acquireSlot(ctx, r)
	if err != nil {
		return nil, err
	}
	if !s.cluster.mayWaitFor(leader) {
		release(false)
		return nil, &connectionError{cause: errLeaderFailed}
	}
	return s.sendPooled(ctx, leader, release, commands)
}

// leaderOf returns nil if a request should go to the current node.
func (c *cluster) leaderOf(r route) (leader *node, partition int) {
	count := int(c.partitions.Load())
	if count == 0 || r.viaCurrent || !r.hasOneKey() {
		return nil, 0
	}
	partition = r.partition(count)
	c.mu.Lock()
	defer c.mu.Unlock()
	if partition >= len(c.leaders) {
		return nil, 0
	}
	leader = c.targets[c.leaders[partition]]
	if leader == c.current {
		return nil, 0
	}
	return leader, partition
}

func (c *cluster) mayWaitFor(leader *node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.isHealthy(leader)
}

// appended learns the leader from the reply to an append that a node has forwarded.
func (c *cluster) appended(reply any) {
	if leader, isForwarded := optionalField(reply, "leader").(int64); isForwarded {
		if partition, ok := optionalField(reply, "partition_id").(int64); ok {
			c.noteLeader(int(partition), int(leader))
		}
	}
}

// noteLeader records what a request has revealed. If one leader has changed, others have probably changed too.
func (c *cluster) noteLeader(partition, leader int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.setLeader(partition, leader) {
		c.refreshes.hasten()
	}
}

// setLeader reports whether the leader has changed. The caller holds c.mu.
func (c *cluster) setLeader(partition, leader int) bool {
	if partition < 0 || partition >= len(c.leaders) || c.leaders[partition] == leader {
		return false
	}
	c.leaders[partition] = leader
	return true
}
