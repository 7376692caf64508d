package sierradb

import (
	"errors"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// abandonedSilence is the silence after which a node fails, if its callers give up before the socket timeout.
	abandonedSilence = 2 * time.Second
	// quarantine is the time for which the store prefers other nodes to a node that was silent.
	quarantine = 30 * time.Second
	// connectionsPerProcessor gives the default size of the pool, as in go-redis.
	connectionsPerProcessor = 10
)

// A cluster chooses the node for each request, and keeps the idle connections. This file has the pools and the
// failover, membership.go the known nodes, and routing.go the leaders.
type cluster struct {
	poolSize   int          // for each node
	discovers  bool         // whether the store may use addresses that are not listed
	isCluster  atomic.Bool  // false until a listed address has led to a node of a cluster
	partitions atomic.Int64 // the length of leaders
	refreshes  refreshSchedule

	appendMany, divergenceCheck shortcut
	turns                       *turnQueues
	snapshotWarnings            sync.Map // has a key for each snapshotWarning that has been logged

	mu        sync.Mutex
	nodes     []*node // the listed nodes come first
	current   *node   // gets all requests that have no better route
	clusterID string
	reported  map[int]reportedNode // of the last topology
	leaders   []int                // node indexes, by partition
	targets   map[int]*node        // the nodes to which requests may be routed, by index
}

func newCluster(poolSize int, listed ...*node) *cluster {
	c := &cluster{
		poolSize: positiveOr(poolSize, connectionsPerProcessor*runtime.GOMAXPROCS(0)),
		turns:    newTurnQueues(),
		current:  listed[0],
		targets:  map[int]*node{},
	}
	for _, n := range listed {
		c.add(n)
	}
	return c
}

// add makes a new node part of the cluster. The caller holds c.mu if the cluster is in use.
func (c *cluster) add(n *node) {
	n.slots = make(chan struct{}, c.poolSize)
	n.greeted = func(g greeting) { c.greeted(n, g) }
	c.nodes = append(c.nodes, n)
}

func (c *cluster) allNodes() []*node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.nodes)
}

func (c *cluster) currentNode() *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.current
}

// take returns an idle or new connection to a node.
func (c *cluster) take(n *node) connection {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(n.idle) == 0 {
		return n.open(0)
	}
	last := len(n.idle) - 1
	conn := n.idle[last]
	n.idle = slices.Delete(n.idle, last, last+1)
	return conn
}

// put returns a connection from take.
func (c *cluster) put(n *node, conn connection) {
	c.mu.Lock()
	isRetired := n.isRetired
	if !isRetired && !conn.isClosed() {
		n.idle = append(n.idle, conn)
	}
	c.mu.Unlock()
	if isRetired {
		conn.close()
	}
}

// replied records a reply, and moves to the next node if the reply is an error that another node might not have.
func (c *cluster) replied(n *node, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.silence, n.countedUntil, n.avoidUntil = 0, time.Now(), time.Time{}
	if isRetryable(err) {
		c.moveFrom(n)
		c.refreshes.hasten()
	}
}

// disconnected records a broken or silent connection. The node's idle connections are probably no better.
func (c *cluster) disconnected(n *node, err error) {
	c.closeIdle(n)
	c.mu.Lock()
	defer c.mu.Unlock()
	if failure, ok := errors.AsType[net.Error](err); ok && failure.Timeout() {
		n.avoidUntil = time.Now().Add(quarantine)
	}
	c.withdraw(n)
	c.leave(n)
	c.refreshes.hasten()
}

// abandoned records a request whose caller gave up. Otherwise, callers with short deadlines would never fail over.
func (c *cluster) abandoned(n *node, waited time.Duration) {
	c.mu.Lock()
	n.silence += min(waited, time.Since(n.countedUntil)) // concurrent waits count once
	n.countedUntil = time.Now()
	silence := n.silence
	c.mu.Unlock()
	if silence >= abandonedSilence {
		c.disconnected(n, os.ErrDeadlineExceeded)
	}
}

// lagged records that a node's replica is too far behind to answer a read.
func (c *cluster) lagged(n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.moveFrom(n)
}

// avoids reports whether the store has left a node because of its silence, or has dropped the node.
func (c *cluster) avoids(n *node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return n.isRetired || (c.current != n && time.Now().Before(n.avoidUntil))
}

// moveFrom moves to the next node that may work, unless another request has already left the failed node. It reports
// whether the failed node has been left. The caller holds c.mu.
func (c *cluster) moveFrom(failed *node) bool {
	return c.current != failed || c.moveToNext(c.mayWork)
}

// leave is like moveFrom, but falls back to any listed node, which may have recovered. The caller holds c.mu.
func (c *cluster) leave(failed *node) {
	if !c.moveFrom(failed) {
		c.moveToNext((*node).isListed)
	}
}

func (c *cluster) moveToNext(accepts func(*node) bool) bool {
	others := c.nodesAfter(c.current)
	next := slices.IndexFunc(others, accepts)
	if next >= 0 {
		c.current = others[next]
	}
	return next >= 0
}

// mayWork accepts a listed node unless there is evidence against it. The caller holds c.mu.
func (c *cluster) mayWork(n *node) bool {
	if time.Now().Before(n.avoidUntil) {
		return false
	}
	if !n.isListed() {
		return c.isHealthy(n)
	}
	return n.isBalanced || !n.greeting.isNode || !c.isDown(n.greeting.index)
}

// nodesAfter returns the other nodes in the order of the failover. The caller holds c.mu.
func (c *cluster) nodesAfter(n *node) []*node {
	i := slices.Index(c.nodes, n)
	return slices.Concat(c.nodes[i+1:], c.nodes[:i])
}

func (c *cluster) closeIdle(nodes ...*node) {
	var idle []connection
	c.mu.Lock()
	for _, n := range nodes {
		idle = append(idle, n.idle...)
		n.idle = nil
	}
	c.mu.Unlock()
	for _, conn := range idle {
		conn.close()
	}
}
