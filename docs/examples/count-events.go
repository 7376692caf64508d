// Counts all events by name, with EFEED through go-redis.
// The counts and the token are in one file, so the process can be killed and restarted at any time.
//
//	go mod init examples && go mod tidy
//	go run count-events.go counts.json [port]
package main

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

type Page struct {
	Events []struct {
		Name string `json:"event_name"`
	} `json:"events"`
	Token string `json:"token"`
}

type State struct {
	Token  string         `json:"token"`
	Counts map[string]int `json:"counts"`
}

// nextPage retries until the server returns a page. It exits on DIVERGED, which no retry can fix.
func nextPage(client *redis.Client, token string) (page Page) {
	for {
		text, err := client.Do(context.Background(), "EFEED", "AFTER", token, "BLOCK", 1000, "FORMAT", "JSON").Text()
		if err == nil {
			check(json.Unmarshal([]byte(text), &page))
			return page
		}
		if redis.HasErrorPrefix(err, "DIVERGED") {
			log.Fatal(err)
		}
		log.Print("retrying: ", err)
		time.Sleep(time.Second)
	}
}

func countEvents(client *redis.Client, file string) {
	state := load(file)
	for {
		page := nextPage(client, state.Token)
		for _, event := range page.Events {
			state.Counts[event.Name]++
		}
		state.Token = page.Token
		save(file, state)
	}
}

func load(file string) State {
	state := State{Counts: map[string]int{}}
	text, err := os.ReadFile(file)
	if !errors.Is(err, os.ErrNotExist) {
		check(err)
		check(json.Unmarshal(text, &state))
	}
	return state
}

// save stores the counts and the token atomically.
func save(file string, state State) {
	text, err := json.Marshal(state)
	check(err)
	check(os.WriteFile(file+".new", text, 0o644))
	check(os.Rename(file+".new", file))
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func main() {
	if len(os.Args) < 2 {
		log.Fatal("usage: count-events counts.json [port]")
	}
	port := "9090"
	if len(os.Args) > 2 {
		port = os.Args[2]
	}
	countEvents(redis.NewClient(&redis.Options{Addr: "127.0.0.1:" + port}), os.Args[1])
}
