package sqltest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"database/sql/driver"
	"net"
	"net/url"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
	"github.com/mattn/go-sqlite3"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// A proxy forwards the connections of a fixture to PostgreSQL.
type proxy struct {
	generation atomic.Int64
	mu         sync.Mutex
	sockets    []net.Conn
}

// silence keeps the existing connections open, but drops their data.
func (p *proxy) silence() { p.generation.Add(1) }

func (f *fixture) useProxy() *proxy {
	p, listener, address := &proxy{}, must(net.Listen("tcp", "127.0.0.1:0")), must(url.Parse(f.source))
	target := address.Host
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			server := must(net.Dial("tcp", target))
			p.mu.Lock()
			p.sockets = append(p.sockets, client, server)
			p.mu.Unlock()
			go p.forward(client, server, p.generation.Load())
			go p.forward(server, client, p.generation.Load())
		}
	}()
	f.Cleanup(func() {
		listener.Close()
		p.mu.Lock()
		defer p.mu.Unlock()
		for _, socket := range p.sockets {
			socket.Close()
		}
	})
	address.Host = listener.Addr().String()
	f.openPool(address.String())
	return p
}

func (p *proxy) forward(from, to net.Conn, generation int64) {
	buffer := make([]byte, 1<<16)
	for {
		count, err := from.Read(buffer)
		if generation != p.generation.Load() {
			return
		}
		if err != nil {
			to.Close()
			return
		}
		to.Write(buffer[:count])
	}
}

func TestReadOnlyConnectionsAreDiscarded(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		for _, step := range []func() error{func() error { return f.catchUp(record) }, f.reset} {
			f.decide(f.stream, "A")
			f.fillPool(3, "SET default_transaction_read_only = on")
			f.succeeds(step())
			f.equal(f.value("SHOW transaction_read_only"), "off")
		}
		f.succeeds(f.catchUp(record))
		f.hasApplied("A A")
	})
}

func TestReadOnlyConnectionLeavesAPoolOfPgx(t *testing.T) {
	with(t, []string{"pgx"}, func(f *fixture) {
		pool := must(pgxpool.New(f.ctx, f.source))
		f.Cleanup(pool.Close)
		f.db = stdlib.OpenDBFromPool(pool)
		f.exec("SET default_transaction_read_only = on")
		f.start(record)
		f.eventually("the connection is closed", func() bool { return pool.Stat().NewConnsCount() > 1 })
		f.await(f.decide(f.stream, "A"))
	})
}

// A flakyConn is a connection to SQLite that reports itself as broken at the start of one transaction.
type flakyConn struct {
	driver.Conn
	hasFailed *atomic.Bool
}

func (c flakyConn) Begin() (driver.Tx, error) {
	if !c.hasFailed.Swap(true) {
		return nil, driver.ErrBadConn
	}
	return c.Conn.Begin()
}

type flakyConnector struct {
	source    string
	hasFailed atomic.Bool
}

func (c *flakyConnector) Driver() driver.Driver { return &sqlite3.SQLiteDriver{} }

func (c *flakyConnector) Connect(context.Context) (driver.Conn, error) {
	conn, err := c.Driver().Open(c.source)
	return flakyConn{Conn: conn, hasFailed: &c.hasFailed}, err
}

func TestBrokenConnectionToSQLiteIsNotReserved(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.db = sql.OpenDB(&flakyConnector{source: f.source})
		defer f.db.Close()
		f.db.SetMaxOpenConns(2)
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.hasApplied("A")
	})
}

func TestProtocolViolationOfAHandlerIsFinal(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.decide(f.stream, "B")
		err := f.catchUp(recordThen(func(tx *sql.Tx) error { return execute(tx, "DO 'BEGIN RAISE protocol_violation; END'") }))
		f.errorSays(err, "protocol_violation")
	})
}

func TestServerThatThePoolRefusesIsRetried(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.reopen("default_transaction_read_only", "on")
		f.reopen("target_session_attrs", "read-write")
		f.start(record)
		f.eventually("the instance retries", func() bool { return logs.count("retrying the database") > 0 })
	})
}

