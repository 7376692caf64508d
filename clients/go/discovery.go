package sierradb

import (
	"context"
	"sync"
	"time"
)

const (
	minRefreshInterval = time.Second
	maxRefreshInterval = 30 * time.Second
	// probeTimeout limits each request of the discovery, including the handshake.
	probeTimeout = 2 * time.Second
)

// A refreshSchedule says when to ask a cluster for its nodes again. The interval doubles while nothing changes.
type refreshSchedule struct {
	mu        sync.Mutex
	last      time.Time
	interval  time.Duration
	isRunning bool
}

// begin reports whether a refresh is due. If so, the caller must call end.
func (r *refreshSchedule) begin() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isRunning || time.Since(r.last) < r.interval {
		return false
	}
	r.isRunning, r.last = true, time.Now()
	r.interval = min(max(2*r.interval, minRefreshInterval), maxRefreshInterval)
	return true
}

func (r *refreshSchedule) end() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.isRunning = false
}

func (r *refreshSchedule) hasten() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.interval = min(r.interval, minRefreshInterval)
}

// refreshIfDue checks the nodes and leaders in the background. Requests call it instead of a timer, because the
// application need not close a store of New.
func (s *Store) refreshIfDue() {
	c := s.cluster
	if !c.isCluster.Load() || s.isClosed() || !c.refreshes.begin() {
		return
	}
	s.inBackground(func() {
		defer c.refreshes.end()
		s.probe(c.allNodes())
		if !c.discovers {
			return
		}
		for _, source := range c.topologySources() {
			if t, ok := s.readTopology(source); ok {
				s.probe(c.adopt(t, source))
				return
			}
		}
	})
}

// inBackground starts a task for which Close waits. The task must return soon after the store's lifetime has ended.
func (s *Store) inBackground(task func()) {
	go func() {
		s.background.RLock()
		defer s.background.RUnlock()
		task()
	}()
}

// awaitBackground waits for the running tasks. A task that starts later finds the store closed.
func (s *Store) awaitBackground() {
	s.background.Lock()
	defer s.background.Unlock()
}

// probe checks that nodes answer, without waiting for the results.
func (s *Store) probe(nodes []*node) {
	for _, n := range nodes {
		if !s.cluster.beginProbe(n) {
			continue
		}
		s.inBackground(func() {
			defer s.cluster.endProbe(n)
			ctx, cancel := context.WithTimeout(s.lifetime, probeTimeout)
			defer cancel()
			s.greet(ctx, n)
		})
	}
}

// readTopology fails also if the user may not run INFO. HELLO shares the connection with INFO, because a load balancer
// leads each connection to another node.
func (s *Store) readTopology(source *node) (topology, bool) {
	ctx, cancel := context.WithTimeout(s.lifetime, probeTimeout)
	defer cancel()
	replies, err := s.ask(ctx, source, command{"HELLO"}, command{"INFO", "cluster"})
	if err != nil {
		return topology{}, false
	}
	info, _ := replies[1].(string)
	t := parseTopology(greetingOf(replies[0]), info, source.usesTLS())
	return t, t.isCredible()
}

// ask makes one attempt on a connection of the pool. It needs no slot, because the requests to a silent node hold them.
func (s *Store) ask(ctx context.Context, n *node, commands ...command) ([]any, error) {
	if s.isClosed() {
		return nil, ErrClosed
	}
	conn := s.cluster.take(n)
	defer s.put(n, conn)
	return conn.roundTrip(forDiscovery(ctx), commands)
}
