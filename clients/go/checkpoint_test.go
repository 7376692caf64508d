package sierradb

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

type silentDatabase struct{ driver.Connector }

func (silentDatabase) Connect(ctx context.Context) (driver.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestSilentDatabaseIsATransientFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := sql.OpenDB(silentDatabase{})
		defer db.Close()
		c := checkpoint{pool: openPool(db), name: "a"}
		defer c.pool.close()
		_, err := c.readPrimary(t.Context())
		equal(t, isTransient(err), true)
		errorIs(t, scriptedStore().WaitFor(t.Context(), c.name, db, Position{}), ErrReadModelTimeout)
		err = scriptedStore().Reset(within(t, time.Minute), c.name, db, func(context.Context, *sql.Tx) error { return nil })
		equal(t, errorAs[*RetryTimeoutError](t, err).OutcomeUnknown, false)
		time.Sleep(time.Minute) // lets the abandoned attempts end
	})
}

func TestLostConnectionsAreTransient(t *testing.T) {
	for err, want := range map[error]bool{
		errors.New("conn closed"):               true,
		io.ErrUnexpectedEOF:                     true,
		&net.OpError{Err: syscall.ECONNREFUSED}: true,
		errors.New("sql: database is closed"):   false,
	} {
		equal(t, isTransient(markTransient(err)), want)
	}
}
