package sierradb

import (
	"maps"
	"slices"
)

// greeted records the reply to HELLO from a node of the client's store. The caller holds c.mu.
func (c *cluster) greeted(n *node, g greeting) {
	before := n.greeting
	n.greeting, n.hasLedToStore, n.failure = g, true, nil
	if g.isNode && before.clusterID == g.clusterID && before.index != g.index && !n.isBalanced {
		n.isBalanced = true
		c.refreshes.hasten()
	}
	if n.isListed() && g.clusterID != c.clusterID {
		c.forgetTopology(n, g)
	}
	c.updateTargets()
}

// forgetTopology starts anew with the server at a listed address. The caller holds c.mu.
func (c *cluster) forgetTopology(listed *node, g greeting) {
	for _, n := range c.nodes {
		n.isRetired = !n.isListed()
	}
	c.current, c.clusterID, c.reported = listed, g.clusterID, nil
	c.leaders = slices.Repeat([]int{noLeader}, g.partitions)
	c.isCluster.Store(g.isNode)
	c.partitions.Store(int64(len(c.leaders)))
	c.updateTargets()
	c.refreshes.hasten()
}

// adopt applies a topology, and returns the newly discovered nodes, which need a probe.
func (c *cluster) adopt(t topology, source *node) []*node {
	defer c.dropRetired()
	c.mu.Lock()
	defer c.mu.Unlock()
	if t.clusterID != c.clusterID {
		return nil
	}
	c.reported = t.nodes
	for partition, leader := range t.leaders {
		c.setLeader(partition, leader)
	}
	for _, n := range c.nodes {
		if !n.isListed() && t.outdates(n) {
			n.isRetired = true
		}
	}
	c.updateTargets()

	var discovered []*node
	for _, index := range slices.Sorted(maps.Keys(t.nodes)) {
		if reported := t.nodes[index]; reported.isUp && c.needsAddress(index, reported.address) {
			peer := source.newPeer(reported.address, t.identityOf(index))
			c.add(peer)
			discovered = append(discovered, peer)
		}
	}
	return discovered
}

// outdates reports whether a discovered node has been removed, restarted or moved to another address.
func (t topology) outdates(n *node) bool {
	index := n.identity.index
	reported, exists := t.nodes[index]
	return !exists || (reported.isUp && (*n.identity != t.identityOf(index) || n.settings.Addr != reported.address))
}

// needsAddress reports whether an advertised address is new, and its node has no other. The caller holds c.mu.
func (c *cluster) needsAddress(index int, address string) bool {
	isKnown := func(n *node) bool { return !n.isRetired && n.settings.Addr == address }
	return hostOf(address) != "" && c.targets[index] == nil && !slices.ContainsFunc(c.nodes, isKnown)
}

// dropRetired removes the retired nodes, and closes their idle connections.
func (c *cluster) dropRetired() {
	var retired []*node
	c.mu.Lock()
	if c.current.isRetired {
		c.leave(c.current)
	}
	c.nodes = slices.DeleteFunc(c.nodes, func(n *node) bool {
		if n.isRetired {
			retired = append(retired, n)
		}
		return n.isRetired
	})
	c.mu.Unlock()
	c.closeIdle(retired...)
}

// topologySources returns the nodes that may be asked for the topology, beginning with the current node. If any listed
// address has TLS, only such nodes count, because a discovered node gets the settings of its source.
func (c *cluster) topologySources() []*node {
	c.mu.Lock()
	defer c.mu.Unlock()
	needsTLS := slices.ContainsFunc(c.nodes, (*node).usesTLS)
	sources := append([]*node{c.current}, c.nodesAfter(c.current)...)
	return slices.DeleteFunc(sources, func(n *node) bool {
		return n.greeting.clusterID != c.clusterID || (n != c.current && !n.isVerified) || n.usesTLS() != needsTLS
	})
}

// beginProbe reports whether a node needs a probe now. If so, the caller must call endProbe.
func (c *cluster) beginProbe(n *node) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasNoAlternative := !c.discovers && len(c.nodes) == 1
	if n.isProbing || hasNoAlternative || (!n.isListed() && !n.isVerified && c.isDown(n.identity.index)) {
		return false
	}
	n.isProbing = true
	return true
}

func (c *cluster) endProbe(n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.isProbing = false
}

// verified records that a node of the client's store has answered a probe.
func (c *cluster) verified(n *node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.isVerified = n.greeting.isNode
	c.updateTargets()
}

// unreachable records a failed probe. A listed node stays current, because its own timeouts apply.
func (c *cluster) unreachable(n *node, err error) {
	c.closeIdleAfter(n, err)
	c.mu.Lock()
	defer c.mu.Unlock()
	n.failure = err
	c.withdraw(n)
	if !n.isListed() {
		c.leave(n)
	}
}

// withdraw stops routing to a node until it answers a probe. The caller holds c.mu.
func (c *cluster) withdraw(n *node) {
	if n.isVerified {
		n.isVerified = false
		c.updateTargets()
		c.refreshes.hasten()
	}
}

// isDown reports whether the last topology has a node as down. The caller holds c.mu.
func (c *cluster) isDown(index int) bool {
	reported, exists := c.reported[index]
	return exists && !reported.isUp
}

// isHealthy reports whether a node answers, and is a working member of the store's cluster. The caller holds c.mu.
func (c *cluster) isHealthy(n *node) bool {
	return n.isVerified && !n.isRetired && n.greeting.clusterID == c.clusterID && !c.isDown(n.greeting.index)
}

// updateTargets chooses an address for each node index, preferably a listed one. The caller holds c.mu.
func (c *cluster) updateTargets() {
	clear(c.targets)
	for _, n := range slices.Backward(c.nodes) {
		if c.isHealthy(n) && !n.isBalanced {
			c.targets[n.greeting.index] = n
		}
	}
}