func TestSilentConnectionsAreAbandoned(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		proxy := f.useProxy()
		f.reopen("idle_in_transaction_session_timeout", "500")
		f.db.SetMaxOpenConns(4)
		f.fillPool(4, "SELECT 1")
		f.start(record)
		f.await(f.decide(f.stream, "A"))
		proxy.silence()
		f.await(f.decide(f.stream, "B"))
		f.hasApplied("A B")
	})
}

func TestSilenceDuringAHandlersStatementIsNoticed(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		direct := f.db
		proxy := f.useProxy()
		f.decide(f.stream, "B")
		attempts := 0
		f.succeeds(f.catchUp(recordThen(func(tx *sql.Tx) error {
			var backend int
			f.succeeds(tx.QueryRow("SELECT pg_backend_pid()").Scan(&backend))
			terminate := func() { must(direct.Exec("SELECT pg_terminate_backend($1)", backend)) }
			switch attempts++; attempts {
			case 1: // the backend is gone
				proxy.silence()
				terminate()
			case 2: // the backend is idle
				proxy.silence()
				defer terminate()
			}
			return execute(tx, "SELECT 1")
		})))
		f.equal(attempts, 3)
		f.hasApplied("B")
	})
}

func TestSlowHandlerHasNoLimit(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.decide(f.stream, "B")
		attempts := 0
		f.succeeds(f.catchUp(recordThen(func(tx *sql.Tx) error {
			attempts++
			time.Sleep(limits.Handlers + 3*limits.Grace)
			_, err := tx.Exec("SELECT pg_sleep($1), 1/(current_setting('lock_timeout') = '0')::int", limits.Reply.Seconds())
			return err
		})))
		f.equal(attempts, 1)
		f.hasApplied("B")
	})
}

func TestIdleTimeoutOfTheConnectionWins(t *testing.T) {
	const setting = "idle_in_transaction_session_timeout"
	with(t, postgresDrivers, func(f *fixture) {
		for _, want := range []string{"30s", "1h", "0"} {
			if want != "30s" {
				f.reopen(setting, want)
			}
			for range 2 {
				f.decide(f.stream, "B")
				f.succeeds(f.catchUp(recordThen(func(tx *sql.Tx) error {
					var got string
					err := tx.QueryRow("SHOW " + setting).Scan(&got)
					f.equal(got, want)
					return err
				})))
			}
		}
	})
}

func TestIdleTimeoutThatTheSessionSetsLaterWins(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.db.SetMaxOpenConns(1)
		f.start(func(ctx context.Context, tx *sql.Tx, _ sierradb.Event) error {
			return execute(tx, "INSERT INTO applied SELECT count(*), current_setting('idle_in_transaction_session_timeout') FROM applied")
		})
		f.await(f.decide(f.stream, "A"))
		f.exec("SET idle_in_transaction_session_timeout = '1h'")
		f.await(f.decide(f.stream, "B"))
		f.hasApplied("30s 1h")
	})
}

func TestWaitingInstanceLeaksNoBackend(t *testing.T) {
	for _, mode := range []string{"EXCLUSIVE", "ACCESS EXCLUSIVE"} {
		with(t, postgresDrivers, func(f *fixture) {
			f.succeeds(f.catchUp(record))
			direct, application := f.db, rand.Text()
			migration := must(direct.Begin())
			defer migration.Rollback()
			f.succeeds(execute(migration, "LOCK sierradb_read_models IN "+mode+" MODE"))
			f.reopen("application_name", application)
			position := f.decide(f.stream, "A")
			f.start(record)

			waits := map[string]bool{}
			f.eventually("the instance has waited three times", func() bool {
				var count int
				var newest sql.NullString
				f.succeeds(direct.QueryRow(`SELECT count(*), max(query_start)::text FROM pg_stat_activity
					WHERE application_name = $1 AND wait_event_type = 'Lock'`, application).Scan(&count, &newest))
				if count > 2 { // the server may not have received the last cancellation
					f.Fatal(count, "backends wait")
				}
				if newest.Valid {
					waits[newest.String] = true
				}
				return len(waits) == 3
			})
			f.succeeds(migration.Rollback())
			f.await(position)
		})
	}
}
