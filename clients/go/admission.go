package sierradb

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"
)

// A mismatch means that a connection does not lead to the client's store.
type mismatch struct {
	address  string
	greeting greeting
	relation relation
	own      lineage

	isAdditional bool // whether the connection has replaced none, so that the node's other connections may still work
}

func (r *mismatch) Error() string {
	switch r.relation {
	case notReady:
		return r.address + " is fenced or has not joined its cluster"
	case candidate:
		return "the client has not chosen a store yet"
	default:
		return fmt.Sprintf("%s leads to store %s, but this client uses store %s. "+
			"If the store was replaced on purpose, restart the application", r.address, r.greeting.lineage, r.own)
	}
}

func (r *mismatch) isOtherStore() bool { return r.relation == successor || r.relation == unrelated }

// admit judges a reply to HELLO, and returns nil if the connection may carry requests.
func (c *cluster) admit(n *node, g greeting) *mismatch {
	c.mu.Lock()
	if c.choice.own == nil && len(c.listed) == 1 && !g.isNotReady {
		c.choice.moveTo(g.lineage)
	}
	rejected := c.judge(n, g)
	c.mu.Unlock()
	c.dropRetired()
	if rejected != nil && rejected.relation == unrelated {
		if _, isLogged := c.skipWarnings.LoadOrStore([2]string{rejected.address, g.lineage.String()}, true); !isLogged {
			slog.Warn("sierradb: " + rejected.Error())
		}
	}
	return rejected
}

// judge is the part of admit for which the caller holds c.mu.
func (c *cluster) judge(n *node, g greeting) *mismatch {
	relation := c.relationOf(n, g)
	if relation == ownStore {
		c.choice.learn(g.lineage)
		c.greeted(n, g)
		return nil
	}
	rejected := &mismatch{address: n.address(), greeting: g, relation: relation}
	if rejected.isOtherStore() {
		rejected.own = *c.choice.own
	}
	if relation != candidate {
		n.failure = new(*rejected) // a copy, because the caller completes the mismatch
	}
	if relation == successor && n.isListed() {
		c.hasSeenSuccessor = true
	}
	return rejected
}

// relationOf classifies a node. The caller holds c.mu.
func (c *cluster) relationOf(n *node, g greeting) relation {
	return c.choice.classify(g, n.isListed() && n.hasLedToStore)
}

// moveTo starts anew with a store to which some of the answers lead, and closes all earlier connections.
func (c *cluster) moveTo(store lineage, answers []helloAnswer) {
	leadsThere := func(a helloAnswer) bool { return a.hasStore && a.node.isListed() && a.greeting.isSameAs(store) }
	first := answers[slices.IndexFunc(answers, leadsThere)]
	var obsolete []*socket
	c.mu.Lock()
	if c.choice.own != nil {
		for _, n := range c.nodes {
			obsolete = append(obsolete, n.openSockets()...)
			n.idle, n.greeting = nil, greeting{}
			n.hasLedToStore, n.isVerified, n.isBalanced = false, false, false
		}
	}
	c.choice.moveTo(store)
	c.forgetTopology(first.node, first.greeting)
	c.mu.Unlock()

	for _, s := range obsolete {
		s.close()
	}
	for _, a := range answers {
		if a.hasStore && a.node.isListed() {
			c.admit(a.node, a.greeting)
		}
	}
}

// refused handles an error reply in a handshake, such as that to a wrong password. The server might belong to another
// store, so the error is final only if it comes from an address of the client's store, and no other node remains.
func (c *cluster) refused(n *node, reply *Error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	n.failure = reply
	isAlternative := func(other *node) bool { return other != n && c.seemsToWork(other) }
	if c.choice.own == nil || (n.hasLedToStore && !slices.ContainsFunc(c.nodes, isAlternative)) {
		return reply
	}
	return &connectionError{cause: fmt.Errorf("%s: %v", n.address(), reply)}
}

// explain adds to the error of an attempt that a listed address leads to another store, unless a node of the client's
// own store answers.
func (c *cluster) explain(err error) error {
	lost, ok := err.(*connectionError)
	if !ok {
		return err
	}
	if rejected, ok := lost.cause.(*mismatch); ok && rejected.isOtherStore() {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var other *mismatch
	for _, n := range c.nodes {
		if n.hasLedToStore && n.failure == nil {
			return err
		}
		if rejected, ok := errors.AsType[*mismatch](n.failure); ok && rejected.isOtherStore() {
			other = cmp.Or(other, rejected)
		}
	}
	if other == nil {
		return err
	}
	return &connectionError{cause: fmt.Errorf("%w; %v", lost.cause, other), sent: lost.sent}
}
