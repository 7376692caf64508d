package sqltest

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

// recordThen returns a handler that takes a further step after the event B.
func recordThen(step func(*sql.Tx) error) sierradb.ProjectHandler {
	return func(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
		if err := record(ctx, tx, event); err != nil || event.Name != "B" {
			return err
		}
		return step(tx)
	}
}

func execute(tx *sql.Tx, statement string) error {
	_, err := tx.Exec(statement)
	return err
}

func TestInstancesApplyEachEventOnce(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.projectUntil(func() sierradb.Position {
			for range 30 {
				f.decide(f.stream, "A")
			}
			return f.decide(f.stream, "B")
		}, record, record, record)
		f.hasApplied(strings.Repeat("A ", 30) + "B")
	})
}

func TestHandlersReceiveOnlyTheApplicationsEvents(t *testing.T) {
	for want, onDeletion := range map[string]sierradb.ProjectHandler{
		"RequestCompleted":              nil,
		"StreamErased RequestCompleted": record,
	} {
		with(t, sqliteDrivers, func(f *fixture) {
			f.options.OnDeletion, f.options.Filter.Names = onDeletion, []string{"Snapshot", "RequestCompleted"}
			f.decide(f.stream, "Secret")
			f.decide(f.stream+"~", "Snapshot")
			must(f.store.Erase(f.ctx, f.stream))
			f.decide(f.stream+"~", "Snapshot")
			f.decide(f.stream, "RequestCompleted")
			request := sierradb.ExecuteOptions{Key: f.stream + ":request", Fingerprint: []byte("body")}
			outcome := must(sierradb.Execute(f.ctx, f.store, request, func(*sierradb.Tx) (int, error) { return 0, nil }))
			f.projectUntil(at(outcome.Position), record)
			f.hasApplied(want)
		})
	}
}

func TestDeletionsNeedNoPrefix(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		name := rand.Text()
		f.options.Filter, f.options.AllowExpired = sierradb.Filter{Names: []string{name}}, true
		f.options.OnDeletion = func(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
			if !strings.Contains(string(event.Payload), f.stream) {
				return nil
			}
			return record(ctx, tx, event)
		}
		f.decide(f.stream, name)
		f.trim(f.stream)
		f.projectUntil(at(f.decide(f.stream, "StreamErased", name)), record)
		f.hasApplied("StreamTrimmed " + name)
	})
}

// connectAs replaces the fixture's store with that of a new user.
func (f *fixture) connectAs(rules ...any) {
	name := rand.Text()
	admin := f.client.WithTimeout(time.Minute)
	must(admin.Do(f.ctx, append([]any{"ACL", "SETUSER", name, "on", ">secret"}, rules...)...).Result())
	f.Cleanup(func() { must(admin.Do(context.Background(), "ACL", "DELUSER", name).Result()) })
	store := must(sierradb.Connect(strings.Replace(f.url, "://", "://"+name+":secret@", 1)))
	f.Cleanup(func() { f.succeeds(store.Close()) })
	f.store = store
}

func TestDeletionsNeedAPrefixOrThePermissionToReadTheTombstones(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.erase(f.stream)
		f.connectAs("+@all", "~"+f.stream+"*")
		f.options.OnDeletion, f.options.AllowExpired = record, true // other tests trim their streams
		f.succeeds(f.catchUp(record))
		f.hasApplied("StreamErased")

		f.options.Filter.Prefixes, f.options.Filter.Version = nil, 1
		f.failsAsProjection(f.catchUp(record), "let the user read the stream $erased")
	})
}

func TestWaitFor(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		timesOut := func(position sierradb.Position) {
			ctx, cancel := context.WithTimeout(f.ctx, 30*time.Millisecond)
			defer cancel()
			f.errorIs(f.store.WaitFor(ctx, model, f.db, position), sierradb.ErrReadModelTimeout)
		}
		f.errorSays(f.store.WaitFor(f.ctx, model, f.db, f.decide(f.stream)), "pass the outcome")
		excluded := f.decide("other-"+f.stream, "A")
		timesOut(excluded)
		f.projectUntil(at(excluded), record)

		uncommitted := f.decide(f.stream, "B")
		f.projectUntil(at(uncommitted), recordThen(func(*sql.Tx) error {
			timesOut(uncommitted)
			return nil
		}))
		f.hasApplied("B")
	})
}

