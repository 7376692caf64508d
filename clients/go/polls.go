package sierradb

import (
	"context"
	"database/sql"
	"slices"
	"strings"
	"sync"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

const (
	firstWaitPause = 2 * time.Millisecond
	maxWaitPause   = 50 * time.Millisecond

	// standbyPatience is how long the polls stay on a read-only connection. The pool may lead to a replica on purpose,
	// but a demoted primary may never catch up.
	standbyPatience = time.Second
)

// pollers holds the pollers that have waiters. Its mutex also guards their fields waiters and upcoming.
var pollers = struct {
	sync.Mutex
	byKey map[pollerKey]*poller
}{byKey: map[pollerKey]*poller{}}

type pollerKey struct {
	db     *sql.DB
	name   string
	tables string // separated by NUL
}

// A poller reads a checkpoint for all calls of the process that wait for it.
type poller struct {
	key      pollerKey
	stop     context.CancelFunc
	requests chan *reading // holds upcoming
	arrivals chan struct{} // ends the pause between two polls

	waiters  int
	upcoming *reading // a poll that has not begun
}

// A reading is one poll. Its result is valid once done is closed.
type reading struct {
	done   chan struct{}
	stored storedToken
	err    error

	checks sync.Map // a *divergenceCheck for each *Store
}

// joinPoller returns a poller that the caller must leave.
func joinPoller(ctx context.Context, db *sql.DB, name string, tables []string) *poller {
	key := pollerKey{db: db, name: name, tables: strings.Join(tables, "\x00")}
	pollers.Lock()
	defer pollers.Unlock()
	p := pollers.byKey[key]
	if p == nil {
		ctx, stop := context.WithCancel(context.WithoutCancel(ctx))
		p = &poller{key: key, stop: stop, requests: make(chan *reading, 1), arrivals: make(chan struct{}, 1)}
		pollers.byKey[key] = p
		go p.run(ctx, slices.Clone(tables), limits.Grace)
	} else if len(p.arrivals) == 0 {
		p.arrivals <- struct{}{}
	}
	p.waiters++
	return p
}

func (p *poller) leave() {
	pollers.Lock()
	defer pollers.Unlock()
	if p.waiters--; p.waiters == 0 {
		delete(pollers.byKey, p.key)
		p.stop()
	}
}

// next returns a poll that begins after this call. An earlier poll could show a read model that has since been reset.
func (p *poller) next() *reading {
	pollers.Lock()
	defer pollers.Unlock()
	if p.upcoming == nil {
		p.upcoming = &reading{done: make(chan struct{})}
		p.requests <- p.upcoming
	}
	return p.upcoming
}

// begin waits until a waiter needs a poll, and returns nil if no waiter is left.
func (p *poller) begin(ctx context.Context) *reading {
	select {
	case r := <-p.requests:
		pollers.Lock()
		defer pollers.Unlock()
		p.upcoming = nil
		return r
	case <-ctx.Done():
		return nil
	}
}

func (p *poller) run(ctx context.Context, tables []string, grace time.Duration) {
	pool := openPool(p.key.db)
	defer pool.close()
	querying, cancel := withGrace(ctx, grace) // interrupting a query costs its connection
	defer cancel()

	c := checkpoint{pool: pool, name: p.key.name, tableNames: tables}
	renewedAt := time.Now()
	for pause := firstWaitPause; ctx.Err() == nil; pause = p.pause(ctx, pause) {
		r := p.begin(ctx)
		if r == nil {
			return
		}
		r.err = pool.use(querying, func(l *lease) (err error) {
			r.stored, err = c.read(querying, l)
			if r.stored.isReadOnly && time.Since(renewedAt) >= standbyPatience {
				renewedAt = time.Now()
				l.discard()
			}
			return err
		})
		close(r.done)
	}
}

// pause separates two polls, and returns the next pause. A new waiter needs a poll soon.
func (p *poller) pause(ctx context.Context, duration time.Duration) time.Duration {
	sleep(ctx, firstWaitPause)
	select {
	case <-p.arrivals:
		return firstWaitPause
	case <-time.After(duration - firstWaitPause):
	case <-ctx.Done():
	}
	return min(2*duration, maxWaitPause)
}
