package sierradb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/redis/go-redis/v9/logging"
)

var added = NewEvent{Name: "Added", Data: 1}

func TestMain(m *testing.M) {
	slog.SetDefault(slog.New(slog.DiscardHandler))
	logging.Disable()
	os.Exit(m.Run())
}

func captureLog(t *testing.T) *bytes.Buffer {
	previous, log := slog.Default(), &bytes.Buffer{}
	slog.SetDefault(slog.New(slog.NewTextHandler(log, nil)))
	t.Cleanup(func() { slog.SetDefault(previous) })
	return log
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func contains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q lacks %q", text, part)
	}
}

func errorIs(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Errorf("got the error %v, want %v", err, want)
	}
}

func errorAs[E error](t *testing.T, err error) E {
	t.Helper()
	typed, ok := errors.AsType[E](err)
	if !ok {
		t.Fatalf("got the error %v, want a %T", err, typed)
	}
	return typed
}

func within(t *testing.T, timeout time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	t.Cleanup(cancel)
	return ctx
}

func versionsOf(events []Event) []int64 {
	var versions []int64
	for _, event := range events {
		versions = append(versions, event.Version)
	}
	return versions
}

// countAndAppend returns a decision whose result is the length of the stream.
func countAndAppend(stream string) func(*Tx) (int, error) {
	return func(tx *Tx) (int, error) {
		events, err := tx.Read(stream)
		tx.Append(stream, added)
		return len(events), err
	}
}

// A script plays a node. It gets the commands of a round trip as lines of text.
type script func(ctx context.Context, request string) ([]any, error)

func scriptedStore(scripts ...script) *Store {
	if len(scripts) == 0 {
		scripts = []script{func(_ context.Context, request string) ([]any, error) { panic("unexpected " + request) }}
	}
	var nodes []*node
	for _, each := range scripts {
		nodes = append(nodes, &node{open: func(time.Duration) connection { return &scriptedConnection{script: each} }})
	}
	c := newCluster(1, nodes...)
	c.choice.moveTo(lineage{}) // scripts have no handshake
	return newStore(c)
}

type scriptedConnection struct {
	script script
	closed atomic.Bool
}

func (c *scriptedConnection) roundTrip(ctx context.Context, commands []command) ([]any, error) {
	return c.script(ctx, textOf(commands))
}

func (c *scriptedConnection) guard() *multiGuard { return &multiGuard{accepted: true} }

func (c *scriptedConnection) close() { c.closed.Store(true) }

func (c *scriptedConnection) isClosed() bool { return c.closed.Load() }

func textOf(commands []command) string {
	var text strings.Builder
	for _, words := range commands {
		fmt.Fprintln(&text, words...)
	}
	return text.String()
}

func appendReply() []any {
	return []any{[]any{"stream_version", int64(0), "partition_id", int64(0), "partition_sequence", int64(0)}}
}

func row(stream string, version int64) any {
	return []any{"id", stream, "Added", version, int64(0), version, "1", "", int64(0)}
}

// pageReply has an event for each argument. Versions and sequences count from 0.
func pageReply(streams ...string) []any {
	rows := []any{}
	for i, stream := range streams {
		rows = append(rows, row(stream, int64(i)))
	}
	return []any{[]any{"events", rows, "token", "T", "caught_up", true, "expired", false}}
}
