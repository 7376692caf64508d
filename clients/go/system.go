package sierradb

import (
	"slices"
	"strings"
)

const (
	tombstoneStream = "$erased"
	deadlinePrefix  = "$deadline-"
	snapshotSuffix  = "~"

	// tombstoneKey is the partition key of the tombstones in partition 0.
	tombstoneKey = "65726173-6564-8000-8000-000000000000"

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
	"$processor-":   {"ProcessorChanged", "ConnectorStarted", "ConnectorReset"},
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

// isDeletion reports whether an event is the tombstone of an application's stream that a filter selects.
func isDeletion(event Event, filter Filter) bool {
	if event.Stream != tombstoneStream || (event.Name != streamErased && event.Name != streamTrimmed) {
		return false
	}
	var deleted struct{ Stream string }
	return event.Decode(&deleted) == nil && isApplicationStream(deleted.Stream) && filter.selectsStream(deleted.Stream)
}
