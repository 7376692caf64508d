package sierradb

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
)

// Tx is one attempt of a decision, for one goroutine. All its streams need a common tag, such as {show-1}.
//
// After the decision has returned, a read returns [ErrTxDone], and a write panics with that error.
type Tx struct {
	*txState
	allowsErased bool
}

// txState is shared by a Tx and its views.
type txState struct {
	ctx      context.Context
	store    *Store
	metadata any // the default of each event
	trace    traceMetadata
	done     atomic.Bool
	reading  atomic.Int32 // the number of running reads
	isRetry  bool

	histories map[selection]*history // of this attempt
	previous  map[selection]*history // of the attempt before
	versions  map[string]int64       // of each stream at its first read
	reads     []observation
	newest    []Position // the last event of each read
	writes    []write
	failure   error
	overtaken *WrongVersionError // set if a fold could not finish, so that the decision must run again
}

// An observation is the state of a stream on which a decision depends.
type observation struct {
	stream  string
	version int64
	exists  bool
	key     string // the partition key, if known
}

// AllowErased returns a view of the transaction whose reads and folds accept erased events, which have the name $erased
// and no contents:
//
//	events, err := tx.AllowErased().Read(stream)
func (tx *Tx) AllowErased() *Tx { return &Tx{txState: tx.txState, allowsErased: true} }

// Read returns the stored events, without this attempt's appends. The decision runs again if the stream changes. Read
// returns [ErrTrimmed] if the stream lacks its oldest events, and [ErrErasedEvent] at an erased event.
func (tx *Tx) Read(stream string) ([]Event, error) {
	return tx.readComplete(selection{stream: stream})
}

// ReadRemaining is like [Tx.Read], but accepts a trimmed stream.
func (tx *Tx) ReadRemaining(stream string) ([]Event, error) {
	return tx.readRemaining(selection{stream: stream})
}

// ReadAfter is like [Tx.Read] for the events that follow a version, such as the version of a snapshot. It returns
// [ErrTrimmed] only if one of these events is missing, or if a deletion or restore has invalidated that version.
func (tx *Tx) ReadAfter(stream string, version int64) ([]Event, error) {
	wanted, err := selectAfter(stream, version)
	if err != nil {
		return nil, err
	}
	return tx.readComplete(wanted)
}

// ReadLast is like [Tx.Read] for at most count events from the end of the stream, oldest first. It returns [ErrTrimmed]
// only if one of these events is missing.
func (tx *Tx) ReadLast(stream string, count int) ([]Event, error) {
	wanted, err := selectLast(stream, count)
	if err != nil {
		return nil, err
	}
	return tx.readComplete(wanted)
}

// ReadMany is like [Tx.Read] for several streams in one round trip. The results are in the order of the arguments.
func (tx *Tx) ReadMany(streams ...string) ([][]Event, error) {
	selections := make([]selection, len(streams))
	for i, stream := range streams {
		selections[i] = selection{stream: stream}
	}
	if err := tx.load(selections...); err != nil {
		return nil, err
	}
	events := make([][]Event, len(streams))
	for i, wanted := range selections {
		var err error
		if events[i], err = tx.completeEventsOf(tx.histories[wanted]); err != nil {
			return nil, err
		}
	}
	return events, nil
}

func (tx *Tx) readComplete(wanted selection) ([]Event, error) {
	if err := tx.load(wanted); err != nil {
		return nil, err
	}
	return tx.completeEventsOf(tx.histories[wanted])
}

func (tx *Tx) readRemaining(wanted selection) ([]Event, error) {
	if err := tx.load(wanted); err != nil {
		return nil, err
	}
	return tx.remainingEventsOf(tx.histories[wanted])
}

func (tx *Tx) completeEventsOf(h *history) ([]Event, error) {
	if err := h.checkComplete(); err != nil {
		return nil, err
	}
	return tx.remainingEventsOf(h)
}

func (tx *Tx) remainingEventsOf(h *history) ([]Event, error) {
	if i := slices.IndexFunc(h.records, record.isErased); i >= 0 && !tx.allowsErased {
		return nil, h.records[i].erasedError()
	}
	return toEvents(h.records), nil
}

// load updates the selections in tx.histories, and makes the decision depend on their streams.
func (tx *Tx) load(selections ...selection) error {
	tx.reading.Add(1)
	defer tx.reading.Add(-1)
	if tx.done.Load() {
		return ErrTxDone
	}
	var distinct []*history
	for _, wanted := range selections {
		h := cmp.Or(tx.histories[wanted], tx.previous[wanted])
		if h == nil {
			h = newHistory(wanted)
		}
		tx.histories[wanted] = h
		if !slices.Contains(distinct, h) {
			distinct = append(distinct, h)
		}
	}
	if err := tx.store.update(tx.ctx, distinct...); err != nil {
		tx.failIfUnanswered(err)
		return err
	}
	for _, h := range distinct {
		tx.dependOn(h.observation())
		if len(h.records) > 0 {
			tx.noteNewest(h.records[len(h.records)-1])
		}
	}
	return nil
}

