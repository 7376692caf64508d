package sqltest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

const createCheckpoints = "CREATE TABLE sierradb_read_models (name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)"

// addSchema returns the name of a new schema, and that name in quotes.
func (f *fixture) addSchema() (name, quoted string) {
	name = `客户"%s'\` + rand.Text()
	quoted = `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
	if f.driver == "sqlite3" {
		f.db.SetMaxOpenConns(1)
		must(f.db.Exec("ATTACH ':memory:' AS " + quoted))
		return name, quoted
	}
	db := f.db
	must(db.Exec("CREATE SCHEMA " + quoted))
	f.Cleanup(func() { must(db.Exec("DROP SCHEMA " + quoted + " CASCADE")) })
	return name, quoted
}

func TestVanishedTableIsNotCreatedAgain(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		ended := make(chan error)
		go func() { ended <- f.project(record) }()
		f.await(f.decide(f.stream, "A"))
		f.exec("DROP TABLE sierradb_read_models")
		f.decide(f.stream, "B")
		f.errorSays(<-ended, "has vanished, probably because a migration tool")

		f.options.RequireTable = true
		f.errorSays(f.project(record), "RequireTable")
		f.hasApplied("A")

		f.exec("DELETE FROM applied")
		f.exec(createCheckpoints)
		f.succeeds(f.catchUp(record))
		f.hasApplied("A B")
	})
}

func TestDeletedRowRestartsTheReadModel(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		stop := f.start(record)
		f.await(f.decide(f.stream, "A"))
		f.equal(logs.count("starts from the first event"), 1)
		f.exec("DELETE FROM applied")
		f.exec("DELETE FROM sierradb_read_models")
		f.await(f.decide(f.stream, "B"))
		f.succeeds(stop())
		f.hasApplied("A B")
		f.succeeds(f.catchUp(record))
		f.equal(logs.count("starts from the first event"), 2)
	})
}

func TestSchemaSeparatesCheckpoints(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		position := f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		var quoted string
		f.options.Schema, quoted = f.addSchema()
		f.errorSays(f.reset(), "does not exist")
		f.succeeds(f.catchUp(record))
		f.await(position)
		f.hasApplied("A A")

		f.succeeds(f.reset())
		f.equal(f.value("SELECT token FROM "+quoted+".sierradb_read_models"), "")
		f.equal(f.token() == "", false)
		f.equal(logs.count("not in the current schema"), 0)

		f.options.Schema = "missing"
		f.errorSays(f.catchUp(record), `creating the table "missing"`)
		f.options.Schema = "a\x00"
		f.errorSays(f.catchUp(record), "Schema must be")
	})
}

func TestVisibleTableInAnotherSchemaIsUsedWithAWarning(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		_, quoted := f.addSchema()
		f.reopen("search_path", quoted+","+f.value("SELECT current_schema()"))
		f.succeeds(f.catchUp(record))
		f.hasApplied("A")
		f.equal(logs.count("not in the current schema"), 1)
	})
}

func TestSearchPathOfAHandlerEndsWithItsPage(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		_, tenant := f.addSchema()
		f.db.SetMaxOpenConns(1)
		original := f.value("SHOW search_path")
		for _, scope := range []string{"SESSION", "LOCAL"} {
			f.decide(f.stream, "B")
			f.succeeds(f.catchUp(recordThen(func(tx *sql.Tx) error {
				return execute(tx, "SET "+scope+" search_path TO "+tenant)
			})))
			f.equal(f.value("SHOW search_path"), original)
		}
		f.hasApplied("B B")
		f.succeeds(f.store.Reset(f.ctx, model, f.db, func(_ context.Context, tx *sql.Tx) error {
			return execute(tx, "SET search_path TO "+tenant)
		}))
		f.equal(f.value("SHOW search_path"), original)
	})
}

func TestResetWhileInstancesRun(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.options.Filter.Version = 3
		first, second := f.start(record), f.start(record)
		f.await(f.decide(f.stream, "A"))
		f.exec("INSERT INTO applied VALUES (0, 'wrong')")
		for range 5 {
			f.decide(f.stream, "A")
			f.succeeds(f.reset())
		}
		f.await(f.decide(f.stream, "B"))
		f.succeeds(errors.Join(first(), second()))
		f.hasApplied("A A A A A A B")
	})
}

