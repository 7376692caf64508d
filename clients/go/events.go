package sierradb

import (
	"encoding/json"
	"time"
)

// NewEvent is an event to store. Data and Metadata are stored as JSON, unless they are []byte or nil.
type NewEvent struct {
	Name     string
	ID       string // a UUID, random by default
	Data     any
	Metadata any
}

// Event is a stored event. An erased event has the name $erased and no contents.
type Event struct {
	ID        string
	Stream    string
	Name      string
	Version   int64 // the position in the stream, from 0
	Partition int64
	Sequence  int64 // the position in the partition
	Payload   []byte
	Metadata  []byte
	Time      time.Time
}

// Decode parses the payload as JSON. Decode into a struct to keep 64-bit integers exact.
func (e Event) Decode(target any) error { return json.Unmarshal(e.Payload, target) }

// DecodeMetadata parses the metadata as JSON. If the event has no metadata, the target stays unchanged.
func (e Event) DecodeMetadata(target any) error {
	if len(e.Metadata) == 0 {
		return nil
	}
	return json.Unmarshal(e.Metadata, target)
}

// A record is the immutable form of an Event, so that no attempt of a decision can change what the next attempt reads.
type record struct {
	id, stream, name             string
	version, partition, sequence int64
	payload, metadata            string
	millis                       int64
}

func toEvents(records []record) []Event {
	if len(records) == 0 {
		return nil
	}
	events := make([]Event, len(records))
	for i, r := range records {
		events[i] = Event{
			ID:        r.id,
			Stream:    r.stream,
			Name:      r.name,
			Version:   r.version,
			Partition: r.partition,
			Sequence:  r.sequence,
			Payload:   []byte(r.payload),
			Metadata:  []byte(r.metadata),
			Time:      time.UnixMilli(r.millis),
		}
	}
	return events
}
