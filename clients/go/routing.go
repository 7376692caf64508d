package sierradb

import (
	"context"
	"errors"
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

// A route names the partition of a request, by a partition key or by the name from which the key derives. A route is
// only a hint, because any node answers any request.
//
// Routing cannot reorder a caller's requests, because each call waits for its reply.
type route struct{ name, key string }

// unrouted leads to the current node.
var unrouted route

func routeToKey(key string) route { return route{key: key} }

// routeToStreams returns a route only if the streams share their default key.
func routeToStreams(streams ...string) route {
	var shared route
	for i, stream := range streams {
		own := route{name: keys.Name(stream)}
		if i > 0 && own != shared {
			return unrouted
		}
		shared = own
	}
	return shared
}

func (r route) partition(count int) int {
	if r.key != "" {
		return keys.Partition(r.key, count)
	}
	return keys.Partition(keys.OfName(r.name), count)
}

// sendRouted makes one attempt at the partition's leader, or else at the current node.
func (s *Store) sendRouted(ctx context.Context, r route, commands []command) ([]any, error) {
	leader, partition := s.cluster.leaderOf(r)
	if leader == nil {
		return s.sendToCurrent(ctx, commands)
	}
	replies, err := s.sendToLeader(ctx, leader, commands)
	isDenied := isAccessDenied(err) // each node can have its own users
	if isDenied || (isRetryable(err) && ctx.Err() == nil) {
		s.cluster.noteLeader(partition, noLeader)
	}
	if isDenied {
		return s.sendToCurrent(ctx, commands)
	}
	return replies, err
}

// sendToLeader gives up long before the socket timeout if the node is frozen or cut off, but waits for a busy node.
// It leaves half of the caller's time for another node.
func (s *Store) sendToLeader(ctx context.Context, leader *node, commands []command) ([]any, error) {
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

	if err := leader.acquireSlot(ctx); err != nil {
		return nil, err
	}
	defer leader.releaseSlot()
	if !s.cluster.mayWaitFor(leader) {
		return nil, &connectionError{cause: errLeaderFailed}
	}
	return s.sendPooled(ctx, leader, commands)
}

// leaderOf returns nil if a request should go to the current node.
func (c *cluster) leaderOf(r route) (leader *node, partition int) {
	count := int(c.partitions.Load())
	if count == 0 || r == unrouted {
		return nil, 0
	}
	partition = r.partition(count)
	c.mu.Lock()
	defer c.mu.Unlock()
	if partition >= len(c.leaders) || c.current.greeting.clusterID != c.clusterID {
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
