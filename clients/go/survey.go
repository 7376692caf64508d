package sierradb

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"
)

const (
	// voteTimeout is the time for which the first choice of a store waits after the first vote.
	voteTimeout = 2 * time.Second
	// reviewInterval separates the checks of a cluster's listed addresses.
	reviewInterval = 2 * time.Second
	// urgentReviewInterval applies instead if an address has led to a successor.
	urgentReviewInterval = 100 * time.Millisecond
	// idlePeriod is the pause after which requests wait for the check, because the discovered nodes may be outdated.
	idlePeriod = 5 * time.Second
	// reviewPatience limits that wait.
	reviewPatience = 250 * time.Millisecond
)

// A survey asks where the addresses lead: first to choose a store, and later to review that choice.
type survey struct {
	isFirst      bool
	awaitedUntil time.Time // until when requests wait for a review
	done         chan struct{}
	err          error // why no store was chosen; valid once done is closed
}

// A helloAnswer is the result of asking one node for its store.
type helloAnswer struct {
	node     *node
	hasStore bool
	greeting greeting
	err      error // nil for a node of the client's store
}

func (a helloAnswer) vote() vote { return vote{address: a.node.address(), store: a.greeting.lineage} }

// awaitStore precedes each attempt. It starts the survey that is due, and waits if the client has no store yet.
func (s *Store) awaitStore(ctx context.Context) error {
	v, isNew := s.cluster.beginSurvey()
	if v == nil {
		return nil
	}
	if isNew {
		s.inBackground(func() {
			defer s.cluster.endSurvey(v)
			if v.isFirst {
				v.err = s.chooseStore()
			} else {
				s.reviewStore()
			}
		})
	}
	if v.isFirst {
		select {
		case <-v.done:
			return v.err
		case <-ctx.Done():
			return &connectionError{cause: ctx.Err()}
		}
	}
	if patience := time.Until(v.awaitedUntil); patience > 0 {
		ctx, cancel := withHalfOfTheTime(ctx)
		defer cancel()
		select {
		case <-v.done:
		case <-ctx.Done():
		case <-time.After(patience):
		}
	}
	return nil
}

// beginSurvey returns the running survey, a new one that the caller must run and end, or nil if none is due.
func (c *cluster) beginSurvey() (v *survey, isNew bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.survey != nil {
		return c.survey, false
	}
	age := time.Since(c.surveyedAt)
	isFirst := c.choice.own == nil && len(c.listed) > 1
	isReviewDue := (c.isCluster.Load() && len(c.nodes) > 1 && age >= reviewInterval) ||
		(c.hasSeenSuccessor && age >= urgentReviewInterval)
	if !isFirst && !isReviewDue {
		return nil, false
	}
	c.survey = &survey{isFirst: isFirst, done: make(chan struct{})}
	if age >= idlePeriod && len(c.nodes) > len(c.listed) {
		c.survey.awaitedUntil = time.Now().Add(reviewPatience)
	}
	return c.survey, true
}

func (c *cluster) endSurvey(v *survey) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.survey, c.surveyedAt, c.hasSeenSuccessor = nil, time.Now(), false
	close(v.done)
}

// chooseStore takes the store to which most of the listed addresses lead.
func (s *Store) chooseStore() error {
	// Only the timeouts of the connections apply, because a slow address may be the only one that works.
	answers := s.greetAll(s.lifetime, s.cluster.listed, isDecided)
	if s.isClosed() {
		return ErrClosed
	}
	votes := votesOf(answers)
	if len(votes) == 0 {
		return failureOf(answers)
	}
	store, err := chooseFirstStore(votes)
	if err == nil {
		s.cluster.moveTo(store, answers)
	}
	return err
}

// failureOf explains why no address has a store. A node that is about to join is worth a retry. Otherwise, an error such
// as a wrong password ends the call.
func failureOf(answers []helloAnswer) error {
	isJoining := func(a helloAnswer) bool { return a.greeting.isNotReady }
	final := slices.IndexFunc(answers, func(a helloAnswer) bool { return !isRetryable(a.err) })
	if final >= 0 && !slices.ContainsFunc(answers, isJoining) {
		return answers[final].err
	}
	causes := mapSlice(answers, func(a helloAnswer) error { return causeOf(a.err) })
	return &connectionError{cause: errors.Join(causes...)}
}

