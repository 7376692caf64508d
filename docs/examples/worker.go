// A worker on the stream jobs, as one writes it for Redis with go-redis.
//
//	go mod init worker && go mod tidy
//	go run worker.go [port]
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

const stream, group = "jobs", "go"

var consumer = fmt.Sprint("worker-", os.Getpid())

// nextEntries returns entries that were given out and not acknowledged for five seconds, or else new ones.
func nextEntries(ctx context.Context, client *redis.Client) ([]redis.XMessage, error) {
	abandoned, _, err := client.XAutoClaim(ctx, &redis.XAutoClaimArgs{
		Stream: stream, Group: group, Consumer: consumer, MinIdle: 5 * time.Second, Start: "0-0", Count: 10,
	}).Result()
	if err != nil || len(abandoned) > 0 {
		return abandoned, err
	}
	streams, err := client.XReadGroup(ctx, &redis.XReadGroupArgs{
		Streams: []string{stream, ">"}, Group: group, Consumer: consumer, Count: 10, Block: 2 * time.Second,
	}).Result()
	if errors.Is(err, redis.Nil) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return streams[0].Messages, nil
}

func work(ctx context.Context, client *redis.Client) error {
	entries, err := nextEntries(ctx, client)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		fmt.Println("handling", entry.ID, entry.Values["job"])
		if err := client.XAck(ctx, stream, group, entry.ID).Err(); err != nil {
			return err
		}
		fmt.Println("acknowledged", entry.ID)
	}
	return nil
}

func main() {
	port := "9090"
	if len(os.Args) > 1 {
		port = os.Args[1]
	}
	ctx := context.Background()
	client := redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + port})
	err := client.XGroupCreateMkStream(ctx, stream, group, "0").Err()
	if err != nil && err.Error() != "BUSYGROUP Consumer Group name already exists" {
		log.Fatal(err)
	}
	for {
		if err := work(ctx, client); err != nil {
			log.Print(err)
			time.Sleep(time.Second)
		}
	}
}
