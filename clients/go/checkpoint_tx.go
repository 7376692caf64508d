package sierradb

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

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
func (c *checkpoint) transact(ctx context.Context, work func(*checkpointTx) error) error {
	return c.pool.use(ctx, func(l *lease) error { return c.transactOn(l, work) })
}

func (c *checkpoint) transactOn(l *lease, work func(*checkpointTx) error) error {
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
	return t.noteMissingTable(t.lease.classify(err))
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

func (t *checkpointTx) queryRow(query string, args []any, columns ...any) error {
	t.lease.expectReplyWithin(limits.Reply)
	return t.classify(t.tx.QueryRowContext(t.lease.ctx, query, args...).Scan(columns...))
}

// insert adds the missing row, and the checkpoint table if necessary. It returns errCheckpointMoved if another call has
// been faster.
func (t *checkpointTx) insert(token string) error {
	if !t.isFound {
		if err := t.createTable(); err != nil {
			return err
		}
	}
	inserted, err := t.exec(insertCheckpoint, t.name, token)
	if err != nil {
		return err
	}
	if inserted == 0 {
		return errCheckpointMoved
	}
	_, err = t.exec(forgetDefinition, definitionPrefix+t.name) // which may have survived its token
	return err
}

func (t *checkpointTx) createTable() error {
	statement := fmt.Sprintf(createCheckpoints, t.table())
	switch _, err := t.tx.ExecContext(t.lease.ctx, statement); {
	case err == nil:
		return nil
	case slices.Contains(duplicateStates, sqlState(err)):
		return errCheckpointMoved
	case sqlState(err) == forbiddenState:
		return projectionError("the user may not create the checkpoint table (%w). Add this to your migrations: %s", err, statement)
	default:
		return t.classify(fmt.Errorf("creating the table %s: %w", t.table(), err))
	}
}

// lock locks out the other instances, and returns the token. Above READ COMMITTED, busy instances can make each wait
// for the row fail, so the next transaction then locks the table.
func (t *checkpointTx) lock() (storedToken, error) {
	if _, err := t.exec(lockCheckpoint, t.name); err != nil {
		t.hasLostARace = sqlState(err) == serializationState
		return storedToken{}, err
	}
	return t.selectRows(t.lease, t.schema, probe{}, t.queryRow)
}

// inspect returns the checkpoint and the tables that have rows. The row must be locked: a statement that waited for the
// row would hold the locks of the tables, and deadlock with a reset that truncates them.
func (t *checkpointTx) inspect() (stored storedToken, filled []string, err error) {
	p := newProbe(t.tables.probed())
	stored, err = t.selectRows(t.lease, t.schema, p, t.queryRow)
	return stored, p.filled(), err
}

// hasVisibleRows takes the error of a table's security policy for an empty table, because only the handler may set what
// the policy needs.
func (t *checkpointTx) hasVisibleRows(each table) (hasRows bool, err error) {
	if !each.HasRowSecurity {
		err = t.queryRow("SELECT "+each.probe(), nil, &hasRows)
		return hasRows, err
	}
	if err := t.execOnPostgres("SAVEPOINT sierradb_probe"); err != nil {
		return false, err
	}
	if err := t.queryRow("SELECT "+each.probe(), nil, &hasRows); isTransient(err) {
		return false, err
	}
	return hasRows, t.execOnPostgres("ROLLBACK TO sierradb_probe")
}

// occupiesStorage reports whether a table in PostgreSQL has pages, which can also hold only deleted rows.
func (t *checkpointTx) occupiesStorage(each table) (isUsed bool, err error) {
	err = t.queryRow(selectOccupiesStorage, []any{each.qualified()}, &isUsed)
	return isUsed, err
}

// mayShare reports whether another read model of a PostgreSQL schema records the table, or has yet to record its tables.
func (t *checkpointTx) mayShare(each table) (bool, error) {
	var text string
	if err := t.queryRow(fmt.Sprintf(selectCheckpointRows, t.table()), nil, &text); err != nil {
		return false, err
	}
	var rows map[string]string
	if err := json.Unmarshal([]byte(text), &rows); err != nil {
		return false, err
	}
	for name, token := range rows {
		if name == t.name || strings.HasPrefix(name, definitionPrefix) {
			continue
		}
		recorded := parseDefinition(rows[definitionPrefix+name], token)
		if recorded == nil || slices.Contains(recorded.Tables, each.Name) {
			return true, nil
		}
	}
	return false, nil
}

// define stores a definition with the read model's tables, unless it is the recorded one.
func (t *checkpointTx) define(d definition, filled []string, recorded *definition) error {
	text := d.withTables(t.tables.names(), filled).encode()
	if recorded != nil && recorded.encode() == text {
		return nil
	}
	_, err := t.exec(storeDefinition, definitionPrefix+t.name, text)
	return err
}

// move replaces a token and locks out the other instances, or returns errCheckpointMoved.
func (t *checkpointTx) move(from, to string) error {
	rows, err := t.exec(updateCheckpoint, to, t.name, from)
	if err == nil && rows == 0 {
		return errCheckpointMoved
	}
	return err
}

// beginMove is like move, for a change that finishMove completes.
func (t *checkpointTx) beginMove(from, to string) error { return t.move(from, incompleteToken(to)) }

// finishMove calls the application's code, and returns the tables that then have rows. It fails if that code has ended
// or aborted the transaction.
func (t *checkpointTx) finishMove(ctx context.Context, from, to string, apply func(*sql.Tx) error) ([]string, error) {
	if err := t.execOnPostgres(t.settings.beforeHandlers()); err != nil {
		return nil, err
	}
	if err := t.runHandlers(ctx, apply); err != nil {
		return nil, err
	}

	p := newProbe(t.tables.probed())
	err := t.execOnPostgres(t.settings.afterHandlers())
	if err == nil {
		update := fmt.Sprintf(updateCheckpoint, t.table()) + " RETURNING 1" + p.columns()
		err = t.queryRow(update, []any{to, t.name, incompleteToken(to)}, append([]any{new(int)}, p.targets()...)...)
	}
	switch {
	case errors.Is(err, sql.ErrTxDone):
		return nil, errTransactionEnded
	case errors.Is(err, sql.ErrNoRows) || sqlState(err) == invalidCursorState:
		// After a ROLLBACK in SQL, each later statement has committed itself.
		t.lease.discard()
		return nil, errors.Join(errIncompletePage, t.beginMove(from, to))
	case sqlState(err) == abortedState:
		return nil, fmt.Errorf("a handler has ignored an error of the database: %w", err)
	case isMissingTable(err): // a retry would not help
		return nil, fmt.Errorf("a handler has dropped a table of the read model: %w", err)
	default:
		return p.filled(), err
	}
}

func incompleteToken(token string) string {
	return withVersion(incompletePosition, filterVersionOf(token))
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
