package sierradb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// incompletePosition is stored while the handlers of a page run. If a handler stores part of a page, the read model
// therefore fails from then on, instead of skipping the rest of the page.
const incompletePosition = "incomplete"

var (
	errCheckpointMoved  = errors.New("another instance has moved the checkpoint")
	errTransactionEnded = errors.New("a handler must not commit or roll back the transaction")
	errIncompletePage   = errors.New("a handler has ended its transaction, so only part of a page is stored; " + rebuildAdvice)
)

// A checkpointTx is a transaction that changes a checkpoint.
type checkpointTx struct {
	*checkpoint
	lease *lease
	tx    *sql.Tx
}

// transact commits unless work fails.
func (c *checkpoint) transact(l *lease, work func(*checkpointTx) error) error {
	tx, err := l.conn.BeginTx(l.ctx, nil)
	if sqlState(err) == unsupportedState { // lib/pq begins with READ WRITE, which a standby rejects
		err = errReadOnly
	}
	if err != nil {
		return l.classify(err)
	}
	defer tx.Rollback() // if a handler ends its goroutine

	t := &checkpointTx{checkpoint: c, lease: l, tx: tx}
	if err = t.prepare(); err == nil {
		err = work(t)
	}
	if err != nil {
		return t.rollBack(err)
	}
	l.expectReplyWithin(limits.Commit)
	return l.classify(tx.Commit())
}

func (t *checkpointTx) prepare() error {
	if t.lease.isSQLite() {
		return nil
	}
	if t.hasLostARace {
		t.hasLostARace = false
		if err := t.settings.lockBeforeSnapshot(t.lease, t.tx, t.table()); err != nil {
			return t.classify(err)
		}
	}
	return t.classify(t.settings.apply(t.lease, t.tx))
}

// rollBack returns the error that has caused the rollback. Only the rollback shows whether a handler's network error
// has hit this connection.
func (t *checkpointTx) rollBack(cause error) error {
	t.lease.expectReplyWithin(limits.Reply)
	err := t.tx.Rollback()
	if err != nil {
		t.lease.discard()
	}
	if isUnavailable(err) && !isTransient(cause) && !errors.Is(cause, errIncompletePage) {
		return transientError{cause}
	}
	return cause
}

func (t *checkpointTx) classify(err error) error {
	return t.explainMissingTable(t.lease, t.lease.classify(err))
}

// exec runs a statement on the checkpoint table, and returns the number of changed rows.
func (t *checkpointTx) exec(statement string, args ...any) (int64, error) {
	t.lease.expectReplyWithin(limits.Reply)
	result, err := t.tx.ExecContext(t.lease.ctx, fmt.Sprintf(statement, t.table()), args...)
	if err != nil {
		return 0, t.classify(err)
	}
	return result.RowsAffected()
}

func (t *checkpointTx) execOnPostgres(statements string) error {
	if t.lease.isSQLite() {
		return nil
	}
	_, err := t.tx.ExecContext(t.lease.ctx, statements)
	return t.lease.classify(err)
}

// lock locks out the other instances, and returns the token. Above READ COMMITTED, busy instances can make each wait
// for the row fail, so the next transaction then locks the table.
func (t *checkpointTx) lock() (stored storedToken, err error) {
	if _, err := t.exec(lockCheckpoint, t.name); err != nil {
		t.hasLostARace = sqlState(err) == serializationState
		return stored, err
	}
	var token sql.NullString
	err = t.tx.QueryRowContext(t.lease.ctx, t.selectStatement(t.lease), t.name).Scan(&token, &stored.isReadOnly)
	stored.token, stored.exists = token.String, token.Valid
	return stored, t.classify(err)
}

// move replaces a token and locks out the other instances, or returns errCheckpointMoved.
func (t *checkpointTx) move(from, to string) error {
	rows, err := t.exec(updateCheckpoint, to, t.name, from)
	if err == nil && rows == 0 {
		return errCheckpointMoved
	}
	return err
}

// moveWith is like move, and also calls the application's code. It fails if that code has ended or aborted the
// transaction.
func (t *checkpointTx) moveWith(ctx context.Context, from, to string, apply func(*sql.Tx) error) error {
	incomplete := withVersion(incompletePosition, filterVersionOf(to))
	if err := t.move(from, incomplete); err != nil {
		return err
	}
	if err := t.execOnPostgres(t.settings.beforeHandlers()); err != nil {
		return err
	}
	if err := t.runHandlers(ctx, apply); err != nil {
		return err
	}

	err := t.move(incomplete, to)
	if err == nil {
		err = t.execOnPostgres(t.settings.afterHandlers())
	}
	switch {
	case errors.Is(err, sql.ErrTxDone):
		return errTransactionEnded
	case errors.Is(err, errCheckpointMoved): // after a ROLLBACK in SQL, each later statement has committed itself
		t.lease.discard()
		return errors.Join(errIncompletePage, t.move(from, incomplete))
	case sqlState(err) == abortedState:
		return fmt.Errorf("a handler has ignored an error of the database: %w", err)
	default:
		return err
	}
}

func (t *checkpointTx) runHandlers(ctx context.Context, apply func(*sql.Tx) error) error {
	t.lease.expectNoReply()
	if !t.lease.isSQLite() {
		defer watchBackend(ctx, t.lease, t.settings.backend)()
	}
	defer t.lease.expectReplyWithin(limits.Reply)
	err := apply(t.tx)
	if isContention(err) || sqlState(err) == readOnlyState {
		return t.lease.classify(err)
	}
	return err
}
