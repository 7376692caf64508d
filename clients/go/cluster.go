package sierradb

import (
	"errors"
	"net"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

const (
	// abandonedSilence is the silence after which a node fails, if its callers give up before the socket timeout.
	abandonedSilence = 2 * time.Second
	// quarantine is the time for which the store prefers other nodes to a node that was silent.
	quarantine = 30 * time.Second
	// connectionsPerProcessor gives the default size of the pool, as in go-redis.
	connectionsPerProcessor = 10
)

// A cluster chooses the node for each request, and keeps the idle connections.
type cluster struct {
	nodes []*node
	slots chan struct{} // has an element for each pooled connection in use

	appendMany, divergenceCheck shortcut
	turns                       *turnQueues
	snapshotWarnings            sync.Map // has a key for each snapshotWarning that has been logged

	mu      sync.Mutex
	current int // index into nodes
}

// A node is one address of a cluster.
type node struct {
	open func(block time.Duration) connection

	// Guarded by cluster.mu.
	idle         []connection
	silence      time.Duration // for how long abandoned requests have waited since the last reply
	countedUntil time.Time     // the last reply or abandoned request
	avoidUntil   time.Time
}

func newNode(settings redis.Options) *node {
	gate := newHandshakeGate()
	return &node{open: func(block time.Duration) connection { return newSocket(&settings, block, gate) }}
}

func newCluster(poolSize int, nodes ...*node) *cluster {
	poolSize = positiveOr(poolSize, connectionsPerProcessor*runtime.GOMAXPROCS(0))
	return &cluster{nodes: nodes, slots: make(chan struct{}, poolSize), turns: newTurnQueues()}
}

func (c *cluster) currentNode() *node {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[c.current]
}

// take returns an idle or new connection to the current node.
func (c *cluster) take() (*node, connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.nodes[c.current]
	if len(n.idle) == 0 {
		return n, n.open(0)
	}
	last := len(n.idle) - 1
	conn := n.idle[last]
	n.idle = slices.Delete(n.idle, last, last+1)
	return n, conn
}

// put returns a connection from take.
func (c *cluster) put(n *node, conn connection) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !conn.isClosed() {
		n.idle = append(n.idle, conn)
	}
}

// replied records a reply, and moves to the next node if the reply is an error that another node might not have.
func (c *cluster) replied(n *node, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.silence, n.countedUntil, n.avoidUntil = 0, time.Now(), time.Time{}
	if isRetryable(err) {
		c.moveFrom(n)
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
	if !c.moveFrom(n) {
		c.current = (c.current + 1) % len(c.nodes) // a quarantined node may have recovered
	}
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

// avoids reports whether the store has left a node because of its silence.
func (c *cluster) avoids(n *node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.nodes[c.current] != n && time.Now().Before(n.avoidUntil)
}

// moveFrom moves to the next node that is not quarantined, unless another request has already left the failed node. It
// reports whether the failed node has been left. The caller holds c.mu.
func (c *cluster) moveFrom(failed *node) bool {
	if c.nodes[c.current] != failed {
		return true
	}
	for step := 1; step < len(c.nodes); step++ {
		next := (c.current + step) % len(c.nodes)
		if time.Now().After(c.nodes[next].avoidUntil) {
			c.current = next
			return true
		}
	}
	return false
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
