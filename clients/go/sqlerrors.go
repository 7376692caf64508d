package sierradb

import (
	"database/sql"
	"database/sql/driver"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
)

// The errors of PostgreSQL's drivers have a SQLSTATE. SQLite's drivers share only the library's messages.
var (
	// A serialization failure, a deadlock, and a lock timeout.
	contentionStates   = []string{"40001", "40P01", "55P03"}
	contentionMessages = []string{"database is locked", "database table is locked", "database schema is locked"}

	// A demoted primary, an idle timeout, too many connections, a statement timeout, and a server that stops or starts.
	unavailableStates = []string{"25006", "25P03", "53300", "57014", "57P01", "57P02", "57P03", "57P05"}
	connectionErrors  = []error{driver.ErrBadConn, sql.ErrConnDone, io.EOF, io.ErrUnexpectedEOF}

	// How CREATE TABLE IF NOT EXISTS fails if another session creates the table at the same time.
	duplicateStates = []string{"23505", "42P07", "42710"}
)

const (
	connectionStateClass = "08"
	undefinedTableState  = "42P01"
	abortedState         = "25P02"
)

// A transientError is a state of the database that a later attempt may no longer meet.
type transientError struct{ error }

func isTransient(err error) bool {
	_, ok := err.(transientError)
	return ok
}

// markTransient classifies the error of one of the client's own statements. It does not suit a handler's error, which
// may stem from any other connection.
func markTransient(err error) error {
	if err != nil && (isContention(err) || isUnavailable(err) || isMissingTable(err)) {
		return transientError{err}
	}
	return err
}

func sqlState(err error) string {
	var failure interface{ SQLState() string }
	if errors.As(err, &failure) {
		return failure.SQLState()
	}
	return ""
}

func mentions(err error, text string) bool { return err != nil && strings.Contains(err.Error(), text) }

func isContention(err error) bool {
	return slices.Contains(contentionStates, sqlState(err)) ||
		slices.ContainsFunc(contentionMessages, func(message string) bool { return mentions(err, message) })
}

func isMissingTable(err error) bool {
	return sqlState(err) == undefinedTableState || mentions(err, "no such table")
}

func isUnavailable(err error) bool {
	if state := sqlState(err); state != "" {
		return strings.HasPrefix(state, connectionStateClass) || slices.Contains(unavailableStates, state)
	}
	var network net.Error
	return errors.As(err, &network) ||
		mentions(err, "conn closed") || // pgx
		slices.ContainsFunc(connectionErrors, func(lost error) bool { return errors.Is(err, lost) })
}
