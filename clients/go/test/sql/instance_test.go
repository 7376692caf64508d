package sqltest

import (
	"context"
	"database/sql"
	"errors"
	"net/url"
	"strings"
	"sync"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

// logs holds what the client has logged during the current test.
var logs logBuffer

type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(line)
}

func (b *logBuffer) clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.text.Reset()
}

func (b *logBuffer) count(part string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.text.String(), part)
}

// start runs an instance with the current database and options, until stop is called or the test ends.
func (f *fixture) start(handler sierradb.ProjectHandler) (stop func() error) {
	ctx, cancel := context.WithCancel(f.ctx)
	db, options, ended := f.db, f.options, make(chan error, 1)
	go func() { ended <- f.store.Project(ctx, model, db, options, handler) }()
	stop = sync.OnceValue(func() error {
		cancel()
		return <-ended
	})
	f.Cleanup(func() { f.succeeds(stop()) })
	return stop
}

func (f *fixture) await(target sierradb.WaitTarget) {
	f.Helper()
	f.succeeds(f.waitFor(time.Minute, target))
}

func (f *fixture) waitFor(timeout time.Duration, target sierradb.WaitTarget) error {
	ctx, cancel := context.WithTimeout(f.ctx, timeout)
	defer cancel()
	return f.store.WaitForWith(ctx, model, f.db, target, sierradb.WaitOptions{})
}

func (f *fixture) catchUp(handler sierradb.ProjectHandler) error {
	options := f.options
	options.UntilCaughtUp = true
	return f.store.Project(f.ctx, model, f.db, options, handler)
}

func (f *fixture) reset() error { return f.store.Reset(f.ctx, model, f.db, clearApplied) }

func (f *fixture) resetWith(options sierradb.ResetOptions) error {
	return f.store.ResetWith(f.ctx, model, f.db, options, clearApplied)
}

func clearApplied(_ context.Context, tx *sql.Tx) error { return execute(tx, "DELETE FROM applied") }

func (f *fixture) eventually(what string, condition func() bool) {
	f.Helper()
	for start := time.Now(); !condition(); time.Sleep(5 * time.Millisecond) {
		if time.Since(start) > time.Minute {
			f.Fatal("timed out until", what)
		}
	}
}

// exec repeats a statement that a running instance may block.
func (f *fixture) exec(statement string, args ...any) {
	f.Helper()
	f.eventually(statement, func() bool {
		_, err := f.db.Exec(statement, args...)
		return err == nil
	})
}

// execAtomically is like exec, for several statements in one transaction.
func (f *fixture) execAtomically(statements ...string) {
	f.Helper()
	f.eventually(statements[0], func() bool {
		tx := must(f.db.Begin())
		defer tx.Rollback()
		return execute(tx, strings.Join(statements, "; ")) == nil && tx.Commit() == nil
	})
}

func (f *fixture) value(query string) (value string) {
	f.Helper()
	f.eventually(query, func() bool { return f.db.QueryRow(query).Scan(&value) == nil })
	return value
}

func (f *fixture) token() string { return f.row(model) }

func (f *fixture) row(name string) string {
	return f.value("SELECT token FROM sierradb_read_models WHERE name = '" + name + "'")
}

func (f *fixture) failsAsProjection(err error, part string) {
	f.Helper()
	f.errorSays(err, part)
	if _, ok := errors.AsType[*sierradb.ProjectionError](err); !ok {
		f.Errorf("%v is no ProjectionError", err)
	}
}

func (f *fixture) equal(got, want any) {
	f.Helper()
	if got != want {
		f.Errorf("got %v, want %v", got, want)
	}
}

// reopen replaces the fixture's pool with a pool whose connections have a further parameter.
func (f *fixture) reopen(parameter, value string) {
	address := must(url.Parse(f.source))
	parameters := address.Query()
	parameters.Set(parameter, value)
	address.RawQuery = parameters.Encode()
	f.openPool(address.String())
}

func (f *fixture) openPool(source string) {
	db := must(sql.Open(f.driver, source))
	f.Cleanup(func() { db.Close() })
	f.db, f.source = db, source
}

// fillPool leaves idle connections that have run a statement.
func (f *fixture) fillPool(count int, statement string) {
	f.db.SetMaxIdleConns(count)
	for range count {
		conn := must(f.db.Conn(f.ctx))
		defer conn.Close()
		must(conn.ExecContext(f.ctx, statement))
	}
}
