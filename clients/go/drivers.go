package sierradb

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"io"
	"reflect"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// socketOf returns what interrupts a driver's read. The connection of lib/pq can itself be closed during a read.
func socketOf(driverConn any) io.Closer {
	if socket, isPgx := innerConn(pgConn(innerConn(driverConn))).(io.Closer); isPgx {
		return socket
	}
	return driverConn.(io.Closer)
}

// destroy closes a connection instead of returning it to its pool.
func destroy(conn *sql.Conn) {
	_ = conn.Raw(func(driverConn any) error {
		// If database/sql wraps a pool of pgx, closing the driver's connection only returns it to that pool.
		if inner, isPgx := innerConn(driverConn).(interface{ Close(context.Context) error }); isPgx {
			ctx, cancel := context.WithTimeout(context.Background(), limits.Grace)
			defer cancel()
			_ = inner.Close(ctx)
		}
		return driver.ErrBadConn
	})
}

// innerConn returns the result of a value's method Conn, or nil. Reflection reaches the types of pgx, which the client
// does not import. The methods' names are constants, so that the linker can still remove unused methods.
func innerConn(value any) any {
	if value == nil {
		return nil
	}
	return callGetter(reflect.ValueOf(value).MethodByName("Conn"))
}

// pgConn is like innerConn for the method PgConn.
func pgConn(value any) any {
	if value == nil {
		return nil
	}
	return callGetter(reflect.ValueOf(value).MethodByName("PgConn"))
}

func callGetter(method reflect.Value) any {
	if !method.IsValid() || method.Type().NumIn() != 0 || method.Type().NumOut() != 1 {
		return nil
	}
	return method.Call(nil)[0].Interface()
}
