package sierradb

import "testing"

func TestEventVersionIsMergedIntoTheMetadata(t *testing.T) {
	for _, test := range []struct {
		event NewEvent
		want  string
	}{
		{NewEvent{}, ""},
		{NewEvent{EventVersion: 1, Metadata: []int{1}}, "[1]"},
		{NewEvent{EventVersion: 2}, `{"event_version":"2"}`},
		{NewEvent{EventVersion: 2, ID: newUUID(), Metadata: map[string]int(nil)}, `{"event_version":"2"}`},
		{NewEvent{EventVersion: 2, Metadata: []byte(" { } ")}, `{"event_version":"2"}`},
		{NewEvent{EventVersion: 2, Metadata: struct{ N int64 }{1<<53 + 1}}, `{"N":9007199254740993,"event_version":"2"}`},
		{NewEvent{EventVersion: 3, Metadata: map[string]int{"a": 1, "event_version": 2}}, `{"a":1,"event_version":"3"}`},
	} {
		equal(t, must(newWrite("a", test.event)).metadata, test.want)
	}
	for _, event := range []NewEvent{
		{EventVersion: -1}, {EventVersion: maxEventVersion + 1},
		{EventVersion: 2, Metadata: "text"}, {EventVersion: 2, Metadata: []byte{0xff}},
	} {
		_, err := newWrite("a", event)
		contains(t, errorAs[*Error](t, err).Message, "EventVersion")
	}
}

func TestEventVersionOfStoredEvents(t *testing.T) {
	for metadata, want := range map[string]int{
		"": 1, "\xff": 1, "[2]": 1, `{"a":"2"}`: 1,
		`{"event_version":"2"}`: 2, `{"event_version": 3 }`: 3,
		`{"event_version":"two"}`: 0, `{"event_version":-1}`: 0, `{"event_version":2.5}`: 0,
	} {
		equal(t, Event{Metadata: []byte(metadata)}.EventVersion(), want)
	}
}
