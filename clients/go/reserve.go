package sierradb

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// renewReserve returns the connection that serves as the reserve for one use. database/sql resets a session and ends a
// lifetime only if the connection passes through the pool, so the reserve is exchanged for a free connection. Without a
// free connection, a returned reserve would go to a request, so renewReserve calls the driver's hooks instead.
func (p *sqlPool) renewReserve(ctx context.Context, reserve *sql.Conn) (*sql.Conn, error) {
	if p.isInMemory.Load() {
		return reserve, resetSession(ctx, reserve)
	}
	if stats := p.db.Stats(); stats.InUse >= stats.MaxOpenConnections {
		p.exchangeWhenFree(ctx)
	} else if conn := p.awaitConnection(ctx, limits.Exchange); conn != nil {
		_ = reserve.Close()
		return conn, nil
	}
	return reserve, resetSession(ctx, reserve)
}

// exchangeWhenFree joins the pool's queue, so that the lifetime also applies in a pool that always has waiting requests.
func (p *sqlPool) exchangeWhenFree(ctx context.Context) {
	if p.isExchanging.Swap(true) {
		return
	}
	go func() {
		defer p.isExchanging.Store(false)
		conn := p.awaitConnection(context.WithoutCancel(ctx), limits.Reply)
		if conn == nil {
			return
		}
		select {
		case reserve := <-p.reserve:
			p.put(borrowed{conn: conn, isReserve: true}, false)
			_ = reserve.Close()
		default: // the reserve is in use, and a request may need the connection
			_ = conn.Close()
		}
	}()
}

// awaitConnection returns nil after an error or the limit.
func (p *sqlPool) awaitConnection(ctx context.Context, limit time.Duration) *sql.Conn {
	request := p.requestConnection(ctx)
	select {
	case r := <-request.results:
		return r.conn
	case <-time.After(limit):
	case <-ctx.Done():
	}
	request.abandon()
	return nil
}

// resetSession does what database/sql does between two uses of a connection. After an error, the connection is closed.
func resetSession(ctx context.Context, conn *sql.Conn) error {
	ctx, cancelAfterGrace := withGrace(ctx, limits.Grace)
	defer cancelAfterGrace()
	ctx, cancel := context.WithTimeout(ctx, limits.Reply)
	defer cancel()
	return conn.Raw(func(driverConn any) error {
		if validator, ok := driverConn.(driver.Validator); ok && !validator.IsValid() {
			return driver.ErrBadConn
		}
		if resetter, ok := driverConn.(driver.SessionResetter); ok {
			if err := resetter.ResetSession(ctx); errors.Is(err, driver.ErrBadConn) {
				return err
			}
		}
		return nil
	})
}
