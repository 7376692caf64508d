package sierradb

import (
	"context"
	"sync"
	"time"
)

const (
	// stuckAfter is the time after which a request in a regular slot counts as stuck.
	stuckAfter = 100 * time.Millisecond
	// maxLanes allows a lane for each partition of the largest store.
	maxLanes = 1024
)

// A slotPool limits the concurrent requests to one node.
//
// Requests for a partition without a leader wait on the server, and can hold all regular slots. While half of those
// are stuck, each partition gets a lane, which carries one request at a time. A result in a lane shows that the
// partition works, and admits the requests that wait for the lane to the spare slots.
type slotPool struct {
	regular, spare chan struct{} // each has an element for each request

	mu      sync.Mutex
	stuck   int
	blocked chan struct{}    // is closed while half of the regular slots are stuck
	lanes   map[string]*lane // those in use
}

type lane struct {
	name string
	slot chan struct{}

	// Guarded by slotPool.mu.
	users  int
	result chan struct{} // is closed and replaced with each result
}

// A slotRelease frees a slot. A result is any reply that ends the retries.
type slotRelease func(hasResult bool)

func newSlotPool(size int) *slotPool {
	return &slotPool{
		regular: make(chan struct{}, size),
		spare:   make(chan struct{}, size),
		blocked: make(chan struct{}),
		lanes:   map[string]*lane{},
	}
}

// acquire waits for a slot. A request whose lane has no name can only use a regular slot.
func (p *slotPool) acquire(ctx context.Context, laneName func() string) (slotRelease, error) {
	select {
	case p.regular <- struct{}{}:
		return p.holdRegular(), nil
	default:
	}
	select {
	case p.regular <- struct{}{}:
		return p.holdRegular(), nil
	case <-p.whenBlocked():
		return p.acquireAny(ctx, laneName())
	case <-ctx.Done():
		return nil, &connectionError{cause: ctx.Err()}
	}
}

func (p *slotPool) acquireAny(ctx context.Context, laneName string) (slotRelease, error) {
	own, result := p.join(laneName)
	var spare chan struct{} // blocks while it is nil
	for {
		select {
		case own.slot <- struct{}{}:
			return func(hasResult bool) {
				<-own.slot
				p.leave(own, hasResult)
			}, nil
		case <-result:
			result, spare = nil, p.spare
		case spare <- struct{}{}:
			return func(hasResult bool) {
				<-p.spare
				p.leave(own, hasResult)
			}, nil
		case p.regular <- struct{}{}:
			p.leave(own, false)
			return p.holdRegular(), nil
		case <-ctx.Done():
			p.leave(own, false)
			return nil, &connectionError{cause: ctx.Err()}
		}
	}
}

// holdRegular counts a regular slot as stuck from stuckAfter until its release.
func (p *slotPool) holdRegular() slotRelease {
	timer := time.AfterFunc(stuckAfter, func() { p.addStuck(1) })
	return func(bool) {
		if !timer.Stop() {
			p.addStuck(-1)
		}
		<-p.regular
	}
}

func (p *slotPool) addStuck(slots int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	isBlocked := func() bool { return 2*p.stuck >= cap(p.regular) }
	wasBlocked := isBlocked()
	p.stuck += slots
	if isBlocked() && !wasBlocked {
		close(p.blocked)
	} else if wasBlocked && !isBlocked() {
		p.blocked = make(chan struct{})
	}
}

func (p *slotPool) whenBlocked() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.blocked
}

// join returns a lane that the caller must leave, and the signal of its next result. The lane has no slot if it has no
// name, or if too many are in use.
func (p *slotPool) join(name string) (*lane, <-chan struct{}) {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.lanes[name]
	if l == nil {
		if name == "" || len(p.lanes) >= maxLanes {
			return &lane{}, nil
		}
		l = &lane{name: name, slot: make(chan struct{}, 1), result: make(chan struct{})}
		p.lanes[name] = l
	}
	l.users++
	return l, l.result
}

func (p *slotPool) leave(l *lane, hasResult bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if hasResult {
		close(l.result)
		l.result = make(chan struct{})
	}
	if l.users--; l.users == 0 {
		delete(p.lanes, l.name)
	}
}
