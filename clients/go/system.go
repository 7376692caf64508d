package sierradb

import (
	"fmt"
	"slices"
	"strings"
)

const (
	tombstoneStream = "$erased"
	deadlinePrefix  = "$deadline-"
	snapshotSuffix  = "~"
	receiptPrefix   = "request:"

	streamErased  = "StreamErased"
	streamTrimmed = "StreamTrimmed"
	prefixExpired = "PrefixExpired"
)

// systemRecords holds the names of the server's records, by stream id or by a prefix that ends with a hyphen.
var systemRecords = map[string][]string{
	tombstoneStream: {streamErased, streamTrimmed, prefixExpired},
	"$users":        {"UserSet", "UserDeleted", "LoginRequired", "LoginWaived"},
	"$retention":    {"RuleSet", "RuleRemoved", "RetentionEnabled", "GoneCounted"},
	"$group-":       {"GroupChanged", "GroupDeleted"},
	"$processor-":   {"ProcessorChanged"},
	"$pending-":     {"Requests", "Snapshot"},
	deadlinePrefix:  {"DeadlineSet", "DeadlineCancelled"},
}

// systemRecordsOf returns nil for an application's stream.
func systemRecordsOf(stream string) []string {
	if hyphen := strings.IndexByte(stream, '-'); hyphen >= 0 {
		stream = stream[:hyphen+1]
	}
	return systemRecords[stream]
}

func isApplicationStream(stream string) bool {
	return systemRecordsOf(stream) == nil && !strings.HasSuffix(stream, snapshotSuffix)
}

// isApplicationEvent returns false for erased events, snapshots, receipts and the server's records.
func isApplicationEvent(event Event) bool {
	return event.Name != erasedEventName &&
		!strings.HasSuffix(event.Stream, snapshotSuffix) &&
		!slices.Contains(systemRecordsOf(event.Stream), event.Name) &&
		!isReceipt(event)
}

// A tombstone is the payload of a record in tombstoneStream. Its ranges are inclusive.
type tombstone struct {
	Stream        string   `json:"stream"`
	Prefix        string   `json:"prefix"`
	Except        []string `json:"except"`
	FirstVersion  int64    `json:"first_version"`
	LastVersion   int64    `json:"last_version"`
	FirstSequence int64    `json:"first_sequence"`
	LastSequence  int64    `json:"last_sequence"`
	LatestMillis  int64    `json:"latest_time"` // or 0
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
