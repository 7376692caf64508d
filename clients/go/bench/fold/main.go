// Compares decisions on a new stream of 100,000 events with a plain read of 1,000 events, and prints a fold's peak heap.
package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"log"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

const (
	length   = 100_000
	interval = 1000
	rounds   = 3 * interval // each length of the tail occurs three times
)

type item struct {
	Quantity int    `json:"quantity"`
	Note     string `json:"note"`
}

var added = sierradb.NewEvent{Name: "Added", Data: item{Quantity: 2, Note: strings.Repeat("x", 90)}}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func zero[T any]() (value T) { return value }

func evolve(quantity int, event sierradb.Event) (int, error) {
	var each item
	err := event.Decode(&each)
	return quantity + each.Quantity, err
}

func timed(action func()) time.Duration {
	start := time.Now()
	action()
	return time.Since(start)
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2].Round(10 * time.Microsecond)
}

func peakHeapOfFold(ctx context.Context, store *sierradb.Store, stream string) uint64 {
	runtime.GC()
	return must(sierradb.FoldStore(ctx, store, stream, zero[uint64], func(peak uint64, event sierradb.Event) (uint64, error) {
		if event.Version%interval != 0 {
			return peak, nil
		}
		var stats runtime.MemStats
		runtime.ReadMemStats(&stats)
		return max(peak, stats.HeapAlloc), nil
	}))
}

func main() {
	if len(os.Args) != 2 {
		log.Fatal("usage: fold URL")
	}
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	store := must(sierradb.Connect(os.Args[1]))
	short, long, page := rand.Text(), rand.Text(), slices.Repeat([]sierradb.NewEvent{added}, interval)
	for range interval { // one event in each transaction, like the tail of the long stream
		must(store.Append(ctx, short, sierradb.Any, added))
	}
	for range length / interval {
		must(store.Append(ctx, long, sierradb.Any, page...))
	}
	fmt.Printf("peak heap of a full fold: %.1f MB\n", float64(peakHeapOfFold(ctx, store, long))/(1<<20))

	var reads, parsedReads, decisions, longestTails []time.Duration
	for round := range rounds {
		decision := timed(func() {
			must(sierradb.Decide(ctx, store, func(tx *sierradb.Tx) (int, error) {
				tx.Append(long, added)
				return sierradb.Fold(tx, long, zero[int], evolve, sierradb.Snapshots{Name: "quantity", Every: interval})
			}))
		})
		decisions = append(decisions, decision)
		if round%interval >= interval-20 {
			longestTails = append(longestTails, decision)
		}
		var events []sierradb.Event
		read := timed(func() { events = must(store.Read(ctx, short)) })
		parsing := timed(func() {
			for _, event := range events {
				must(evolve(0, event))
			}
		})
		reads, parsedReads = append(reads, read), append(parsedReads, read+parsing)
	}
	fmt.Println("read of 1,000 events:", median(reads), "and with parsing:", median(parsedReads))
	fmt.Println("decision with snapshots:", median(decisions), "and with the longest tails:", median(longestTails))
}
