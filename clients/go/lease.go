package sierradb

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"sync"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

var (
	errDatabaseSilent = errors.New("the database has not replied")
	errReadOnly       = errors.New("the database is read-only")
)

// A lease is one use of a connection. If PostgreSQL stays silent, the lease closes the connection's socket. A context
// cannot do that: lib/pq only asks the server to cancel the statement, and a handler may pass any context.
type lease struct {
	pool   *sqlPool
	conn   *sql.Conn
	ctx    context.Context // for the client's own statements; never ends
	socket io.Closer

	silence  *time.Timer
	stopping func() bool

	mu       sync.Mutex
	isLost   bool
	wasCut   bool
	hasEnded bool
}

// newLease starts the limit for replies. The end of ctx leaves a grace period for a rollback.
func newLease(ctx context.Context, pool *sqlPool, conn *sql.Conn) *lease {
	l := &lease{pool: pool, conn: conn, ctx: context.WithoutCancel(ctx)}
	_ = conn.Raw(func(driverConn any) error { // after an error, each statement fails as well
		l.socket = socketOf(driverConn)
		return nil
	})
	grace := limits.Grace
	l.silence = time.AfterFunc(limits.Reply, l.cut)
	l.stopping = context.AfterFunc(ctx, func() { time.AfterFunc(grace, l.cut) })
	return l
}

func (l *lease) isSQLite() bool { return l.pool.isSQLite.Load() }

// expectReplyWithin replaces the limit for replies.
func (l *lease) expectReplyWithin(limit time.Duration) { l.silence.Reset(limit) }

func (l *lease) expectNoReply() { l.silence.Stop() }

// cut makes the running statement and all later statements fail.
func (l *lease) cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.hasEnded || l.wasCut || l.socket == nil || l.isSQLite() {
		return
	}
	l.isLost, l.wasCut = true, true
	_ = l.socket.Close()
}

// discard marks the connection as lost.
func (l *lease) discard() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isLost = true
}

// classify is like markTransient, and also discards a connection that is lost.
func (l *lease) classify(err error) error {
	if isUnavailable(err) {
		l.discard()
	}
	return markTransient(err)
}

func (l *lease) end() (isLost, wasCut bool) {
	l.silence.Stop()
	l.stopping()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.hasEnded = true
	return l.isLost, l.wasCut
}

// queryRow runs a query outside a transaction, where lock_timeout cannot be set locally. If the query waits too long,
// the driver cancels it on the server, so that no backend stays behind.
func (l *lease) queryRow(ctx context.Context, query string, args []any, columns ...any) error {
	ctx, cancel := context.WithTimeout(ctx, limits.Lock)
	defer cancel()
	l.expectReplyWithin(limits.Lock + limits.Grace)
	defer l.expectReplyWithin(limits.Reply)
	err := l.conn.QueryRowContext(ctx, query, args...).Scan(columns...)
	if ctx.Err() != nil {
		l.discard()
		if err != nil {
			return transientError{errDatabaseSilent}
		}
	}
	return l.classify(err)
}
