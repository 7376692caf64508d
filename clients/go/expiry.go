package sierradb

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
)

const expiryAdvice = "exclude these streams with the filter's Prefixes, or set AllowExpired"

var errUnexplainedGap = fmt.Errorf(
	"%w or are lost, and no tombstone names their streams: let the user read %s, or set AllowExpired",
	ErrExpired, tombstoneStream)

// An expiryDetector decides whether a page with the flag Expired concerns a filter. The server omits expired and
// filtered events alike, so the detector reads the tombstones. These have no event names, so only prefixes count.
//
// A consumer will miss each expired event that it has not passed. The detector reports that as soon as it reads the
// tombstone, and therefore remembers no tombstones.
type expiryDetector struct {
	store   *Store
	filter  Filter
	since   time.Time // earlier events do not count, unless the time is zero
	checked map[int64]checkedTombstones
}

func newExpiryDetector(store *Store, filter Filter) *expiryDetector {
	return &expiryDetector{store: store, filter: filter, checked: map[int64]checkedTombstones{}}
}

// checkedTombstones means that no tombstone of a partition up to a version concerns a consumer from a position on.
type checkedTombstones struct {
	version     int64
	position    int64
	lastExpired int64 // the highest sequence that these tombstones expire, in any stream
}

// A partitionSpan is the part of a partition that a page passes.
type partitionSpan struct {
	id         int64
	start, end int64   // the end is exclusive
	received   []int64 // the sequences of the page's events, in order
	checked    checkedTombstones
}

// lacks reports whether the page lacks any sequence of a half-open range, apart from those that precede the page.
func (p partitionSpan) lacks(start, end int64) bool {
	start = max(start, p.start)
	from, _ := slices.BinarySearch(p.received, start)
	to, _ := slices.BinarySearch(p.received, end)
	return start < end && int64(to-from) < end-start
}

// check returns ErrExpired if selected events after a token have expired, in the partitions where the page has gaps.
func (d *expiryDetector) check(ctx context.Context, token string, page *Page) error {
	spans, err := d.spansWithGaps(token, page)
	if err != nil || len(spans) == 0 {
		return err
	}
	if err := d.checkSpans(ctx, spans); hasCode(err, "NOPERM") {
		return errUnexplainedGap
	} else if err != nil {
		return err
	}
	// Lost events have no tombstone, so they show only if no trim can explain the flag.
	if !slices.ContainsFunc(spans, func(p partitionSpan) bool { return d.checked[p.id].lastExpired >= p.start }) {
		return errUnexplainedGap
	}
	return nil
}

func (d *expiryDetector) spansWithGaps(token string, page *Page) ([]partitionSpan, error) {
	starts, startErr := parseToken(token)
	ends, endErr := parseToken(page.Token)
	if err := cmp.Or(startErr, endErr); err != nil {
		return nil, err
	}
	received := map[int64][]int64{}
	for _, event := range page.Events {
		received[event.Partition] = append(received[event.Partition], event.Sequence)
	}
	var spans []partitionSpan
	for id := range int64(len(ends)) {
		p := partitionSpan{id: id, start: starts.next(id), end: ends.next(id), received: received[id]}
		if p.lacks(p.start, p.end) {
			p.checked = d.checkedAt(id, p.start)
			spans = append(spans, p)
		}
	}
	return spans, nil
}

// checkedAt forgets the earlier checks if the position has gone back, as after a rollback or a reset.
func (d *expiryDetector) checkedAt(partition, position int64) checkedTombstones {
	if checked, isKnown := d.checked[partition]; isKnown && checked.position <= position {
		return checked
	}
	return checkedTombstones{version: Empty, lastExpired: Empty}
}

// checkSpans asks the leaders for the versions of the newest tombstones, because a scan can be stale.
func (d *expiryDetector) checkSpans(ctx context.Context, spans []partitionSpan) error {
	replies, err := d.store.query(ctx, mapSlice(spans, func(p partitionSpan) command {
		return command{"ESVER", tombstoneStream, "PARTITION_KEY", tombstoneKey(p.id)}
	})...)
	if err != nil {
		return err
	}
	var reply decoder
	versions := mapSlice(replies, reply.version)
	if reply.err != nil {
		return reply.err
	}
	for i, p := range spans {
		lastExpired, err := d.checkBackward(ctx, p, versions[i])
		if err != nil {
			return err
		}
		d.checked[p.id] = checkedTombstones{version: versions[i], position: p.end, lastExpired: lastExpired}
	}
	return nil
}

// checkBackward reads from a version down to the checked tombstones, or to those that precede the span.
func (d *expiryDetector) checkBackward(ctx context.Context, p partitionSpan, version int64) (lastExpired int64, _ error) {
	lastExpired = p.checked.lastExpired
	for version > p.checked.version {
		events, err := d.scan(ctx, p, version)
		if err != nil || len(events) == 0 {
			return lastExpired, err
		}
		for _, event := range events {
			if event.Sequence < p.start {
				return lastExpired, nil
			}
			last, err := d.checkTombstone(p, event)
			if err != nil {
				return lastExpired, err
			}
			lastExpired, version = max(lastExpired, last), event.Version-1
		}
	}
	return lastExpired, nil
}

// checkTombstone returns the highest sequence that a tombstone expires, or ErrExpired if the consumer would miss events.
func (d *expiryDetector) checkTombstone(p partitionSpan, event Event) (lastExpired int64, _ error) {
	if event.Name != streamTrimmed && event.Name != prefixExpired {
		return Empty, nil
	}
	var t tombstone
	if err := event.Decode(&t); err != nil {
		return Empty, err
	}
	switch {
	case !d.since.IsZero() && cmp.Or(t.LatestMillis, event.Time.UnixMilli()) < d.since.UnixMilli():
	case event.Name == streamTrimmed && t.trimsSelectedStream(d.filter) && p.lacks(t.LastSequence, t.LastSequence+1):
		// Only the last sequence is certain to be of this stream.
		return Empty, fmt.Errorf("%w in the stream %s: %s", ErrExpired, t.Stream, expiryAdvice)
	case event.Name == prefixExpired && t.expiresSelectedPrefix(d.filter) && p.lacks(t.FirstSequence, t.endOfEvents()):
		return Empty, fmt.Errorf("%w in the streams %s*: %s", ErrExpired, t.Prefix, expiryAdvice)
	}
	return max(t.LastSequence, t.SnapshotsEnd-1), nil
}

// scan returns a backward page of unread tombstones, from a node that has reached the page's first version.
func (d *expiryDetector) scan(ctx context.Context, p partitionSpan, version int64) ([]Event, error) {
	key := tombstoneKey(p.id)
	life := command{"ESLIFE", tombstoneStream, "PARTITION_KEY", key}
	scan := command{"ESCAN", tombstoneStream, version, p.checked.version + 1, "REV", "PARTITION_KEY", key}
	scan = append(append(scan, "COUNT", scanPageSize), recordFields...)
	for waits := 0; ; waits++ {
		asked := d.store.cluster.currentNode()
		replies, err := d.store.query(ctx, life, scan)
		if err != nil {
			return nil, err
		}
		var reply decoder
		reached := reply.version(reply.field(replies[0], "last_version"))
		records := reply.records(reply.field(replies[1], "events"))
		if reply.err != nil || reached >= version {
			return toEvents(records), reply.err
		}
		if err := backOff(ctx, waits, errLagging); err != nil {
			return nil, &RetryTimeoutError{cause: err}
		}
		if waits >= waitsPerNode {
			d.store.cluster.lagged(asked)
		}
	}
}
