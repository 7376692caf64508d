package sierradbtest_test

import (
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

func TestRandomCallsHaveTheSameResults(t *testing.T) {
	for seed := range 20 {
		tag := cryptorand.Text()
		server, memory := onServer(t, tag), inMemory(t, tag)
		var history []string
		for step := range 15 {
			got, want := randomCall(memory, seed, step), randomCall(server, seed, step)
			history = append(history, want)
			if got != want {
				t.Errorf("seed %d: got %q after\n%s", seed, got, strings.Join(history, "\n"))
				break
			}
		}
	}
}

// randomCall describes a call, its result, and the streams afterward. It reuses a few event ids.
func randomCall(f fixture, seed, step int) string {
	random := rand.New(rand.NewPCG(uint64(seed), uint64(step)))
	streams := []string{f.stream, f.other}
	var text string
	choose := func(action string) (string, sierradb.NewEvent) {
		stream, event, id := random.IntN(2), []sierradb.NewEvent{added, added, expired}[random.IntN(3)], random.IntN(6)
		if id > 2 {
			event = withID(event, 1000+10*seed+id)
		}
		text += fmt.Sprint(action, " ", stream, " ", event.Name, " ", max(0, id-2), ", ")
		return streams[stream], event
	}

	switch random.IntN(6) {
	case 0:
		stream, _ := choose("erase")
		text += fmt.Sprint(must(f.store.Erase(f.ctx, stream)))
	case 1:
		stream, event := choose("append")
		version, err := f.store.Append(f.ctx, stream, random.Int64N(5)-2, event)
		text += fmt.Sprint(version, describe(err))
	default:
		outcome, err := sierradb.Execute(f.ctx, f.store, sierradb.ExecuteOptions{}, func(tx *sierradb.Tx) (int, error) {
			for range 1 + random.IntN(3) {
				switch random.IntN(6) {
				case 0:
					stream, _ := choose("read")
					must(tx.AllowErased().Read(stream))
				case 1:
					stream, event := choose("set")
					tx.SetDeadline(stream, time.Hour, event)
				case 2:
					stream, _ := choose("cancel")
					tx.CancelDeadline(stream)
				default:
					tx.Append(choose("add"))
				}
			}
			return 0, nil
		})
		text += fmt.Sprint(outcome.Versions[f.stream], outcome.Versions[f.other], outcome.Partition, describe(err))
	}
	return fmt.Sprint(text, " => ", f.contents(f.stream), " | ", f.contents(f.other))
}
