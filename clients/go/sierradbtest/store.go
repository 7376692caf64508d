// Package sierradbtest provides an in-memory store for tests that run without a server.
package sierradbtest

import (
	"fmt"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/internal/bridge"
)

// NewStore returns an empty store and its clock. The store appends, reads, decides, folds and erases like a server with
// the default settings, and needs no Close.
//
// Project, Work, Follow, WaitFor and Reset return an error. To test a handler, call it with the events of Read.
func NewStore(options ...ClockOption) (*sierradb.Store, *Clock) {
	return NewStoreWith(sierradb.Options{}, options...)
}

// NewStoreWith is like [NewStore], with the options of a store.
func NewStoreWith(storeOptions sierradb.Options, options ...ClockOption) (*sierradb.Store, *Clock) {
	s := &server{now: time.Now().Truncate(time.Millisecond)}
	for _, option := range options {
		option(s)
	}
	return bridge.NewStore(s.execute, storeOptions).(*sierradb.Store), &Clock{server: s}
}

// A ClockOption is the result of [Frozen].
type ClockOption func(*server)

// Frozen stops the clock at the creation of the store, so that only [Clock.Advance] moves it.
func Frozen() ClockOption { return func(s *server) { s.isFrozen = true } }

// Clock is the time of an in-memory store: the real time plus all advances. It is safe for concurrent use.
type Clock struct{ server *server }

// Now returns the store's time, from which a test can compute the argument of SetDeadlineAt.
func (c *Clock) Now() time.Time {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.server.tick()
	return c.server.now
}

// Advance moves the clock forward, and fires the deadlines that become due, in order and with their due times. It
// panics if the duration is negative.
func (c *Clock) Advance(duration time.Duration) {
	if duration < 0 {
		panic(fmt.Sprintf("sierradbtest: Advance needs a duration that is not negative, got %v", duration))
	}
	s := c.server
	s.mu.Lock()
	defer s.mu.Unlock()
	s.advanced += duration
	if s.isFrozen {
		s.now = s.now.Add(duration)
	} else {
		// A due time is rounded up to a millisecond, so an advance by its exact distance could otherwise fall short.
		s.moveTo(time.Now().Add(s.advanced).Add(time.Millisecond - 1).Truncate(time.Millisecond))
	}
	s.fireDeadlines()
}

// tick lets the clock follow the real time, and fires the deadlines that have become due.
func (s *server) tick() {
	if !s.isFrozen {
		s.moveTo(time.Now().Add(s.advanced).Round(0))
		s.fireDeadlines()
	}
}

// moveTo never moves the clock back.
func (s *server) moveTo(t time.Time) {
	if t.After(s.now) {
		s.now = t
	}
}
