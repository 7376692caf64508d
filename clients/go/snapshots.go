package sierradb

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"strings"
	"time"
)

const (
	snapshotEventName = "Snapshot"
	foldLanguage      = "go"
	// maxSnapshotsExamined limits the search among the snapshots of other folds.
	maxSnapshotsExamined = 16
	// maxSnapshotBytes is the server's default limit for a payload, beyond which the server disconnects.
	maxSnapshotBytes = 32 << 20
	snapshotTimeout  = 2 * time.Second
	// snapshotShare is the divisor of the caller's remaining time that one step of a snapshot may take.
	snapshotShare = 4
)

// A snapshotLabel is the metadata of a snapshot. It lacks the key stream_version, so that Java ignores the snapshot.
type snapshotLabel struct {
	Fold        string `json:"fold"`
	FoldVersion int    `json:"fold_version"`
	FoldInitial string `json:"fold_initial"`
	AllowErased *bool  `json:"allow_erased"` // a snapshot hides the erased events that it covers
	LastVersion int64  `json:"last_version"`
	LastEventID string `json:"last_event_id"`
}

type snapshot[S any] struct {
	snapshotLabel
	version int64 // in the stream of snapshots
	state   S
}

// isSnapshot reports whether an event is a snapshot of any client.
func isSnapshot(event Event) bool {
	return event.Name == snapshotEventName && strings.HasSuffix(event.Stream, snapshotSuffix)
}

// unmaskSnapshots gives the erased snapshots of a page their name back, so that isSnapshot recognizes them.
func unmaskSnapshots(page *Page, reply any) error {
	var d decoder
	for i, event := range page.Events {
		if !isErased(event) {
			continue
		}
		event.Name = d.formerName(d.array(d.field(reply, "events"))[i])
		if isSnapshot(event) {
			page.Events[i] = event
		}
	}
	return d.err
}

// A snapshotCache gives one fold access to the snapshots of its stream.
type snapshotCache[S any] struct {
	store  *Store
	head   *history      // the stream's last event at the start of the fold
	label  snapshotLabel // of a snapshot that covers the head
	stream string        // of the snapshots
	key    string        // the partition key of both streams
	newest int64         // the version of the newest event that find has seen in the stream of snapshots
}

func openSnapshots[S any](store *Store, head *history, initial S, settings foldSettings) (*snapshotCache[S], error) {
	// If JSON loses a part of the initial state, the hash cannot tell two folds apart.
	encoded, _, err := roundTripState(initial)
	if err != nil {
		return nil, fmt.Errorf("the initial state: %w", err)
	}
	label := snapshotLabel{
		Fold:        foldLanguage + "/" + settings.snapshots.Name,
		FoldVersion: settings.snapshots.Version,
		FoldInitial: fmt.Sprintf("%x", sha256.Sum256(encoded)),
		AllowErased: &settings.allowErased,
		LastVersion: head.version,
		LastEventID: head.records[0].id,
	}
	stream := head.stream + snapshotSuffix
	return &snapshotCache[S]{store: store, head: head, label: label, stream: stream, key: head.key, newest: Empty}, nil
}

// withSnapshotTimeout leaves the caller enough time to finish without the snapshot.
func withSnapshotTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	timeout := snapshotTimeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = min(timeout, time.Until(deadline)/snapshotShare)
	}
	return context.WithTimeout(ctx, timeout)
}

// find returns the newest readable snapshot of this fold, or nil. The caller must check the last covered event.
func (c *snapshotCache[S]) find(ctx context.Context) (*snapshot[S], error) {
	ctx, cancel := withSnapshotTimeout(ctx)
	defer cancel()
	var from any = "+"
	for examined, count := 0, 1; count > 0; count = maxSnapshotsExamined - examined {
		words := command{"ESCAN", c.stream, from, "-", "PARTITION_KEY", c.key, "COUNT", count}
		replies, err := c.store.queryAt(ctx, routeToKey(c.key), append(words, recordFields...))
		if err != nil {
			return nil, err
		}
		var d decoder
		records, hasMore := d.records(d.field(replies[0], "events")), d.boolean(d.field(replies[0], "has_more"))
		if d.err != nil {
			return nil, d.err
		}
		for _, r := range records {
			c.newest = max(c.newest, r.version)
			if found := c.parse(r); found != nil {
				return found, nil
			}
		}
		if !hasMore || len(records) == 0 {
			break
		}
		examined += len(records)
		from = records[len(records)-1].version - 1
	}
	return nil, nil
}

// parse returns nil unless the record is a snapshot of this fold that covers the stream's generation at most up to the head.
func (c *snapshotCache[S]) parse(r record) *snapshot[S] {
	var label snapshotLabel
	if r.name != snapshotEventName || json.Unmarshal([]byte(r.metadata), &label) != nil {
		return nil
	}
	isOwn := label.Fold == c.label.Fold && label.FoldVersion == c.label.FoldVersion &&
		label.FoldInitial == c.label.FoldInitial && label.AllowErased != nil && *label.AllowErased == *c.label.AllowErased
	if !isOwn || label.LastVersion < c.head.life.begins || label.LastVersion > c.head.version {
		return nil
	}
	state, err := decodeState[S](r.payload)
	if err != nil {
		return nil
	}
	return &snapshot[S]{snapshotLabel: label, version: r.version, state: state}
}

