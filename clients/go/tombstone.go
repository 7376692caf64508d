package sierradb

import (
	"fmt"
	"slices"
	"strings"
)

// A tombstone is the payload of a record in tombstoneStream. Its ranges are inclusive.
type tombstone struct {
	Stream        string   `json:"stream"`
	Prefix        string   `json:"prefix"`
	Except        []string `json:"except"`
	FirstVersion  int64    `json:"first_version"`
	LastVersion   int64    `json:"last_version"`
	FirstSequence int64    `json:"first_sequence"`
	LastSequence  int64    `json:"last_sequence"`
	SnapshotsEnd  int64    `json:"snapshots_end"` // exclusive, or 0
	EventsEnd     *int64   `json:"events_end"`    // exclusive, or nil before release 0.11.0
	LatestMillis  int64    `json:"latest_time"`   // or 0
}

// tombstoneKey returns the partition key of a partition's tombstones. The partition follows the UUID's variant bits.
func tombstoneKey(partition int64) string {
	low := fmt.Sprintf("%016x", 1<<63|uint64(partition)<<46)
	return "65726173-6564-8000-" + low[:4] + "-" + low[4:]
}

// isDeletion reports whether an event is the tombstone of an application's stream that a filter selects.
func isDeletion(event Event, filter Filter) bool {
	if event.Stream != tombstoneStream || (event.Name != streamErased && event.Name != streamTrimmed) {
		return false
	}
	var t tombstone
	return event.Decode(&t) == nil && isApplicationStream(t.Stream) && filter.selectsStream(t.Stream)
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

func (t tombstone) expiresSelectedPrefix(filter Filter) bool {
	return slices.ContainsFunc(filter.prefixesOrAll(), t.mayExpire)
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

// endOfEvents returns the sequence after the last event of a retention policy that a consumer can miss.
func (t tombstone) endOfEvents() int64 {
	if t.EventsEnd == nil {
		return t.LastSequence + 1
	}
	return min(t.LastSequence+1, *t.EventsEnd)
}