// failIfUnanswered fails the attempt after a read without a reply, because a decision that ignores the error would take
// the stream for empty.
func (tx *Tx) failIfUnanswered(err error) {
	if isRetryTimeout(err) || errors.Is(err, ErrClosed) {
		tx.fail(err)
	}
}

func (tx *Tx) dependOn(read observation) {
	tx.reads = append(tx.reads, read)
	if _, known := tx.versions[read.stream]; !known {
		tx.versions[read.stream] = read.version
	}
}

func (tx *Tx) noteNewest(r record) {
	tx.newest = append(tx.newest, Position{Partition: r.partition, Sequence: r.sequence})
}

// Append appends events when the decision returns. If an event cannot be encoded, the decision fails.
func (tx *Tx) Append(stream string, events ...NewEvent) {
	tx.requireRunning()
	for _, event := range events {
		tx.add(stream, event, "")
	}
}

// fail keeps the attempt from committing.
func (tx *Tx) fail(err error) { tx.failure = errors.Join(tx.failure, err) }

func (tx *Tx) requireRunning() {
	if tx.done.Load() {
		panic(ErrTxDone)
	}
}

func (tx *Tx) add(stream string, event NewEvent, due string) {
	if event.Metadata == nil {
		event.Metadata = tx.metadata
	}
	w, err := tx.trace.newWrite(stream, event)
	if err != nil {
		tx.fail(err)
		return
	}
	w.due = due
	tx.writes = append(tx.writes, w)
}

// commit stores the writes unless a stream that was read has changed.
func (tx *Tx) commit() (committed, error) {
	if tx.failure != nil {
		return committed{}, tx.failure
	}
	if len(tx.writes) == 0 {
		return nothingCommitted(), tx.verify()
	}
	if err := tx.yieldToRetries(); err != nil {
		return committed{}, err
	}
	before := tx.versionsBeforeCallerIDs()
	expectVersions(tx.writes, tx.versions)
	written, err := tx.storeWrites()
	if err != nil {
		return committed{}, err
	}
	for stream, version := range written.versions {
		if previous, known := before[stream]; known && version <= previous {
			slog.WarnContext(tx.ctx, "sierradb: the decision repeats stored event ids, so it has stored nothing, and "+
				"its result may differ from the first result; use Execute with a key", "stream", stream)
			break
		}
	}
	return written, nil
}

// yieldToRetries reports a conflict if a first attempt would overtake the decisions that wait for their turn.
func (tx *Tx) yieldToRetries() error {
	if tx.isRetry {
		return nil
	}
	for stream, version := range tx.versions {
		if tx.store.cluster.turns.isContended(stream) && tx.appendsTo(stream) {
			return &WrongVersionError{Stream: stream, Current: version}
		}
	}
	return nil
}

// versionsBeforeCallerIDs returns the version of a stream that gets an event id of the caller, which may be a repetition.
// One stream suffices, because the server accepts only the repetition of a whole transaction.
func (tx *Tx) versionsBeforeCallerIDs() map[string]int64 {
	var unread []string
	for _, w := range tx.writes {
		if !w.isAppend() || !w.callerChoseID {
			continue
		}
		if version, known := tx.versions[w.stream]; known {
			return map[string]int64{w.stream: version}
		}
		unread = []string{w.stream}
	}
	versions, _ := tx.store.currentVersions(tx.ctx, unread) // a user who may only write gets no warning
	return versions
}

func (tx *Tx) appendsTo(stream string) bool {
	return slices.ContainsFunc(tx.writes, func(w write) bool { return w.stream == stream && w.isAppend() })
}

// readPositions returns the newest event that the attempt has read in each partition.
func (tx *Tx) readPositions() []Position {
	newest := map[int64]int64{}
	for _, last := range tx.newest {
		newest[last.Partition] = max(newest[last.Partition], last.Sequence)
	}
	var positions []Position
	for _, partition := range slices.Sorted(maps.Keys(newest)) {
		positions = append(positions, Position{Partition: partition, Sequence: newest[partition]})
	}
	return positions
}

// checks returns the conditions that the appends do not carry. For the multiGuard, each read has at least one check.
func (tx *Tx) checks() []command {
	var checks []command
	for _, read := range tx.reads {
		if read.exists { // a deletion does not change the version
			checks = append(checks, command{"ECHECK", read.stream, "exists"})
		}
		if !read.exists || !tx.appendsTo(read.stream) {
			checks = append(checks, command{"ECHECK", read.stream, versionArgument(read.version)})
		}
	}
	return checks
}

// verify checks that all reads show the same instant, which no transaction does for a decision without writes.
func (tx *Tx) verify() error {
	if len(tx.reads) < 2 {
		return nil
	}
	current, err := tx.store.currentVersions(tx.ctx, slices.Collect(maps.Keys(tx.versions)))
	if err != nil {
		return err
	}
	for stream, version := range current {
		if version != tx.versions[stream] {
			return &WrongVersionError{Stream: stream, Current: version}
		}
	}
	return nil
}
