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
	contentionStates   = []string{serializationState, "40P01", "55P03"}
	contentionMessages = []string{"database is locked", "database table is locked", "database schema is locked"}

	// A demoted primary, an idle timeout, too many connections, a statement timeout, and a server that stops or starts.
	unavailableStates = []string{readOnlyState, "25P03", "53300", "57014", "57P01", "57P02", "57P03", "57P04", "57P05"}
	connectionErrors  = []error{driver.ErrBadConn, sql.ErrConnDone, io.EOF, io.ErrUnexpectedEOF, errReadOnly, errNoConnection}

	// A closed connection of pgx, and how pgx and lib/pq refuse a server because of target_session_attrs.
	connectionMessages = []string{
		"conn closed", "read only connection", "server is in standby mode", "session is read-only", "server is in hot standby",
	}

	// How CREATE TABLE IF NOT EXISTS fails if another session creates the table at the same time.
	duplicateStates = []string{"23505", "42P07", "42710"}
)

const (
	connectionStateClass = "08"
	unsupportedState     = "0A000"
	readOnlyState        = "25006"
	invalidCursorState   = "34000"
	undefinedSchemaState = "3F000"
	serializationState   = "40001"
	forbiddenState       = "42501"
	undefinedTableState  = "42P01"
	abortedState         = "25P02"
)

// A transientError is a state of the database that a later attempt may no longer meet.
type transientError struct{ error }

func (e transientError) Unwrap() error { return e.error }

func isTransient(err error) bool {
	_, ok := err.(transientError)
	return ok
}

// markTransient classifies the error of one of the client's own statements. It does not suit a handler's error, which
// may stem from any other connection.
func markTransient(err error) error {
	if err != nil && (isContention(err) || isUnavailable(err)) {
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
	state := sqlState(err)
	return state == undefinedTableState || state == undefinedSchemaState || mentions(err, "no such table")
}

func isUnavailable(err error) bool {
	if state := sqlState(err); state != "" {
		return strings.HasPrefix(state, connectionStateClass) || slices.Contains(unavailableStates, state)
	}
	var network net.Error
	return errors.As(err, &network) ||
		slices.ContainsFunc(connectionMessages, func(message string) bool { return mentions(err, message) }) ||
		slices.ContainsFunc(connectionErrors, func(lost error) bool { return errors.Is(err, lost) })
}