func TestFailureRollsThePageBack(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		last := f.decide(f.stream, "A", "B", "C")
		webhook := &net.OpError{Op: "read", Err: io.EOF}
		for _, step := range []func(*sql.Tx) error{
			func(*sql.Tx) error { return webhook },
			func(*sql.Tx) error { panic(webhook) },
			func(tx *sql.Tx) error { return errors.Join(execute(tx, "DELETE FROM missing"), webhook) },
		} {
			err := f.project(recordThen(step))
			f.errorIs(err, webhook)
			if failure, ok := errors.AsType[*sierradb.ProjectionError](err); !ok || failure.Event.Name != "B" {
				f.Errorf("the error %v lacks its event", err)
			}
		}
		f.errorIs(f.project(recordThen((*sql.Tx).Rollback)), sql.ErrTxDone)
		f.projectUntil(at(last), record)
		f.hasApplied("A B C")
	})
}

func TestPartlyStoredPageStopsTheReadModel(t *testing.T) {
	stopsAfter := func(step func(*sql.Tx) error) func(*fixture) {
		return func(f *fixture) {
			f.decide(f.stream, "A", "B", "C")
			f.errorSays(f.project(recordThen(step)), "transaction")
			f.errorSays(f.project(record), "Reset, or rebuild the read model under a new name")
		}
	}
	with(t, sqliteDrivers, stopsAfter((*sql.Tx).Commit))
	with(t, allDrivers, stopsAfter(func(tx *sql.Tx) error { return execute(tx, "ROLLBACK") }))
}

func TestPostgresRefusesTheCommitOfAHandler(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.options.UntilCaughtUp = true
		f.decide(f.stream, "A", "B", "C")
		f.errorSays(f.project(recordThen((*sql.Tx).Commit)), "must not commit")
		f.succeeds(f.project(record))
		f.hasApplied("A B C")
	})
}

func TestIgnoredErrorIsReported(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		f.decide(f.stream, "A", "B")
		f.errorSays(f.project(recordThen(func(tx *sql.Tx) error {
			_ = execute(tx, "SELECT 1/0")
			return nil
		})), "ignored an error")
		f.hasApplied("")
	})
}

func TestTemporaryFailuresAreRetried(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		statements := []string{
			"SELECT pg_terminate_backend(pg_backend_pid()), pg_sleep(60)",
			"DO 'BEGIN RAISE deadlock_detected; END'",
			"DO 'BEGIN RAISE serialization_failure; END'",
			"SELECT 1/(current_setting('idle_in_transaction_session_timeout') = '30s')::int",
		}
		f.projectUntil(at(f.decide(f.stream, "A", "B")), recordThen(func(tx *sql.Tx) error {
			statement := statements[0]
			if len(statements) > 1 {
				statements = statements[1:]
			}
			return execute(tx, statement)
		}))
		f.hasApplied("A B")
	})
}

func TestChangedFilterNeedsANewNameOrVersion(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.projectUntil(at(f.decide(f.stream, "A")), record)
		f.options.Filter.Names = []string{"B"}
		f.errorSays(f.project(record), "belongs to another filter")
		f.options.Filter.Version = 1
		f.projectUntil(at(f.decide(f.stream, "A", "B")), record)
		f.hasApplied("A B")
	})
}

func TestCommitThatAReaderBlocksIsRetried(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		var reader *sql.Rows
		f.projectUntil(at(f.decide(f.stream, "A", "B")), recordThen(func(*sql.Tx) error {
			if reader != nil {
				return reader.Close()
			}
			reader = must(f.db.Query("SELECT name FROM sqlite_master"))
			reader.Next()
			return reader.Err()
		}))
		f.hasApplied("A B")
	})
}
