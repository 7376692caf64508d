package sierradb

import (
	"context"
	"database/sql"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

var errNoConnection = errors.New("the pool has no free connection, or the database has not replied")

// sqlPools holds the pools that calls are using. Its mutex also guards their counters and hasReserve.
var sqlPools = struct {
	sync.Mutex
	byDB map[*sql.DB]*sqlPool
}{byDB: map[*sql.DB]*sqlPool{}}

// A sqlPool lends the connections of an application's pool. While a read model runs, the sqlPool keeps one connection
// in reserve, because the requests that wait for the read model may hold all others.
type sqlPool struct {
	db       *sql.DB
	reserve  chan *sql.Conn // holds the reserved connection while no call uses it
	isSQLite atomic.Bool    // known once a call has looked for its table

	isInMemory   atomic.Bool // whether another connection could lead to another database
	isExchanging atomic.Bool // whether exchangeWhenFree is waiting

	users      int
	reservers  int
	hasReserve bool
}

// openPool returns the state that all calls on a database share. The caller must close it.
func openPool(db *sql.DB) *sqlPool {
	sqlPools.Lock()
	defer sqlPools.Unlock()
	p := sqlPools.byDB[db]
	if p == nil {
		p = &sqlPool{db: db, reserve: make(chan *sql.Conn, 1)}
		sqlPools.byDB[db] = p
	}
	p.users++
	return p
}

func (p *sqlPool) close() {
	sqlPools.Lock()
	defer sqlPools.Unlock()
	if p.users--; p.users == 0 {
		delete(sqlPools.byDB, p.db)
	}
}

// keepReserve makes the pool keep the next connection that a call returns, until release is called.
func (p *sqlPool) keepReserve() (release func()) {
	sqlPools.Lock()
	defer sqlPools.Unlock()
	p.reservers++
	return func() {
		sqlPools.Lock()
		p.reservers--
		sqlPools.Unlock()
		select {
		case conn := <-p.reserve:
			p.put(borrowed{conn: conn, isReserve: true}, false)
		default:
		}
	}
}

// checkOpen returns the error of database/sql for a closed pool, which the reserved connection would outlive.
func (p *sqlPool) checkOpen() error {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	conn, err := p.db.Conn(ended)
	if err == nil {
		return conn.Close()
	}
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// use lends a connection to a function. After the loss of that connection, use also checks the idle connections,
// each of which could otherwise cost a further timeout.
func (p *sqlPool) use(ctx context.Context, work func(*lease) error) error {
	isLost, err := p.lend(ctx, work)
	if isLost && !p.isSQLite.Load() {
		checked := make(chan struct{})
		go func() {
			defer close(checked)
			p.discardSilentConnections()
		}()
		select {
		case <-checked:
		case <-ctx.Done():
		}
	}
	return err
}

func (p *sqlPool) lend(ctx context.Context, work func(*lease) error) (isLost bool, err error) {
	b, err := p.borrow(ctx)
	if err != nil {
		return errors.Is(err, errNoConnection), markTransient(err)
	}
	l := newLease(ctx, p, b.conn)
	defer func() {
		var wasCut bool
		if isLost, wasCut = l.end(); wasCut && err != nil {
			err = transientError{errDatabaseSilent}
		}
		p.put(b, isLost)
	}()
	return false, work(l)
}

func (p *sqlPool) discardSilentConnections() {
	ctx, cancel := context.WithTimeout(context.Background(), limits.Grace)
	defer cancel()
	var pings sync.WaitGroup
	for range p.db.Stats().Idle + len(p.reserve) {
		pings.Go(func() {
			_, _ = p.lend(ctx, func(l *lease) error { return l.classify(l.conn.PingContext(ctx)) })
		})
	}
	pings.Wait()
}

type borrowed struct {
	conn      *sql.Conn
	isReserve bool
}

// borrow returns the reserved connection or any other, whichever is free first.
func (p *sqlPool) borrow(ctx context.Context) (borrowed, error) {
	for {
		b, err := p.take(ctx)
		if err != nil || !b.isReserve {
			return b, err
		}
		if b.conn, err = p.renewReserve(ctx, b.conn); err == nil {
			return b, nil
		}
		p.put(b, true)
	}
}

func (p *sqlPool) take(ctx context.Context) (borrowed, error) {
	if err := errors.Join(ctx.Err(), p.checkOpen()); err != nil {
		return borrowed{}, err
	}
	select {
	case conn := <-p.reserve:
		return borrowed{conn: conn, isReserve: true}, nil
	default:
	}

	request := p.requestConnection(ctx)
	select {
	case r := <-request.results:
		return borrowed{conn: r.conn}, r.err
	case conn := <-p.reserve:
		request.abandon()
		return borrowed{conn: conn, isReserve: true}, nil
	case <-time.After(limits.Reply):
		request.abandon()
		return borrowed{}, errNoConnection
	case <-ctx.Done():
		request.abandon()
		return borrowed{}, ctx.Err()
	}
}

// A connectionRequest waits for a connection of the application's pool. Its owner must receive the result or abandon it.
type connectionRequest struct {
	results <-chan connectionResult
	abandon func()
}

type connectionResult struct {
	conn *sql.Conn
	err  error
}

func (p *sqlPool) requestConnection(ctx context.Context) connectionRequest {
	results, abandoned := make(chan connectionResult), make(chan struct{})
	attempt, cancel := context.WithCancel(context.WithoutCancel(ctx))
	grace := limits.Grace
	go func() { // lib/pq ignores the context during its handshake
		defer cancel()
		conn, err := p.db.Conn(attempt)
		select {
		case results <- connectionResult{conn, err}:
		case <-abandoned:
			if err == nil {
				_ = conn.Close()
			}
		}
	}()
	return connectionRequest{results: results, abandon: func() {
		close(abandoned)
		time.AfterFunc(grace, cancel) // an earlier end would waste a connection that is being opened
	}}
}

func (p *sqlPool) put(b borrowed, isLost bool) {
	if p.keepsAsReserve(b, isLost) {
		return
	}
	if isLost && !p.isSQLite.Load() { // a connection to SQLite may hold the only copy of a database
		destroy(b.conn)
	}
	_ = b.conn.Close()
}

// keepsAsReserve needs no reserve in an unlimited pool, and has none to spare in a pool of one connection.
func (p *sqlPool) keepsAsReserve(b borrowed, isLost bool) bool {
	size := p.db.Stats().MaxOpenConnections
	sqlPools.Lock()
	defer sqlPools.Unlock()
	if p.hasReserve && !b.isReserve {
		return false
	}
	p.hasReserve = !isLost && p.reservers > 0 && size > 1
	if p.hasReserve {
		p.reserve <- b.conn
	}
	return p.hasReserve
}