// loadKey asks for the partition key with which the stream's events were stored.
func (c *snapshotCache[S]) loadKey(ctx context.Context) error {
	words := command{"ESCAN", c.head.stream, "+", "-", "COUNT", 1, "FIELDS", 1, "partition_key"}
	replies, err := c.store.queryAt(ctx, routeToStreams(c.head.stream), words)
	if err != nil {
		return err
	}
	var d decoder
	for _, row := range d.array(d.field(replies[0], "events")) {
		c.key = d.text(d.tuple(row, 1)[0])
	}
	if c.key == "" {
		return cmp.Or(d.err, errors.New("the node has no event of the stream"))
	}
	return d.err
}

// save stores the state that covers the head, and erases the snapshot again if the head has been erased meanwhile.
func (c *snapshotCache[S]) save(ctx context.Context, payload []byte) error {
	if len(payload) > maxSnapshotBytes {
		return fmt.Errorf("the state has %d bytes of JSON, and the limit is %d", len(payload), maxSnapshotBytes)
	}
	version, err := c.append(ctx, payload)
	if version == Empty {
		return err
	}

	// The check protects erased data, so it runs even if the caller has given up.
	checking, cancel := context.WithTimeout(context.WithoutCancel(ctx), snapshotTimeout)
	defer cancel()
	isIntact, checkErr := c.isHeadIntact(checking)
	if checkErr == nil && !isIntact {
		c.erase(checking, version)
	}
	return cmp.Or(err, checkErr)
}

// append returns the version of a snapshot that may have been stored, even with an error, or else Empty.
func (c *snapshotCache[S]) append(ctx context.Context, payload []byte) (int64, error) {
	ctx, cancel := withSnapshotTimeout(ctx)
	defer cancel()
	w, err := newWrite(c.stream, NewEvent{Name: snapshotEventName, Data: payload, Metadata: c.label})
	if err != nil {
		return Empty, err
	}
	if err := c.loadKey(ctx); err != nil { // a scan reports the default key, even if the stream has another
		return Empty, err
	}
	// A deleted stream of snapshots looks empty, but continues its versions.
	replies, err := c.store.queryAt(ctx, routeToKey(c.key), command{"ESVER", c.stream, "PARTITION_KEY", c.key})
	if err != nil {
		return Empty, err
	}
	var d decoder
	previous := d.version(replies[0])
	if d.err != nil {
		return Empty, d.err
	}

	if isIntact, err := c.isHeadIntact(ctx); !isIntact { // matters for a user who cannot erase
		return Empty, err
	}
	w.expected = c.newest
	reply, err := c.store.write(ctx, routeToKey(c.key), append(w.command(), "PARTITION_KEY", c.key))
	timeout, timedOut := errors.AsType[*RetryTimeoutError](err)
	switch {
	case err == nil:
		c.store.cluster.appended(reply)
		return d.integer(d.field(reply, "stream_version")), d.err
	case timedOut && timeout.OutcomeUnknown:
		return previous + 1, err
	case isConflict(err): // a concurrent fold has stored its snapshot
		return Empty, nil
	default:
		return Empty, err
	}
}

// isHeadIntact reads the head again. A missing head may have been erased before it was trimmed.
func (c *snapshotCache[S]) isHeadIntact(ctx context.Context) (bool, error) {
	var current record
	err := newPinnedReplay(c.head, c.head.version, false).run(ctx, c.store, func(r record) error {
		current = r
		return nil
	})
	if errors.Is(err, ErrTrimmed) {
		return false, nil
	}
	return current == c.head.records[0], err
}

// erase erases one snapshot, if the user may do so.
func (c *snapshotCache[S]) erase(ctx context.Context, version int64) {
	words := command{"EERASE", c.stream, version, version, "PARTITION_KEY", c.key, "EVENT_ID", newUUID()}
	if _, err := c.store.write(ctx, routeToKey(c.key), words); err != nil {
		const problem = "cannot erase a snapshot of erased events: erase the stream again"
		warnOfSnapshots[S](context.WithoutCancel(ctx), c.store, c.head.stream, problem, err)
	}
}

// A snapshotWarning identifies a cause without the stream, so that the number of causes is bounded.
type snapshotWarning struct {
	problem string
	state   reflect.Type
	cause   string
}

// warnOfSnapshots logs each cause once. The end of the call or of the store is no cause.
func warnOfSnapshots[S any](ctx context.Context, store *Store, stream, problem string, err error) {
	if ctx.Err() != nil || store.isClosed() {
		return
	}
	warning := snapshotWarning{problem: problem, state: reflect.TypeFor[S](), cause: fmt.Sprintf("%T", err)}
	if reply, ok := errors.AsType[*Error](err); ok {
		warning.cause = reply.Code
	}
	if _, logged := store.cluster.snapshotWarnings.LoadOrStore(warning, true); !logged {
		slog.WarnContext(ctx, "sierradb: a fold "+problem, "stream", stream, "error", err)
	}
}
