package sqltest

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"sync"
	"testing"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

func TestRequestsThatHoldThePoolDoNotStarveTheReadModel(t *testing.T) {
	with(t, allDrivers, func(f *fixture) {
		f.db.SetMaxOpenConns(4)
		f.fillPool(4, "SELECT 1")
		stop := f.start(record)
		f.await(f.decide(f.stream, "A"))
		var requests sync.WaitGroup
		for range 12 {
			requests.Go(func() {
				conn := must(f.db.Conn(f.ctx))
				defer conn.Close()
				f.await(f.decide(f.stream, "A"))
			})
		}
		requests.Wait()
		f.succeeds(stop())
		f.eventually("the reserve is released", func() bool { return f.db.Stats().InUse == 0 })
	})
}

func TestReadModelsShareOneReserve(t *testing.T) {
	for _, size := range []int{1, 2} {
		with(t, allDrivers, func(f *fixture) {
			f.db.SetMaxOpenConns(size)
			f.start(record)
			f.start(record)
			f.await(f.decide(f.stream, "A"))
			f.hasApplied("A")
			f.eventually("only the reserve is held", func() bool { return f.db.Stats().InUse == size-1 })
		})
	}
}

func TestClosedPoolEndsTheReadModel(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.db.SetMaxOpenConns(2)
		ended := make(chan error)
		go func() { ended <- f.project(record) }()
		f.await(f.decide(f.stream, "A"))
		f.succeeds(f.db.Close())
		f.errorSays(<-ended, "database is closed")
	})
}

func TestWaitersShareTheirPolls(t *testing.T) {
	with(t, []string{"pgx"}, func(f *fixture) {
		f.exec("CREATE SEQUENCE polls")
		f.exec("CREATE VIEW sierradb_read_models AS SELECT 'bookings' AS name, left(nextval('polls')::text, 0) AS token")
		position := f.decide(f.stream, "A")
		const count = 200
		var waiters sync.WaitGroup
		for range count {
			waiters.Go(func() { f.errorIs(f.waitFor(300*time.Millisecond, position), sierradb.ErrReadModelTimeout) })
		}
		waiters.Wait()
		f.equal(f.value("SELECT last_value < 200 FROM polls"), "true")
	})
}

func TestWaitForWhatADecisionHasRead(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		newest := f.decide(f.stream+"-2", "B")
		outcome := must(sierradb.Execute(f.ctx, f.store, sierradb.ExecuteOptions{}, func(tx *sierradb.Tx) (any, error) {
			return tx.ReadMany(f.stream+"-2", f.stream, f.stream+"-3")
		}))
		f.equal(outcome.Position, sierradb.Position{Partition: sierradb.Empty, Sequence: sierradb.Empty})
		f.equal(outcome.ReadPositions[0], newest)
		f.errorSays(f.waitFor(time.Minute, outcome.Position), "pass the outcome")
		f.errorIs(f.waitFor(30*time.Millisecond, outcome), sierradb.ErrReadModelTimeout)
		f.succeeds(f.catchUp(record))
		f.await(outcome)
	})
}

// fromAnotherHistory changes the hash of the last event that a token has passed in a partition.
func fromAnotherHistory(token string, partition int64) string {
	data := must(base64.RawURLEncoding.DecodeString(token))
	_, length := binary.Uvarint(data[5:])
	end := 5 + length
	for range partition + 1 {
		next, length := binary.Uvarint(data[end:])
		if end += length; next > 0 {
			end += 4
		}
	}
	data[end-1]++
	body := data[:len(data)-crc32.Size]
	checksum := crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli))
	return base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(body, checksum))
}

func TestDivergedCheckpointFailsAWaitUntilAReset(t *testing.T) {
	with(t, sqliteDrivers, func(f *fixture) {
		passed := f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.exec("UPDATE sierradb_read_models SET token = $1 WHERE name = $2", fromAnotherHistory(f.token(), passed.Partition), model)
		f.errorIs(f.waitFor(time.Minute, passed), sierradb.ErrDiverged)
		ahead := f.decide(f.stream, "B")
		f.eventually("a timeout reports the divergence", func() bool {
			return errors.Is(f.waitFor(50*time.Millisecond, ahead), sierradb.ErrDiverged)
		})
		f.errorSays(f.catchUp(record), "call Reset")

		f.succeeds(f.reset())
		f.succeeds(f.catchUp(record))
		f.await(passed)
		f.hasApplied("A B")
	})
}

func TestWaitOnAReplica(t *testing.T) {
	with(t, postgresDrivers, func(f *fixture) {
		position := f.decide(f.stream, "A")
		f.succeeds(f.catchUp(record))
		f.reopen("default_transaction_read_only", "on")
		f.await(position)
	})
}
