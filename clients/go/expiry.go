package sierradb

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// maxExpiredRanges is the number of ranges that a partition keeps apart. The farthest ranges are merged.
const maxExpiredRanges = 1000

const expiryAdvice = "exclude these streams with the filter's Prefixes, or set AllowExpired"

// An expiryDetector decides whether a page with the flag Expired lacks events that a filter selects. The server omits
// expired and filtered events alike, so the detector compares the page's gaps with the tombstones. A tombstone has no
// event names, so only the filter's prefixes count.
type expiryDetector struct {
	store      *Store
	filter     Filter
	since      time.Time // earlier events do not count, unless the time is zero
	partitions map[int64]*partitionExpiry
}

func newExpiryDetector(store *Store, filter Filter) *expiryDetector {
	return &expiryDetector{store: store, filter: filter, partitions: map[int64]*partitionExpiry{}}
}

// A partitionExpiry holds what the tombstones of a partition say about the sequences from a position on.
type partitionExpiry struct {
	id          int64
	position    int64
	readVersion int64          // of the newest tombstone that has been read
	lastTrim    int64          // the sequence of the newest tombstone that has expired any events
	ahead       []expiredRange // ordered by their first sequence
}

// An expiredRange is an inclusive range of sequences in which selected events may have expired.
type expiredRange struct {
	first, last int64
	streams     string
}

// check returns ErrExpired if the page after a token lacks selected events.
func (d *expiryDetector) check(ctx context.Context, token string, page *Page) error {
	starts, err := parseToken(token)
	if err != nil {
		return err
	}
	ends, err := parseToken(page.Token)
	if err != nil {
		return err
	}
	received := map[int64][]int64{}
	for _, event := range page.Events {
		received[event.Partition] = append(received[event.Partition], event.Sequence)
	}
	var withGaps []*partitionExpiry
	for id := range int64(len(ends)) {
		if hasGap(received[id], starts.next(id), ends.next(id)) {
			withGaps = append(withGaps, d.partitionAt(id, starts.next(id)))
		}
	}
	if len(withGaps) == 0 {
		return nil
	}
	// Without the permission, no tombstone explains the gaps, and the error below names the permission.
	if err := d.refresh(ctx, withGaps); err != nil && !hasCode(err, "NOPERM") {
		return fmt.Errorf("reading %s to check for expired events, which AllowExpired skips: %w", tombstoneStream, err)
	}

	for _, p := range withGaps {
		for _, r := range p.ahead {
			if hasGap(received[p.id], max(r.first, p.position), min(r.last+1, ends.next(p.id))) {
				return fmt.Errorf("%w in %s: %s", ErrExpired, r.streams, expiryAdvice)
			}
		}
	}
	// Lost events have no tombstone, so they show only if no trim can explain the flag.
	if !slices.ContainsFunc(withGaps, func(p *partitionExpiry) bool { return p.lastTrim >= p.position }) {
		return fmt.Errorf("%w or are lost, and no tombstone names their streams: let the user read %s, or set AllowExpired",
			ErrExpired, tombstoneStream)
	}
	return nil
}

// hasGap reports whether ordered sequences lack any sequence from start to before end.
func hasGap(sequences []int64, start, end int64) bool {
	from, _ := slices.BinarySearch(sequences, start)
	to, _ := slices.BinarySearch(sequences, end)
	return start < end && int64(to-from) < end-start
}

// partitionAt moves a partition's state to a position, which goes back if the database has been restored.
func (d *expiryDetector) partitionAt(id, position int64) *partitionExpiry {
	p := d.partitions[id]
	if p == nil || position < p.position {
		p = &partitionExpiry{id: id, readVersion: Empty, lastTrim: Empty}
		d.partitions[id] = p
	}
	p.position = position
	p.ahead = slices.DeleteFunc(p.ahead, func(r expiredRange) bool { return r.last < position })
	return p
}

// refresh reads the new tombstones. It asks the leaders for the versions, because a scan can be stale.
func (d *expiryDetector) refresh(ctx context.Context, partitions []*partitionExpiry) error {
	commands := make([]command, len(partitions))
	for i, p := range partitions {
		commands[i] = command{"ESVER", tombstoneStream, "PARTITION_KEY", tombstoneKey(p.id)}
	}
	replies, err := d.store.query(ctx, commands...)
	if err != nil {
		return err
	}
	var reply decoder
	for i, p := range partitions {
		newest := reply.version(replies[i])
		if err := d.readBackward(ctx, p, newest); err != nil {
			return err
		}
		p.readVersion = newest
	}
	return reply.err
}

