package sqltest

import (
	"context"
	"database/sql"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

// recordSetting returns a handler that records an expression, and then runs a statement.
func recordSetting(expression, statement string) sierradb.ProjectHandler {
	return func(_ context.Context, tx *sql.Tx, _ sierradb.Event) error {
		return execute(tx, "INSERT INTO applied SELECT count(*), "+expression+" FROM applied; "+statement)
	}
}

func TestReservedConnectionIsResetBetweenTransactions(t *testing.T) {
	for _, isExhausted := range []bool{false, true} {
		with(t, []string{"pgx"}, func(f *fixture) {
			direct := f.db
			config := must(pgx.ParseConfig(f.source))
			config.RuntimeParams["app.tenant"] = "house"
			f.db = stdlib.OpenDB(*config, stdlib.OptionResetSession(func(ctx context.Context, conn *pgx.Conn) error {
				_, err := conn.Exec(ctx, "RESET ALL")
				return err
			}))
			defer f.db.Close()
			f.db.SetMaxOpenConns(2)
			if isExhausted {
				defer must(f.db.Conn(f.ctx)).Close()
			}
			stop := f.start(recordSetting("current_setting('app.tenant')", "SET app.tenant = 'acme'"))
			for range 4 {
				f.await(f.decide(f.stream, "A"))
			}
			f.succeeds(stop())
			f.db = direct
			f.hasApplied("house house house house")
		})
	}
}

func TestReservedConnectionEndsWithItsLifetime(t *testing.T) {
	for _, requests := range []int{0, 4} {
		with(t, postgresDrivers, func(f *fixture) {
			direct := f.db
			f.openPool(f.source)
			db := f.db
			db.SetMaxOpenConns(2)
			db.SetConnMaxLifetime(20 * time.Millisecond)
			f.start(recordSetting("pg_backend_pid()", ""))
			f.db = direct

			var load sync.WaitGroup
			defer load.Wait()
			ctx, stop := context.WithCancel(f.ctx)
			defer stop()
			for range requests {
				load.Go(func() {
					for ctx.Err() == nil {
						_, _ = db.Exec("SELECT pg_sleep(0.005)")
					}
				})
			}
			f.await(f.decide(f.stream, "A"))
			f.eventually("three backends have applied pages", func() bool {
				f.await(f.decide(f.stream, "A"))
				return f.value("SELECT count(DISTINCT name) >= 3 FROM applied") == "true"
			})
		})
	}
}

func TestReservedConnectionKeepsADatabaseInMemory(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.openPool(":memory:")
		f.db.SetMaxOpenConns(2)
		f.exec("CREATE TABLE applied " + columns)
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.hasApplied("A")
	})
}