func causeOf(err error) error {
	if lost, ok := err.(*connectionError); ok {
		return lost.cause
	}
	return err
}

// reviewStore returns to a listed address that leads to the client's store, or else looks for a successor.
func (s *Store) reviewStore() {
	c := s.cluster
	defer c.returnToListed()
	if n := c.healthyListedNode(); n != nil {
		ctx, cancel := context.WithTimeout(s.lifetime, probeTimeout)
		defer cancel()
		if s.greet(ctx, n).err == nil {
			return
		}
	}
	ctx, cancel := context.WithTimeout(s.lifetime, probeTimeout)
	defer cancel()
	answers := s.greetAll(ctx, c.allNodes(), func(_ []vote, pending int) bool { return pending == 0 })
	if s.isClosed() { // the missing answers say nothing about the nodes, which other stores may share
		return
	}
	if former, next, follows := c.successorAmong(answers); follows {
		c.moveTo(next, answers)
		slog.Warn("sierradb: moved to a successor of the store", "from", former.String(), "to", next.String())
	}
}

// successorAmong counts a working connection for the client's store, even if new connections to its address lead
// elsewhere, as behind a load balancer.
func (c *cluster) successorAmong(answers []helloAnswer) (former, next lineage, follows bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var votes []vote
	ownNodeAnswers := false
	for _, a := range answers {
		if a.err == nil || slices.ContainsFunc(a.node.openSockets(), (*socket).isWorking) {
			ownNodeAnswers = true
		} else if a.hasStore && a.node.isListed() && c.relationOf(a.node, a.greeting) == successor {
			votes = append(votes, a.vote())
		}
	}
	next, follows = chooseSuccessor(votes, len(c.listed), ownNodeAnswers)
	return *c.choice.own, next, follows
}

// greetAll asks nodes concurrently, and returns their answers in the order of the nodes. It waits until the answers
// suffice, but for at most voteTimeout after the first vote.
func (s *Store) greetAll(ctx context.Context, nodes []*node, suffice func(votes []vote, pending int) bool) []helloAnswer {
	arrivals := make(chan helloAnswer, len(nodes))
	for _, n := range nodes {
		s.inBackground(func() { arrivals <- s.greet(ctx, n) })
	}
	var answers []helloAnswer
	var timeout <-chan time.Time
	for !suffice(votesOf(answers), len(nodes)-len(answers)) {
		select {
		case a := <-arrivals:
			answers = append(answers, a)
			slices.SortFunc(answers, func(a, b helloAnswer) int {
				return slices.Index(nodes, a.node) - slices.Index(nodes, b.node)
			})
			if a.hasStore && timeout == nil {
				timeout = time.After(voteTimeout)
			}
		case <-timeout:
			return answers
		case <-s.lifetime.Done():
			return nil
		}
	}
	return answers
}

func votesOf(answers []helloAnswer) []vote {
	var votes []vote
	for _, a := range answers {
		if a.hasStore {
			votes = append(votes, a.vote())
		}
	}
	return votes
}

// greet sends HELLO to a node, and tells the cluster the result.
func (s *Store) greet(ctx context.Context, n *node) helloAnswer {
	replies, err := s.ask(ctx, n, command{"HELLO"})
	if err == nil {
		g := greetingOf(replies[0])
		rejected := s.cluster.admit(n, g)
		if rejected == nil {
			s.cluster.verified(n)
			return helloAnswer{node: n, hasStore: true, greeting: g}
		}
		if rejected.isOtherStore() { // the server has changed its store, which concerns all connections to it
			for _, each := range n.openSockets() {
				each.close()
			}
		}
		err = &connectionError{cause: rejected}
	}
	answer := helloAnswer{node: n, err: err}
	if rejected, ok := errors.AsType[*mismatch](err); ok {
		answer.hasStore, answer.greeting = rejected.relation != notReady, rejected.greeting
		if rejected.relation == candidate {
			return answer
		}
	}
	if !s.isClosed() { // other stores may share the cluster
		s.cluster.unreachable(n, err)
	}
	return answer
}