func TestFailedResetChangesNothing(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		token, failure := f.token(), errors.New("failure")
		f.errorSays(f.store.Reset(f.ctx, "other", f.db, clearApplied), "no checkpoint with this name")
		f.errorSays(f.store.Reset(f.ctx, model, f.db, nil), "Reset needs")
		f.errorIs(f.store.Reset(f.ctx, model, f.db, func(ctx context.Context, tx *sql.Tx) error {
			panic(errors.Join(clearApplied(ctx, tx), failure))
		}), failure)
		f.hasApplied("A")
		f.equal(f.token(), token)
	})
}

func TestResetRepairsAPartlyStoredPageAndAChangedFilter(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.options.Filter.Version = 2
		f.decide(f.stream, "A", "B", "C")
		f.errorSays(f.catchUp(recordThen((*sql.Tx).Commit)), "transaction")
		f.equal(f.token(), "incomplete.2")
		f.succeeds(f.reset())
		f.succeeds(f.catchUp(record))
		f.hasApplied("A B C")

		f.options.Filter.Names = []string{"C"}
		f.succeeds(f.reset())
		f.succeeds(f.catchUp(record))
		f.hasApplied("C")
	})
}

func TestHigherVersionSupersedesAnInstanceForever(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.db.SetMaxOpenConns(3)
		stopOld := f.start(record)
		f.await(f.decide(f.stream, "A"))
		f.options.Filter.Version = 2
		f.succeeds(f.catchUp(record))
		f.eventually("the old instance warns", func() bool { return logs.count("version 2 supersedes the version 0") == 1 })
		f.eventually("the reserve is released", func() bool { return f.db.Stats().InUse == 0 })

		f.options.Filter.Version = 1
		f.errorIs(f.catchUp(record), sierradb.ErrSuperseded)
		f.succeeds(f.reset())
		f.equal(f.token(), ".2")
		f.errorIs(f.catchUp(record), sierradb.ErrSuperseded)

		f.exec("DELETE FROM sierradb_read_models")
		f.errorIs(f.waitFor(600*time.Millisecond, f.decide(f.stream, "B")), sierradb.ErrReadModelTimeout)
		f.succeeds(stopOld())
		f.hasApplied("")
	})
}

func TestBusyInstanceDoesNotDelayATakeover(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.start(func(ctx context.Context, tx *sql.Tx, _ sierradb.Event) error {
			_, err := f.store.Append(context.WithoutCancel(ctx), f.stream, sierradb.Any, sierradb.NewEvent{Name: "A"})
			return errors.Join(err, execute(tx, "SELECT pg_sleep(0.02)"))
		})
		f.await(f.decide(f.stream, "A"))
		f.options.Filter.Version = 1
		f.start(record)
		f.eventually("the version is stored", func() bool { return strings.HasSuffix(f.token(), ".1") })
	})
}

func TestStopRollsBackBeforeTheNextEvent(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A", "B", "C")
		ctx, cancel := context.WithCancel(f.ctx)
		defer cancel()
		f.succeeds(f.store.Project(ctx, model, f.db, f.options, recordThen(func(*sql.Tx) error {
			cancel()
			return nil
		})))
		f.hasApplied("")
		f.errorIs(f.project(recordThen(func(*sql.Tx) error { return f.store.Close() })), sierradb.ErrClosed)
		f.hasApplied("")
	})
}

func TestEarlyStopKeepsADatabaseInMemory(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.openPool(":memory:")
		f.db.SetMaxOpenConns(1)
		f.exec("CREATE TABLE applied (sequence BIGINT, name TEXT)")
		for delay := range 300 {
			ctx, cancel := context.WithTimeout(f.ctx, time.Duration(delay)*time.Microsecond)
			f.succeeds(f.store.Project(ctx, model, f.db, f.options, record))
			cancel()
		}
		f.hasApplied("")
	})
}
