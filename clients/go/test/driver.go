// Runs the jobs of `dev/crash-test languages`. LanguageDriver.java describes them.
package main

import (
	"bufio"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	"github.com/redis/go-redis/v9"
)

type job struct {
	number string
	stop   context.CancelFunc
	seen   map[string]bool
}

type sample struct {
	Number int64 `json:"客户"`
}

func (j job) say(words ...any) { fmt.Print(j.number, " ", fmt.Sprintln(words...)) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func decision(tx *sierradb.Tx, actions string, streams []string) (count int, _ error) {
	read := tx.Read
	if strings.Contains(actions, "remaining") {
		read = tx.ReadRemaining
	}
	for _, stream := range streams {
		events, err := read(stream)
		if err != nil {
			return 0, err
		}
		count += len(events)
	}
	if strings.Contains(actions, "deadline") {
		tx.SetDeadline(streams[0], 50*time.Millisecond, sierradb.NewEvent{Name: "Due", Data: count})
	}
	if strings.Contains(actions, "append") {
		tx.Append(streams[0], sierradb.NewEvent{Name: "Counted", Data: count})
	}
	if strings.Contains(actions, "refuse") {
		return 0, errors.New("refused")
	}
	return count, nil
}

func (j job) handle(ctx context.Context, event sierradb.Event) error {
	if !j.seen[event.ID] {
		j.seen[event.ID] = true
		j.say("first", event.Name)
		switch event.Name {
		case "Fail":
			return errors.New("poison")
		case "Delay":
			return sierradb.Delay(3*time.Second, errors.New("later"))
		case "Park":
			return sierradb.Park(errors.New("größe"))
		case "Slow":
			time.Sleep(must(time.ParseDuration(string(event.Payload) + "s")))
		case "Hold":
			<-ctx.Done()
		}
	}
	j.say("event", event.Stream, event.Version)
	return nil
}

func (j job) run(ctx context.Context, url, millis, operation string, words []string) {
	defer func() { j.say("end", outcome(recover())) }()
	options := must(redis.ParseURL(url))
	options.Protocol = must(strconv.Atoi(os.Args[1]))
	client := redis.NewClient(options)
	defer client.Close()
	store := sierradb.New(client)
	limit, cancel := context.WithTimeout(context.Background(), must(time.ParseDuration(millis+"ms")))
	defer cancel()
	switch operation {
	case "append":
		expected := sierradb.Any
		if words[1] != "any" {
			expected = must(strconv.ParseInt(words[1], 10, 64))
		}
		events := slices.Repeat([]sierradb.NewEvent{{Name: "Added"}}, must(strconv.Atoi(words[2])))
		j.say(must(store.Append(limit, words[0], expected, events...)))
	case "samples":
		raw := sierradb.NewEvent{Name: "Raw", Data: []byte{0, 255, 13, 10}, Metadata: []byte{128}}
		must(store.Append(limit, words[0], sierradb.Any, raw, sierradb.NewEvent{Name: "größe", Data: sample{math.MaxInt64}}))
	case "read":
		for _, e := range must(store.ReadRemaining(limit, words[0])) {
			var data sample
			if e.Name == "größe" {
				must(0, e.Decode(&data))
			}
			j.say(e.Stream, e.Version, e.Name, hex.EncodeToString(e.Payload), hex.EncodeToString(e.Metadata), data.Number)
		}
	case "decide":
		decide := func(tx *sierradb.Tx) (int, error) { return decision(tx, words[0], words[2:]) }
		for left := must(strconv.Atoi(words[1])); left > 0 && ctx.Err() == nil; left-- {
			j.say(must(sierradb.Decide(limit, store, decide)))
			time.Sleep(100 * time.Millisecond)
		}
	case "follow":
		settings := sierradb.FollowOptions{Filter: sierradb.Filter{Prefixes: words[1:]}, AllowExpired: true}
		for page, err := range store.FollowWith(ctx, words[0], settings) {
			for _, event := range must(page, err).Events {
				j.say("event", event.Stream, event.Version)
			}
			if page.Expired {
				j.say("expired")
			}
			if page.CaughtUp {
				j.say("token", page.Token)
			}
		}
	case "work":
		filter := sierradb.Filter{Prefixes: words[:1], Names: words[2:]}
		settings := sierradb.WorkOptions{Name: words[1], Filter: filter, Grace: 100 * time.Millisecond}
		must(0, store.WorkWith(ctx, words[0], settings, j.handle))
	}
}

func outcome(failure any) any {
	var wrong *sierradb.WrongVersionError
	var timeout *sierradb.RetryTimeoutError
	var other *sierradb.Error
	switch err, _ := failure.(error); {
	case failure == nil:
		return "ok"
	case errors.As(err, &wrong):
		return fmt.Sprintf("wrong version %s %d", wrong.Stream, wrong.Current)
	case errors.As(err, &timeout) && timeout.OutcomeUnknown:
		return "unknown"
	case timeout != nil:
		return "not stored"
	case errors.Is(err, sierradb.ErrDiverged):
		return "diverged"
	case errors.Is(err, sierradb.ErrTrimmed):
		return "trimmed"
	case errors.As(err, &other):
		return other.Code
	}
	return failure
}

func main() {
	jobs := map[string]job{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if words := strings.Split(lines.Text(), " "); words[1] == "stop" {
			jobs[words[0]].stop()
		} else {
			ctx, stop := context.WithCancel(context.Background())
			jobs[words[0]] = job{words[0], stop, map[string]bool{}}
			go jobs[words[0]].run(ctx, words[1], words[2], words[3], words[4:])
		}
	}
}
