package sqltest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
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

func TestLostCheckpointNeverDoublesAReadModel(t *testing.T) {
	for _, loss := range []string{"DROP TABLE sierradb_read_models", "DELETE FROM sierradb_read_models"} {
		with(t, allDrivers, func(f *fixture) {
			ended := make(chan error)
			go func() { ended <- f.project(record) }()
			f.await(f.decide(f.stream, "A"))
			f.exec(loss)
			f.decide(f.stream, "B")
			f.failsAsProjection(<-ended, "the table applied has rows")
			f.failsAsProjection(f.catchUp(record), "call ResetWith with Tables and Filter")
			f.errorSays(f.reset(), "no checkpoint with this name")
			f.hasApplied("A")

			f.succeeds(f.resetWith(sierradb.ResetOptions{Tables: f.options.Tables, Filter: f.options.Filter}))
			f.succeeds(f.catchUp(record))
			f.hasApplied("A B")
		})
	}
}

func TestOnlyAResetAccountsForRowsBeforeTheFirstEvent(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.exec(createCheckpoints)
		f.exec("INSERT INTO sierradb_read_models VALUES ($1, '')", model)
		f.exec("INSERT INTO applied VALUES (-1, 'seed')")
		f.failsAsProjection(f.catchUp(record), "the table applied has rows")
		options := sierradb.ResetOptions{Tables: f.options.Tables, Filter: f.options.Filter}
		f.succeeds(f.store.ResetWith(f.ctx, model, f.db, options, func(context.Context, *sql.Tx) error { return nil }))
		f.succeeds(f.catchUp(record))
		f.hasApplied("seed A")
	})
}

func TestRowsThatAreRestoredBeforeTheFirstPageAreNotDoubled(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.execAtomically("DELETE FROM sierradb_read_models WHERE name = '"+model+"'", "DELETE FROM applied")
		failure := errors.New("failure")
		f.errorIs(f.catchUp(func(context.Context, *sql.Tx, sierradb.Event) error { return failure }), failure)

		f.exec("INSERT INTO applied VALUES (0, 'A')")
		f.failsAsProjection(f.catchUp(record), "the table applied has rows")
		f.hasApplied("A")
	})
}

func TestEmptiedOrMissingTableIsNoticed(t *testing.T) {
	for change, want := range map[string]string{"DELETE FROM applied": "had rows", "DROP TABLE applied": "does not exist"} {
		with(t, allDrivers, func(f *fixture) {
			ended := make(chan error)
			go func() { ended <- f.project(record) }()
			f.await(f.decide(f.stream, "A"))
			f.exec(change)
			f.failsAsProjection(f.catchUp(record), want)
			f.decide(f.stream, "B")
			f.failsAsProjection(<-ended, want)
			if change == "DROP TABLE applied" {
				f.failsAsProjection(f.reset(), want)
			}

			f.exec("CREATE TABLE IF NOT EXISTS applied " + columns)
			f.succeeds(f.reset())
			f.succeeds(f.catchUp(record))
			f.hasApplied("A B")
		})
	}
}

func TestHandlerMayEmptyItsTables(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.exec(`CREATE TABLE "Unused" ` + columns)
		f.options.Tables = []string{"APPLIED", `"Unused"`}
		handler := recordThen(func(tx *sql.Tx) error { return execute(tx, "DELETE FROM applied") })
		for _, step := range [][2]string{{"A", `["applied"]`}, {"B", "[]"}, {"C", `["applied"]`}} {
			f.decide(f.stream, step[0])
			f.succeeds(f.catchUp(handler))
			f.equal(f.row("$definition:"+model), `{"tables":["Unused","applied"],"filled":`+step[1]+
				`,"names":["A","B","C"],"prefixes":["`+f.stream+`"],"version":0}`)
		}
	})
}

func TestReadModelNeedsItsTablesAndNames(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.errorSays(f.store.Project(f.ctx, "$definition:a", f.db, f.options, record), "must not start with")

		_, other := f.addSchema()
		f.exec("CREATE TABLE " + other + ".foreign_table " + columns)
		f.exec("CREATE TABLE second " + columns)
		for want, tables := range map[string][]string{
			"needs the tables":                nil,
			"Tables must hold":                {""},
			"missing does not exist":          {"applied", "missing"},
			"must be in one schema":           {"applied", other + ".foreign_table"},
			"raise the filter's Version to 1": {"applied", "second"},
		} {
			f.options.Tables = tables
			f.errorSays(f.catchUp(record), want)
		}
		f.options.Tables, f.options.Filter.Version = []string{"applied", "second"}, 1
		f.succeeds(f.catchUp(record))
		f.options.Filter.Names = nil
		f.errorSays(f.catchUp(record), "set the filter's Names")
	})
}

