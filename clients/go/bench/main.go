// Prints the decisions per second of one goroutine, through this client or through plain go-redis commands.
//
// A decision reads one of the existing streams cart-0 to cart-19999, parses each payload, and appends one event.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

const (
	usage   = "usage: decide URL client|plain SECONDS"
	streams = 20_000
)

type item struct {
	SKU      string `json:"sku"`
	Quantity int    `json:"quantity"`
	Note     string `json:"note"`
}

var added = item{SKU: "A-17", Quantity: 2, Note: strings.Repeat("x", 90)}

func decideWithClient(ctx context.Context, store *sierradb.Store, stream string) (int, error) {
	return sierradb.Decide(ctx, store, func(tx *sierradb.Tx) (int, error) {
		events, err := tx.Read(stream)
		if err != nil {
			return 0, err
		}
		quantity := 0
		for _, event := range events {
			var each item
			if err := event.Decode(&each); err != nil {
				return 0, err
			}
			quantity += each.Quantity
		}
		tx.Append(stream, sierradb.NewEvent{Name: "Added", Data: added})
		return quantity, nil
	})
}

func decideWithCommands(ctx context.Context, client *redis.Client, stream string) (int, error) {
	page, err := client.Do(ctx, "ESCAN", stream, 0, "+", "COUNT", 1000,
		"FIELDS", 3, "stream_version", "event_name", "payload").Result()
	if err != nil {
		return 0, err
	}
	var version any = "empty"
	quantity := 0
	for _, row := range page.(map[any]any)["events"].([]any) {
		fields := row.([]any)
		var each item
		if err := json.Unmarshal([]byte(fields[2].(string)), &each); err != nil {
			return 0, err
		}
		version = fields[0]
		quantity += each.Quantity
	}
	payload, err := json.Marshal(added)
	if err != nil {
		return 0, err
	}
	id := fmt.Sprintf("%08x-0000-4000-8000-%012x", rand.Uint32(), rand.Uint64N(1<<48))
	err = client.Do(ctx, "EAPPEND", stream, "Added", "PAYLOAD", payload, "EVENT_ID", id, "EXPECTED_VERSION", version).Err()
	if redis.HasErrorPrefix(err, "WRONGVER") {
		return decideWithCommands(ctx, client, stream)
	}
	return quantity, err
}

func main() {
	if len(os.Args) != 4 {
		log.Fatal(usage)
	}
	options, err := redis.ParseURL(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	duration, err := time.ParseDuration(os.Args[3] + "s")
	if err != nil {
		log.Fatal(usage)
	}
	ctx, cancel := context.WithTimeout(context.Background(), duration+time.Minute)
	defer cancel()

	var decide func(stream string) (int, error)
	switch os.Args[2] {
	case "client":
		store, err := sierradb.ConnectWith(options)
		if err != nil {
			log.Fatal(err)
		}
		decide = func(stream string) (int, error) { return decideWithClient(ctx, store, stream) }
	case "plain":
		client := redis.NewClient(options)
		decide = func(stream string) (int, error) { return decideWithCommands(ctx, client, stream) }
	default:
		log.Fatal(usage)
	}

	start, count := time.Now(), 0
	for ; time.Since(start) < duration; count++ {
		stream := "cart-" + strconv.Itoa(rand.N(streams))
		quantity, err := decide(stream)
		if err != nil {
			log.Fatal(err)
		}
		if quantity == 0 {
			log.Fatalf("%s has no items: fill the streams first", stream)
		}
	}
	fmt.Printf("%.0f\n", float64(count)/time.Since(start).Seconds())
}
