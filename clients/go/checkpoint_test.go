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
)

type silentDatabase struct{ driver.Connector }

func (silentDatabase) Connect(ctx context.Context) (driver.Conn, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestSilentDatabaseIsATransientFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := checkpoint{db: sql.OpenDB(silentDatabase{}), name: "a"}
		defer c.db.Close()
		_, err := c.load(t.Context())
		equal(t, isTransient(err), true)
		equal(t, isTransient(c.moveWith(t.Context(), "", "T", nil)), true)
		errorIs(t, scriptedStore().WaitFor(t.Context(), c.name, c.db, Position{}), ErrReadModelTimeout)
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
