package sierradb

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"
	"weak"

	"github.com/redis/go-redis/v9"
)

// A node is one address of a cluster, which the application has listed or the store has discovered.
type node struct {
	open     func(block time.Duration) connection
	settings redis.Options
	origin   weak.Pointer[redis.Client] // the client of New, whose hooks see the requests
	identity *identity                  // what a discovered node must prove; nil for a listed node

	// Set by the cluster.
	cluster *cluster
	slots   *slotPool

	sockets sync.Map // has a key for each open *socket

	// Guarded by cluster.mu.
	idle          []connection
	silence       time.Duration // for how long abandoned requests have waited since the last reply
	countedUntil  time.Time     // the last reply or abandoned request
	avoidUntil    time.Time
	greeting      greeting // the last one from the client's store
	failure       error    // of the last contact, unless it has reached the client's store
	hasLedToStore bool
	isBalanced    bool // whether the address has led to different nodes
	isProbing     bool
	isVerified    bool // whether the node has answered the last probe, and has not failed since
	isRetired     bool // whether the cluster has dropped this discovered node
}

func newNode(settings redis.Options) *node {
	n := &node{settings: settings}
	gate := newHandshakeGate()
	n.open = func(block time.Duration) connection { return newSocket(n, block, gate) }
	return n
}

// newPeer returns a discovered node, whose connections have the settings of this node.
func (n *node) newPeer(address string, expected identity) *node {
	settings := n.settings
	settings.Network, settings.Addr = "tcp", address
	// A server name that differs from the host is the application's choice for all nodes.
	if n.usesTLS() && settings.TLSConfig.ServerName == hostOf(n.settings.Addr) {
		settings.TLSConfig = settings.TLSConfig.Clone()
		settings.TLSConfig.ServerName = hostOf(address)
	}
	peer := newNode(settings)
	peer.origin, peer.identity = n.origin, &expected
	return peer
}

// hostOf returns "" for an invalid address.
func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address)
	return host
}

func (n *node) isListed() bool { return n.identity == nil }

func (n *node) usesTLS() bool { return n.settings.TLSConfig != nil }

func (n *node) address() string { return cmp.Or(n.settings.Addr, "the Redis client") }

func (n *node) openSockets() []*socket {
	var sockets []*socket
	for s := range n.sockets.Range {
		sockets = append(sockets, s.(*socket))
	}
	return sockets
}

// acquireSlot waits until a request may use a connection of the node's pool.
func (n *node) acquireSlot(ctx context.Context, r route) (slotRelease, error) {
	return n.slots.acquire(ctx, func() string { return r.lane(int(n.cluster.partitions.Load())) })
}

// dial opens a network connection. A discovered node must prove its identity before go-redis gets the connection.
func (n *node) dial(ctx context.Context, network, address string) (net.Conn, error) {
	dial := n.settings.Dialer
	if dial == nil {
		dial = redis.NewDialer(socketOptions(&n.settings))
	}
	conn, err := dial(ctx, network, address)
	if err != nil || n.isListed() {
		return conn, err
	}
	if err := n.identity.verify(ctx, conn); err != nil {
		_ = conn.Close() // nothing depends on a clean disconnect
		return nil, err
	}
	return conn, nil
}
