package sierradb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"
)

// The clients of all languages share this table. SQLite also accepts numbered parameters, if they appear in order.
const (
	createCheckpoints = "CREATE TABLE IF NOT EXISTS sierradb_read_models (name TEXT PRIMARY KEY, token TEXT NOT NULL)"
	insertCheckpoint  = "INSERT INTO sierradb_read_models (name, token) VALUES ($1, '') ON CONFLICT DO NOTHING"
	selectCheckpoint  = "SELECT token FROM sierradb_read_models WHERE name = $1"
	updateCheckpoint  = "UPDATE sierradb_read_models SET token = $1 WHERE name = $2 AND token = $3"

	// limitIdleTime makes PostgreSQL unlock the checkpoint of an instance that has frozen or vanished.
	limitIdleTime = "SELECT set_config('idle_in_transaction_session_timeout', '30s', true) " +
		"WHERE current_setting('idle_in_transaction_session_timeout') = '0'"

	// PostgreSQL evaluates an open cursor WITH HOLD at the commit, which this cursor's unknown setting then fails.
	forbidCommit = "DECLARE sierradb_page CURSOR WITH HOLD FOR " +
		"SELECT current_setting('a handler must not commit the transaction')"
	allowCommit = "CLOSE sierradb_page"
)

const (
	// incompleteToken is the token while the handlers of a page run. If a handler stores part of a page, the read
	// model therefore fails from then on, instead of skipping the rest of the page.
	incompleteToken = "incomplete"

	// statementTimeout detects a silent database. It exceeds the time for which a frozen instance keeps its lock.
	statementTimeout = 45 * time.Second
	// rollbackGrace lets a stopping read model end its transaction, before database/sql discards the connection.
	rollbackGrace = 2 * time.Second
)

var (
	errDatabaseSilent   = errors.New("the database has not replied")
	errCheckpointMoved  = errors.New("another instance has moved the checkpoint")
	errTransactionEnded = errors.New("a handler must not commit or roll back the transaction")
	errIncompletePage   = errors.New("a handler has ended its transaction, so only part of a page is stored; " + rebuildAdvice)
)

// A checkpoint is the row that holds a read model's token. Its methods mark the errors that are transient.
type checkpoint struct {
	db       *sql.DB
	name     string
	isSQLite bool // known after the first transaction
}

// An executor is a database or a transaction.
type executor interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// read returns the committed token, and whether the table and the row exist.
func (c *checkpoint) read(ctx context.Context) (token string, exists bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	err = c.db.QueryRowContext(ctx, selectCheckpoint, c.name).Scan(&token)
	switch {
	case errors.Is(err, sql.ErrNoRows) || isMissingTable(err):
		return "", false, nil
	case token == incompleteToken:
		return "", true, errIncompletePage
	default:
		return token, err == nil, markTransient(err)
	}
}

// load is like read, but creates what is missing. A user who may not create tables can use an existing table.
func (c *checkpoint) load(ctx context.Context) (string, error) {
	if token, exists, err := c.read(ctx); exists || err != nil {
		return token, err
	}
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	_, err := c.db.ExecContext(ctx, insertCheckpoint, c.name)
	if isMissingTable(err) {
		_, err = c.db.ExecContext(ctx, createCheckpoints)
		if err == nil || slices.Contains(duplicateStates, sqlState(err)) {
			_, err = c.db.ExecContext(ctx, insertCheckpoint, c.name)
		}
	}
	return "", markTransient(err)
}

// move replaces a token, or returns errCheckpointMoved. In a transaction, it also locks out the other instances.
func (c *checkpoint) move(ctx context.Context, on executor, from, to string) error {
	ctx, cancel := context.WithTimeout(ctx, statementTimeout)
	defer cancel()
	result, err := on.ExecContext(ctx, updateCheckpoint, to, c.name, from)
	if err != nil {
		return markTransient(err)
	}
	rows, err := result.RowsAffected()
	if err == nil && rows == 0 {
		return errCheckpointMoved
	}
	return err
}

// moveWith is like move, in one transaction with the changes of apply.
func (c *checkpoint) moveWith(ctx context.Context, from, to string, apply func(*sql.Tx) error) error {
	lifetime, cancel := withGrace(ctx, rollbackGrace)
	defer cancel()
	silence := time.AfterFunc(statementTimeout, cancel)
	defer silence.Stop()
	err := c.transact(lifetime, from, to, func(tx *sql.Tx) error {
		silence.Stop() // handlers have no time limit
		defer silence.Reset(statementTimeout)
		return apply(tx)
	})
	if err != nil && lifetime.Err() != nil {
		return transientError{errDatabaseSilent}
	}
	return err
}

func (c *checkpoint) transact(ctx context.Context, from, to string, apply func(*sql.Tx) error) error {
	tx, err := c.db.BeginTx(ctx, nil)
	if err != nil {
		return markTransient(err)
	}
	defer tx.Rollback() // has no effect after the commit

	if err := c.lock(ctx, tx, from); err != nil {
		return err
	}
	if err := apply(tx); err != nil {
		// Only the rollback shows whether a network error has hit this connection.
		if isUnavailable(tx.Rollback()) || isContention(err) {
			return transientError{err}
		}
		return err
	}
	return c.commit(ctx, tx, from, to)
}

func (c *checkpoint) lock(ctx context.Context, tx *sql.Tx, token string) error {
	if !c.isSQLite {
		_, err := tx.ExecContext(ctx, limitIdleTime+"; "+forbidCommit)
		c.isSQLite = mentions(err, "no such function")
		if err != nil && !c.isSQLite {
			return markTransient(err)
		}
	}
	return c.move(ctx, tx, token, incompleteToken)
}

// commit stores the new token and commits, unless a handler has ended or aborted the transaction.
func (c *checkpoint) commit(ctx context.Context, tx *sql.Tx, from, to string) error {
	err := c.move(ctx, tx, incompleteToken, to)
	if err == nil && !c.isSQLite {
		_, err = tx.ExecContext(ctx, allowCommit)
		err = markTransient(err)
	}
	switch {
	case err == nil:
		return markTransient(tx.Commit())
	case errors.Is(err, sql.ErrTxDone):
		return errTransactionEnded
	case errors.Is(err, errCheckpointMoved): // after a ROLLBACK in SQL, each later statement has committed itself
		return errors.Join(errIncompletePage, c.move(ctx, tx, from, incompleteToken))
	case sqlState(err) == abortedState:
		return fmt.Errorf("a handler has ignored an error of the database: %w", err)
	default:
		return err
	}
}
