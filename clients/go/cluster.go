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
// failover, admission.go the store, membership.go the known nodes, and routing.go the leaders.
type cluster struct {
	listed     []*node
	poolSize   int          // for each node
	discovers  bool         // whether the store may use addresses that are not listed
	isCluster  atomic.Bool  // false until a listed address has led to a node of a cluster
	partitions atomic.Int64 // the length of leaders
	refreshes  refreshSchedule

	appendMany, divergenceCheck shortcut
	turns                       *turnQueues
	snapshotWarnings            sync.Map // has a key for each snapshotWarning that has been logged
	skipWarnings                sync.Map // has a key for each address and unrelated store that has been logged

	mu               sync.Mutex
	choice           storeChoice
	survey           *survey // the running one, or nil
	surveyedAt       time.Time
	hasSeenSuccessor bool // since the last survey

	nodes     []*node // the listed nodes come first
	current   *node   // gets all requests that have no better route
	clusterID string
	reported  map[int]reportedNode // of the last topology
	leaders   []int                // node indexes, by partition
	targets   map[int]*node        // the nodes to which requests may be routed, by index
}

func newCluster(poolSize int, listed ...*node) *cluster {
	c := &cluster{
		poolSize:   positiveOr(poolSize, connectionsPerProcessor*runtime.GOMAXPROCS(0)),
		listed:     listed,
		surveyedAt: time.Now(),
		turns:      newTurnQueues(),
		current:    listed[0],
		targets:    map[int]*node{},
	}
	for _, n := range listed {
		c.add(n)
	}
	return c
}

// add makes a new node part of the cluster. The caller holds c.mu if the cluster is in use.
func (c *cluster) add(n *node) {
	n.cluster, n.slots = c, newSlotPool(c.poolSize)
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

// mayStillUse reports whether a request that has waited for the current node may use it. The failures of one partition
// change the current node all the time, and must not make the requests for other partitions wait again.
func (c *cluster) mayStillUse(n *node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return n == c.current || (c.isHealthy(n) && c.seemsToWork(n))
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
	isSurplus := n.isRetired || len(n.idle) >= 2*c.poolSize // the regular and the spare slots
	if !isSurplus && !conn.isClosed() {
		n.idle = append(n.idle, conn)
	}
	c.mu.Unlock()
	if isSurplus {
		conn.close()
	}
}

// replied records a reply, and moves to the next node if the reply is an error that another node might not have.
func (c *cluster) replied(n *node, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.silence, n.countedUntil, n.avoidUntil = 0, time.Now(), time.Time{}
	if err == nil { // an error may come from the handshake
		n.failure = nil
	}
	if isRetryable(err) {
		c.moveFrom(n)
		c.refreshes.hasten()
	}
}

// disconnected records a broken, silent or rejected connection.
func (c *cluster) disconnected(n *node, err error) {
	c.closeIdleAfter(n, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	n.failure = err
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

// moveFrom moves to the next node that seems to work, unless another request has already left the failed node. It reports
// whether the failed node has been left. The caller holds c.mu.
func (c *cluster) moveFrom(failed *node) bool {
	return c.current != failed || c.moveToNext(c.seemsToWork)
}

// leave is like moveFrom, but falls back to nodes that have failed, and may have recovered. The caller holds c.mu.
func (c *cluster) leave(failed *node) {
	if !c.moveFrom(failed) && !c.moveToNext(c.isHealthy) && !c.moveToNext(c.mayWork) {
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

// seemsToWork is like mayWork, but also requires that the last contact has not failed. The caller holds c.mu.
func (c *cluster) seemsToWork(n *node) bool { return n.failure == nil && c.mayWork(n) }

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

// healthyListedNode returns nil if no listed address is known to lead to a working node of the cluster.
func (c *cluster) healthyListedNode() *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	if i := slices.IndexFunc(c.listed, c.isHealthy); i >= 0 {
		return c.listed[i]
	}
	return nil
}

// returnToListed leaves a discovered node if a listed address works again.
func (c *cluster) returnToListed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.current.isListed() {
		c.moveToNext(func(n *node) bool { return n.isListed() && c.isHealthy(n) && c.seemsToWork(n) })
	}
}

// nodesAfter returns the other nodes in the order of the failover. The caller holds c.mu.
func (c *cluster) nodesAfter(n *node) []*node {
	i := slices.Index(c.nodes, n)
	return slices.Concat(c.nodes[i+1:], c.nodes[:i])
}

// closeIdleAfter closes a node's idle connections if they are probably no better than one that has failed.
func (c *cluster) closeIdleAfter(n *node, failure error) {
	if rejected, ok := errors.AsType[*mismatch](failure); !ok || !rejected.isAdditional {
		c.closeIdle(n)
	}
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