// readBackward reads from a version down to the known tombstones, or to those that precede the position.
func (d *expiryDetector) readBackward(ctx context.Context, p *partitionExpiry, version int64) error {
	for version > p.readVersion {
		events, err := d.scan(ctx, p, version)
		if err != nil || len(events) == 0 {
			return err
		}
		for _, event := range events {
			if event.Sequence < p.position {
				return nil
			}
			if err := d.add(p, event); err != nil {
				return err
			}
			version = event.Version - 1
		}
	}
	return nil
}

// scan returns a backward page of unread tombstones, from a node that has reached the page's first version.
func (d *expiryDetector) scan(ctx context.Context, p *partitionExpiry, version int64) ([]Event, error) {
	key := tombstoneKey(p.id)
	life := command{"ESLIFE", tombstoneStream, "PARTITION_KEY", key}
	scan := command{"ESCAN", tombstoneStream, version, p.readVersion + 1, "REV", "PARTITION_KEY", key}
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
			return nil, err
		}
		if waits >= waitsPerNode {
			d.store.cluster.lagged(asked)
		}
	}
}

func (d *expiryDetector) add(p *partitionExpiry, event Event) error {
	if event.Name != streamTrimmed && event.Name != prefixExpired {
		return nil
	}
	var t tombstone
	if err := event.Decode(&t); err != nil {
		return err
	}
	p.lastTrim = max(p.lastTrim, event.Sequence)
	switch {
	case t.LastSequence < p.position:
	case !d.since.IsZero() && cmp.Or(t.LatestMillis, event.Time.UnixMilli()) < d.since.UnixMilli():
	case event.Name == streamTrimmed && t.trimsSelectedStream(d.filter):
		// Only the last sequence is certain to be unhandled and of this stream.
		p.insert(expiredRange{t.LastSequence, t.LastSequence, "the stream " + t.Stream})
	case event.Name == prefixExpired && slices.ContainsFunc(d.filter.prefixesOrAll(), t.mayExpire):
		p.insert(expiredRange{t.FirstSequence, t.LastSequence, "the streams " + t.Prefix + "*"})
	}
	return nil
}

func (p *partitionExpiry) insert(r expiredRange) {
	index, _ := slices.BinarySearchFunc(p.ahead, r, func(a, b expiredRange) int { return cmp.Compare(a.first, b.first) })
	p.ahead = slices.Insert(p.ahead, index, r)
	if len(p.ahead) > maxExpiredRanges {
		merged := &p.ahead[maxExpiredRanges-1]
		merged.last = max(merged.last, p.ahead[maxExpiredRanges].last)
		p.ahead = p.ahead[:maxExpiredRanges]
	}
}

// expiresRoutinely reports whether a stream id or a prefix belongs to system streams or receipts, which are never gaps.
func expiresRoutinely(prefix string) bool {
	return strings.HasPrefix(prefix, "$") || strings.HasPrefix(prefix, receiptPrefix)
}

// trimsSelectedStream ignores system streams, receipts and snapshots.
func (t tombstone) trimsSelectedStream(filter Filter) bool {
	return t.FirstVersion <= t.LastVersion && filter.selectsStream(t.Stream) &&
		!expiresRoutinely(t.Stream) && !strings.HasSuffix(t.Stream, snapshotSuffix)
}

// mayExpire reports whether a retention policy may cover streams with a prefix.
func (t tombstone) mayExpire(prefix string) bool {
	exempts := func(pattern string) bool {
		exempt, isPrefix := strings.CutSuffix(pattern, "*")
		return isPrefix && strings.HasPrefix(prefix, exempt)
	}
	return !expiresRoutinely(t.Prefix) && !expiresRoutinely(prefix) &&
		(strings.HasPrefix(t.Prefix, prefix) || strings.HasPrefix(prefix, t.Prefix)) &&
		!slices.ContainsFunc(t.Except, exempts)
}
