package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"regexp"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"
)

type command = []any

var temporary = regexp.MustCompile(`^(CONNECTION|UNKNOWN|WRITEERR|TRYAGAIN|CLUSTERDOWN|MAILBOXFULL|ACTORSTOPPED|ERR max number) `)
var fullDisk = regexp.MustCompile(`^DBOPFAILED .* appends resume when `) // fails a write, but only pauses a worker

// once keeps go-redis from resending a command, which would hide an unknown outcome.
type once struct{ *redis.Cmd }

func (once) NoRetry() bool { return true }

// send pipelines commands, and returns their replies or the first error. It outlasts the context by at most grace.
func (s *Store) send(ctx context.Context, grace time.Duration, commands ...command) (replies []any, err error) {
	pipeline, done := s.redis.Pipeline(), make(chan error, 2)
	for _, each := range commands {
		_ = pipeline.Process(ctx, once{redis.NewCmd(ctx, each...)})
	}
	results := pipeline.Cmds()
	go func() { _, err := pipeline.Exec(ctx); done <- err }() // go-redis ignores the context while it reads
	defer context.AfterFunc(ctx, func() { time.Sleep(grace); done <- ctx.Err() })()
	err = <-done
	for i := 0; i < len(results) && (err == nil || err == redis.Nil); i++ {
		replies, err = append(replies, results[i].(once).Val()), results[i].Err()
	}
	switch code, message, _ := strings.Cut(strings.TrimPrefix(fmt.Sprint(err), "EXECABORT "), " "); {
	case err == nil || err == redis.Nil:
		return replies, nil
	case errors.Is(err, redis.ErrClosed):
		return nil, err
	case !errors.As(err, new(redis.Error)):
		return nil, fmt.Errorf("CONNECTION %w", err)
	case code == "DIVERGED":
		return nil, fmt.Errorf("%w: %s", ErrDiverged, message)
	case code == "WRONGVER":
		wrong := &WrongVersionError{Current: Empty}
		_, _ = fmt.Sscanf(message, "current stream version is %d", &wrong.Current)
		_, wrong.Stream, _ = strings.Cut(message, " and stream id ")
		return nil, wrong
	default:
		return nil, &Error{code, message}
	}
}

// retry sends commands until they succeed or the context ends.
func (s *Store) retry(ctx context.Context, grace time.Duration, commands ...command) ([]any, error) {
	if ctx.Err() != nil {
		return nil, &RetryTimeoutError{false, ctx.Err()}
	}
	for attempt, writes := 0, commands[0][0] == "MULTI" && len(commands) > 2; ; attempt++ {
		replies, err := s.send(ctx, grace, commands...)
		if err == nil || !temporary.MatchString(err.Error()) && (writes || !fullDisk.MatchString(err.Error())) {
			if err != nil && writes && attempt > 0 && !errors.As(err, new(*WrongVersionError)) {
				err = &RetryTimeoutError{true, err} // only a conflict proves that no earlier attempt was stored
			}
			return replies, err
		} else if attempt == 0 && ctx.Err() == nil {
			slog.Warn("sierradb: retrying", "error", err)
		}
		if err := pause(ctx, attempt, err.Error(), writes); err != nil {
			return nil, err
		}
	}
}

func pause(ctx context.Context, attempt int, reason string, writes bool) error {
	select {
	case <-ctx.Done():
		return &RetryTimeoutError{writes, fmt.Errorf("%w: %s", ctx.Err(), reason)}
	case <-time.After(rand.N(8 * time.Millisecond << min(attempt, 6))):
		return nil
	}
}

// field reads from a map, which RESP2 sends as a flat array.
func field(reply any, key string) any {
	for flat, _ := reply.([]any); len(flat) > 0; flat = flat[2:] {
		if flat[0] == key {
			return flat[1]
		}
	}
	return reply.(map[any]any)[key]
}

// number reads an integer. Null is the version of an empty stream.
func number(reply any) int64 {
	if reply == nil {
		return Empty
	}
	return reply.(int64)
}

func flag(reply any) bool { return reply == true || reply == int64(1) }