func TestDeletedRowRestartsTheReadModel(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		stop := f.start(record)
		f.await(f.decide(f.stream, "A"))
		f.equal(logs.count("starts from the first event"), 1)
		f.execAtomically("DELETE FROM sierradb_read_models", "DELETE FROM applied")
		f.await(f.decide(f.stream, "B"))
		f.succeeds(stop())
		f.hasApplied("A B")
		f.succeeds(f.catchUp(record))
		f.equal(logs.count("starts from the first event"), 2)
	})
}

func TestQualifiedTablesHaveTheirOwnCheckpoint(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		position := f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		_, tenant := f.addSchema()
		tables := []string{tenant + ".applied"}
		f.exec("CREATE TABLE " + tables[0] + columns)
		f.errorSays(f.resetWith(sierradb.ResetOptions{Tables: tables}), "no checkpoint with this name")

		f.options.Tables = tables
		f.succeeds(f.catchUp(record))
		f.succeeds(f.store.WaitForWith(f.ctx, model, f.db, position, sierradb.WaitOptions{Tables: tables}))
		f.hasApplied("A A")
		f.succeeds(f.resetWith(sierradb.ResetOptions{Tables: tables}))
		rewound := f.value("SELECT token FROM " + tenant + ".sierradb_read_models WHERE name = '" + model + "'")
		f.equal(strings.HasPrefix(rewound, "@"), true)
		f.equal(f.token() == "" || strings.HasPrefix(f.token(), "@"), false)
	})
}

func TestTenantIgnoresTheCheckpointOfASharedSchema(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		position := f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		_, tenant := f.addSchema()
		f.reopen("search_path", tenant+","+f.value("SELECT current_schema()"))
		f.await(position) // the tables are still those of the shared schema

		f.exec("CREATE TABLE applied " + columns)
		f.errorIs(f.waitFor(30*time.Millisecond, position), sierradb.ErrReadModelTimeout)
		f.errorSays(f.reset(), "does not belong to the tables")
		f.succeeds(f.catchUp(record))
		f.await(position)
		f.hasApplied("A")
	})
}

// storeWithoutDefinition applies the stored events as release 0.10.0 does, with a checkpoint in the given table.
func (f *fixture) storeWithoutDefinition(checkpoints string) {
	f.exec(strings.Replace(createCheckpoints, "sierradb_read_models", checkpoints, 1))
	for page, err := range f.store.FollowWith(f.ctx, "", sierradb.FollowOptions{Filter: f.options.Filter}) {
		for _, event := range must(page, err).Events {
			f.exec("INSERT INTO applied VALUES ($1, $2)", event.Sequence, event.Name)
		}
		if page.CaughtUp {
			f.exec("INSERT INTO "+checkpoints+" VALUES ($1, $2)", model, page.Token)
			return
		}
	}
}

func TestCheckpointWithoutADefinitionKeepsItsPosition(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		position := f.decide(f.stream, "A", "D")
		f.storeWithoutDefinition("sierradb_read_models")
		f.await(position)
		f.decide(f.stream, "D")
		f.errorSays(f.catchUp(record), "raise the filter's Version to 1")
		f.options.Filter.Names, f.options.Filter.Version = []string{"A", "D"}, 1
		f.succeeds(f.catchUp(record))
		f.hasApplied("A D")
		f.equal(strings.Contains(f.row("$definition:"+model), `"filled":["applied"]`), true)
	})
}

func TestCheckpointInAnotherSchemaMovesWithTheStatementsOfTheError(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		_, other := f.addSchema()
		f.storeWithoutDefinition(other + ".sierradb_read_models")
		f.decide(f.stream, "B")
		f.options.Filter.Version = 1
		err := f.catchUp(record)
		f.failsAsProjection(err, "stop all instances")
		_, statements, _ := strings.Cut(err.Error(), "and run: ")
		must(f.db.Exec(statements))
		f.succeeds(f.catchUp(record))
		f.hasApplied("A B")
	})
}

// addRole returns a new role that may change the table applied, and has a privilege on the schema.
func (f *fixture) addRole(schemaPrivilege string) string {
	admin, role := f.db, "role_"+strings.ToLower(rand.Text())
	if _, err := admin.Exec("CREATE ROLE " + role); err != nil {
		f.Skip("needs the permission to create roles:", err)
	}
	f.Cleanup(func() { must(admin.Exec("DROP OWNED BY " + role + "; DROP ROLE " + role)) })
	f.exec("GRANT " + role + " TO CURRENT_USER")
	f.exec("GRANT " + schemaPrivilege + " ON SCHEMA " + f.value("SELECT current_schema()") + " TO " + role)
	f.exec("GRANT ALL ON applied TO " + role)
	return role
}

