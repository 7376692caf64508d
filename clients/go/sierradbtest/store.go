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
func NewStore() (*sierradb.Store, *Clock) { return NewStoreWith(sierradb.Options{}) }

// NewStoreWith is like [NewStore], with options.
func NewStoreWith(options sierradb.Options) (*sierradb.Store, *Clock) {
	s := &server{now: time.Now().Truncate(time.Millisecond)}
	return bridge.NewStore(s.execute, options).(*sierradb.Store), &Clock{server: s}
}

// Clock is the time of an in-memory store. It starts at the real time, and only Advance moves it. It is safe for
// concurrent use.
type Clock struct{ server *server }

// Now returns the store's time, from which a test can compute the argument of SetDeadlineAt.
func (c *Clock) Now() time.Time {
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	return c.server.now
}

// Advance moves the clock forward, and fires the deadlines that become due, in order and with their due times. It
// panics if the duration is negative.
func (c *Clock) Advance(duration time.Duration) {
	if duration < 0 {
		panic(fmt.Sprintf("sierradbtest: Advance needs a duration that is not negative, got %v", duration))
	}
	c.server.mu.Lock()
	defer c.server.mu.Unlock()
	c.server.now = c.server.now.Add(duration)
	c.server.fireDeadlines()
}
