package sierradb

import (
	"context"
	"log/slog"
	"sync"

	"github.com/redis/go-redis/v9"
)

// Special values for the expected version of [Store.Append].
const (
	Empty int64 = -1 // the stream has no events
	Any   int64 = -2 // the append is unconditional
)

// Store is an event store. It is safe for concurrent use. Each call retries until its context ends.
type Store struct {
	cluster  *cluster
	origin   *redis.Client   // the client whose settings New has copied, or nil
	lifetime context.Context // ends with Close
	end      context.CancelFunc
	workers  *workerRegistry

	background sync.RWMutex // each background task holds a read lock

	tracer     Tracer // or nil
	isInMemory bool
}

// Connect returns a store for one or more nodes of a cluster. The store connects on first use, and moves to the next
// node after an error or silence. In a cluster, it discovers the other nodes, and sends appends and reads to the leader
// of their partition. It takes the store to which most of the URLs lead, and never moves to an unrelated one.
//
// A URL has the form redis://user:password@host:port, or rediss:// for TLS. It accepts the parameters of
// [redis.ParseURL], such as pool_size and read_timeout.
func Connect(urls ...string) (*Store, error) { return Options{}.Connect(urls...) }

// ConnectWith is like [Connect], for settings that a URL cannot express, such as a private certificate authority. The
// PoolSize of the first node limits the concurrent requests to each node. Options for retries are ignored.
func ConnectWith(options ...*redis.Options) (*Store, error) { return Options{}.ConnectWith(options...) }

func newStore(c *cluster) *Store {
	lifetime, end := context.WithCancel(context.Background())
	return &Store{cluster: c, lifetime: lifetime, end: end, workers: newWorkerRegistry(lifetime)}
}

// Close stops the store's workers, waits for them, and then closes the connections. Handlers can use the store during
// their grace period. Afterward, running and later calls fail with [ErrClosed]. Close never closes the client given to
// [New], and always returns nil.
func (s *Store) Close() error {
	s.workers.stopAndWait()
	s.disconnect()
	s.awaitBackground()
	return nil
}

func (s *Store) disconnect() {
	s.end()
	s.cluster.closeIdle(s.cluster.allNodes()...)
}

// closeWithClient closes the store if the client of New has been closed.
func (s *Store) closeWithClient(ctx context.Context) {
	if s.origin != nil && !s.isClosed() && isClientClosed(ctx, s.origin) {
		s.disconnect()
	}
}

func (s *Store) isClosed() bool { return s.lifetime.Err() != nil }

// Append appends events atomically, and returns the version of the last event. It returns a [WrongVersionError] unless
// the stream is at the expected version, which may be [Empty] or [Any].
func (s *Store) Append(ctx context.Context, stream string, expected int64, events ...NewEvent) (int64, error) {
	if len(events) == 0 {
		return 0, invalidArgument("Append needs at least one event")
	}
	trace := s.captureTrace(ctx)
	writes := make([]write, len(events))
	for i, event := range events {
		var err error
		if writes[i], err = trace.newWrite(stream, event); err != nil {
			return 0, err
		}
	}
	if expected != Any {
		expectVersions(writes, map[string]int64{stream: expected})
	}
	stored, err := s.commit(ctx, nil, writes)
	if isConflict(err) && expected == Empty && len(writes) > 1 {
		stored, err = s.appendToDeleted(ctx, stream, writes)
	}
	if err != nil {
		return 0, err
	}
	return stored.versions[stream], nil
}

// appendToDeleted appends to a stream that must be empty, but that continues the versions of its deleted events.
func (s *Store) appendToDeleted(ctx context.Context, stream string, writes []write) (committed, error) {
	versions, err := s.currentVersions(ctx, []string{stream})
	if err != nil {
		return committed{}, err
	}
	expectVersions(writes, versions)
	writes[0].expected = Empty
	return s.commit(ctx, nil, writes)
}

// Read returns the events of a stream, oldest first. No read misses an event that was stored before the call. Read
// returns [ErrTrimmed] if the stream lacks its oldest events.
func (s *Store) Read(ctx context.Context, stream string) ([]Event, error) {
	return s.read(ctx, selection{stream: stream})
}

// ReadRemaining is like [Store.Read], but accepts a trimmed stream.
func (s *Store) ReadRemaining(ctx context.Context, stream string) ([]Event, error) {
	h := newHistory(selection{stream: stream})
	if err := s.update(ctx, h); err != nil {
		return nil, err
	}
	return toEvents(h.records), nil
}

// ReadAfter returns the events that follow a version. It returns [ErrTrimmed] only if one of these events is missing.
func (s *Store) ReadAfter(ctx context.Context, stream string, version int64) ([]Event, error) {
	wanted, err := selectAfter(stream, version)
	if err != nil {
		return nil, err
	}
	return s.read(ctx, wanted)
}

// ReadLast returns at most count events from the end of a stream, oldest first. It returns [ErrTrimmed] only if one of
// these events is missing.
func (s *Store) ReadLast(ctx context.Context, stream string, count int) ([]Event, error) {
	wanted, err := selectLast(stream, count)
	if err != nil {
		return nil, err
	}
	return s.read(ctx, wanted)
}

// ReadMany is like [Store.Read] for several streams in one round trip. The results are in the order of the arguments.
// For a view of one instant, use [Tx.ReadMany].
func (s *Store) ReadMany(ctx context.Context, streams ...string) ([][]Event, error) {
	histories := make([]*history, len(streams))
	for i, stream := range streams {
		histories[i] = newHistory(selection{stream: stream})
	}
	if err := s.update(ctx, histories...); err != nil {
		return nil, err
	}
	events := make([][]Event, len(streams))
	for i, h := range histories {
		if err := h.checkNoneOmitted(); err != nil {
			return nil, err
		}
		events[i] = toEvents(h.records)
	}
	return events, nil
}

func (s *Store) read(ctx context.Context, wanted selection) ([]Event, error) {
	h := newHistory(wanted)
	if err := s.update(ctx, h); err != nil {
		return nil, err
	}
	if err := h.checkNoneOmitted(); err != nil {
		return nil, err
	}
	return toEvents(h.records), nil
}

// Erase permanently erases the contents of a stream's events, snapshots and receipts, and returns the number of events.
func (s *Store) Erase(ctx context.Context, stream string) (int64, error) {
	// With an id, a retry erases no event that was appended after the first attempt.
	reply, err := s.write(ctx, routeToStreams(stream), command{"EERASE", stream, "-", "+", "EVENT_ID", newUUID()})
	if err != nil {
		return 0, err
	}
	if unchecked := optionalField(reply, "unchecked_events"); unchecked != nil {
		slog.WarnContext(ctx, "sierradb: receipts may remain after the erasure: search for the stream id, and erase them",
			"stream", stream, "unchecked_events", unchecked)
	}
	var d decoder
	count := d.integer(d.field(reply, "events"))
	return count, d.err
}