func TestUserWhoMayNotCreateTheCheckpointTableGetsTheStatement(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		admin, role := f.db, f.addRole("USAGE")
		f.reopen("role", role)
		f.decide(f.stream, "A")
		err := f.catchUp(record)
		f.failsAsProjection(err, "may not create")
		_, statement, _ := strings.Cut(fmt.Sprint(err), "migrations: ")
		must(admin.Exec(statement + "; GRANT SELECT, INSERT, UPDATE ON sierradb_read_models TO " + role))
		f.succeeds(f.catchUp(record))
		f.hasApplied("A")
	})
}

func TestHandlerMayChooseItsRoleAndTenant(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		admin, role := f.db, f.addRole("ALL")
		f.exec("ALTER TABLE applied ENABLE ROW LEVEL SECURITY")
		f.exec("CREATE POLICY tenant ON applied USING (current_setting('app.tenant')::int = 1)")
		asTenant := func(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
			return errors.Join(execute(tx, "SET LOCAL ROLE "+role+"; SET LOCAL app.tenant = 1"), record(ctx, tx, event))
		}

		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(asTenant)) // only the handler has the role
		f.exec("DROP TABLE sierradb_read_models; TRUNCATE applied")
		f.reopen("role", role)
		for _, name := range []string{"B", "C"} {
			f.decide(f.stream, name)
			f.succeeds(f.catchUp(asTenant))
		}
		f.db = admin
		f.hasApplied("A B C")
	})
}

// hideRows continues as a role that sees the rows of applied only after recordAsTenant. It returns the previous pool.
func (f *fixture) hideRows() *sql.DB {
	admin, role := f.db, f.addRole("ALL")
	f.exec("ALTER TABLE applied ENABLE ROW LEVEL SECURITY")
	f.exec("CREATE POLICY tenant ON applied USING (current_setting('app.tenant', true) = 'acme')")
	f.reopen("role", role)
	return admin
}

func recordAsTenant(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
	return errors.Join(execute(tx, "SET LOCAL app.tenant = 'acme'"), record(ctx, tx, event))
}

func TestLostCheckpointNeverDoublesHiddenRows(t *testing.T) {
	for _, isPartitioned := range []bool{false, true} {
		with(t, postgresDrivers, func(f *fixture) {
			if isPartitioned {
				f.exec("DROP TABLE applied; CREATE TABLE applied " + columns + " PARTITION BY LIST (name)")
				f.exec("CREATE TABLE part PARTITION OF applied DEFAULT")
			}
			admin, failure := f.hideRows(), errors.New("failure")
			f.decide(f.stream, "A")
			f.errorIs(f.catchUp(func(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
				return errors.Join(recordAsTenant(ctx, tx, event), failure) // leaves a dead row
			}), failure)
			f.succeeds(f.catchUp(recordAsTenant))
			f.exec("DROP TABLE sierradb_read_models")
			for range 2 {
				f.failsAsProjection(f.catchUp(recordAsTenant), "hidden or deleted")
			}

			options := sierradb.ResetOptions{Tables: f.options.Tables, Filter: f.options.Filter}
			f.succeeds(f.store.ResetWith(f.ctx, model, f.db, options, func(_ context.Context, tx *sql.Tx) error {
				return execute(tx, "SET LOCAL app.tenant = 'acme'; DELETE FROM applied") // keeps the storage
			}))
			f.succeeds(f.catchUp(recordAsTenant))
			f.db = admin
			f.hasApplied("A")
		})
	}
}

func TestHiddenRowsMayBelongToAnotherReadModel(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		admin := f.hideRows()
		f.decide(f.stream, "A")
		options := f.options
		options.UntilCaughtUp = true
		f.succeeds(f.store.Project(f.ctx, "other", f.db, options, recordAsTenant))

		changeDefinition := "UPDATE sierradb_read_models SET token = replace(token, $1, $2) WHERE name = '$definition:other'"
		f.exec(changeDefinition, "applied", "unrelated")
		f.failsAsProjection(f.catchUp(recordAsTenant), "hidden or deleted")
		f.exec(changeDefinition, "unrelated", "applied")
		f.succeeds(f.catchUp(recordAsTenant))
		f.db = admin
		f.hasApplied("A A")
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
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.decide(f.stream, "B", "C")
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
		f.equal(strings.HasPrefix(f.token(), ".2@"), true)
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
		f.exec("CREATE TABLE applied " + columns)
		for delay := range 300 {
			ctx, cancel := context.WithTimeout(f.ctx, time.Duration(delay)*time.Microsecond)
			f.succeeds(f.store.Project(ctx, model, f.db, f.options, record))
			cancel()
		}
		f.hasApplied("")
	})
}
