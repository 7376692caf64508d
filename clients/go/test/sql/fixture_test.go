// Package sqltest tests read models with real SQL drivers.
package sqltest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"
	"github.com/redis/go-redis/v9"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

const (
	model   = "bookings"
	columns = "(sequence BIGINT, name TEXT)"
)

var (
	postgresDrivers = []string{"pgx", "postgres"}
	sqliteDrivers   = []string{"sqlite3"}
	allDrivers      = []string{"sqlite3", "pgx", "postgres"}
)

func TestMain(m *testing.M) {
	slog.SetDefault(slog.New(slog.NewTextHandler(&logs, nil)))
	limits.Lock, limits.Reply, limits.Commit = 300*time.Millisecond, time.Second, 2*time.Second
	limits.Grace, limits.Handlers, limits.Probe = 200*time.Millisecond, 200*time.Millisecond, 100*time.Millisecond
	os.Exit(m.Run())
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// A fixture has a database with the table applied, and unused streams with a common prefix and tag.
type fixture struct {
	*testing.T
	ctx     context.Context
	store   *sierradb.Store
	client  *redis.Client
	db      *sql.DB
	url     string
	driver  string
	source  string // of db
	stream  string
	options sierradb.ProjectOptions
}

func with(t *testing.T, drivers []string, test func(*fixture)) {
	address, _, _ := strings.Cut(os.Getenv("STORE_URL"), ",")
	if address == "" {
		t.Skip("needs a server in STORE_URL")
	}
	for _, driver := range drivers {
		t.Run(driver, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()
			f := &fixture{T: t, ctx: ctx, url: address, driver: driver, stream: "account-{" + rand.Text() + "}"}
			f.db, f.source = openDatabase(t, driver)
			logs.clear()
			f.store, f.client = must(sierradb.Connect(address)), redis.NewClient(must(redis.ParseURL(address)))
			t.Cleanup(func() { f.succeeds(errors.Join(f.store.Close(), f.client.Close())) })
			f.options.Filter = sierradb.Filter{Prefixes: []string{f.stream}, Names: []string{"A", "B", "C"}}
			f.options.Tables = []string{"applied"}
			must(f.db.Exec("CREATE TABLE applied " + columns))
			test(f)
		})
	}
}

func openDatabase(t *testing.T, driver string) (*sql.DB, string) {
	if driver == "sqlite3" {
		source := filepath.Join(t.TempDir(), "model.db") + "?_busy_timeout=1"
		db := must(sql.Open(driver, source))
		t.Cleanup(func() { db.Close() })
		return db, source
	}
	if os.Getenv("POSTGRES_URL") == "" {
		t.Skip("needs a database in POSTGRES_URL")
	}
	address, schema := must(url.Parse(os.Getenv("POSTGRES_URL"))), "test_"+strings.ToLower(rand.Text())
	parameters := address.Query()
	parameters.Set("sslmode", "disable")
	parameters.Set("search_path", schema)
	if driver == "postgres" { // the two drivers cover two isolation levels
		parameters.Set("default_transaction_isolation", "serializable")
	}
	address.RawQuery = parameters.Encode()
	db := must(sql.Open(driver, address.String()))
	must(db.Exec("CREATE SCHEMA " + schema))
	t.Cleanup(func() {
		must(db.Exec("DROP SCHEMA " + schema + " CASCADE"))
		db.Close()
	})
	return db, address.String()
}

func record(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
	_, err := tx.ExecContext(ctx, "INSERT INTO applied VALUES ($1, $2)", event.Sequence, event.Name)
	return err
}

// decide appends events in one transaction, which no page splits.
func (f *fixture) decide(stream string, names ...string) sierradb.Position {
	return must(sierradb.Execute(f.ctx, f.store, sierradb.ExecuteOptions{}, func(tx *sierradb.Tx) (int, error) {
		for _, name := range names {
			tx.Append(stream, sierradb.NewEvent{Name: name, Data: map[string]int{"result": 1}})
		}
		return 0, nil
	})).Position
}

func (f *fixture) trim(stream string) {
	must(f.client.WithTimeout(time.Minute).Do(f.ctx, "ETRIM", stream, "ALL").Result())
	time.Sleep(2 * time.Millisecond) // a trim in the millisecond of a consumer's start counts as later
}

func (f *fixture) project(handler sierradb.ProjectHandler) error {
	return f.store.Project(f.ctx, model, f.db, f.options, handler)
}

// projectUntil runs an instance for each handler, until the read model shows the position that write returns.
func (f *fixture) projectUntil(write func() sierradb.Position, handlers ...sierradb.ProjectHandler) {
	f.Helper()
	var instances sync.WaitGroup
	defer instances.Wait()
	ctx, stop := context.WithCancel(f.ctx)
	defer stop()
	for _, handler := range handlers {
		instances.Go(func() {
			defer stop()
			f.succeeds(f.store.Project(ctx, model, f.db, f.options, handler))
		})
	}
	f.succeeds(f.store.WaitFor(ctx, model, f.db, write()))
}

func at(position sierradb.Position) func() sierradb.Position {
	return func() sierradb.Position { return position }
}

func (f *fixture) hasApplied(want string) {
	f.Helper()
	var got string
	query := "SELECT coalesce(string_agg(name, ' ' ORDER BY sequence), '') FROM applied"
	f.succeeds(f.db.QueryRow(query).Scan(&got))
	if got != want {
		f.Errorf("applied %q, want %q", got, want)
	}
}

func (f *fixture) succeeds(err error) {
	f.Helper()
	f.errorIs(err, nil)
}

func (f *fixture) errorIs(err, want error) {
	f.Helper()
	if !errors.Is(err, want) {
		f.Errorf("got the error %v, want %v", err, want)
	}
}

func (f *fixture) errorSays(err error, part string) {
	f.Helper()
	if err == nil || !strings.Contains(err.Error(), part) {
		f.Errorf("the error %v lacks %q", err, part)
	}
}
