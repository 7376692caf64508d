package main

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"time"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
)

// A request has the arguments of all operations.
type request struct {
	ID        int
	Operation string

	Client        string
	Addresses     []string
	TimeoutMillis int

	Stream       string
	Events       []eventFields
	Expected     *int64
	After        *int64
	Last         int
	Bytes        bool
	AllowTrimmed bool
	AllowErased  bool
	Trace        map[string]string
	Traced       bool

	Initial   []any
	Snapshots *sierradb.Snapshots

	Key         string
	Fingerprint *string
	Read        []string
	Append      []appendFields
	Result      json.RawMessage

	Prefixes      []string
	Names         []string
	FilterVersion int
	AllowExpired  allowExpired
	Token         string
	Group         string
	Until         []string
	DeleteStreams bool

	Name       string
	Database   string
	Tables     []string
	OnDeletion bool
}

// allowExpired is a flag or a time.
type allowExpired struct {
	all   bool
	until time.Time
}

func (a *allowExpired) UnmarshalJSON(text []byte) error {
	if bytes.HasPrefix(text, []byte(`"`)) {
		return json.Unmarshal(text, &a.until)
	}
	return json.Unmarshal(text, &a.all)
}

type appendFields struct {
	Stream string
	Events []eventFields
}

type eventFields struct {
	Name         string
	Data         any
	Hex          *string
	Metadata     any
	EventVersion int
}

func (r request) filter() sierradb.Filter {
	return sierradb.Filter{Prefixes: r.Prefixes, Names: r.Names, Version: r.FilterVersion}
}

func newEvents(given []eventFields) []sierradb.NewEvent {
	var events []sierradb.NewEvent
	for _, each := range given {
		event := sierradb.NewEvent{Name: each.Name, Data: each.Data, Metadata: each.Metadata, EventVersion: each.EventVersion}
		if each.Hex != nil {
			event.Data = must(hex.DecodeString(*each.Hex))
		}
		events = append(events, event)
	}
	return events
}

// report adds events to the result.
func (c call) report(events ...sierradb.Event) error {
	reported, _ := c.result["events"].([]fields)
	reported = append([]fields{}, reported...)
	for _, event := range events {
		described, err := describe(event, c.Bytes)
		if err != nil {
			return err
		}
		reported = append(reported, described)
	}
	c.result["events"] = reported
	return nil
}

func describe(event sierradb.Event, asBytes bool) (fields, error) {
	described := fields{"stream": event.Stream, "version": event.Version, "name": event.Name}
	if asBytes {
		described["hex"] = hex.EncodeToString(event.Payload)
		return described, nil
	}
	var data json.RawMessage
	if len(event.Payload) > 0 {
		if err := event.Decode(&data); err != nil {
			return nil, err
		}
	}
	metadata := fields{}
	if bytes.HasPrefix(event.Metadata, []byte("{")) {
		if err := event.DecodeMetadata(&metadata); err != nil {
			return nil, err
		}
	}
	described["data"] = data
	described["metadata"] = metadata
	described["eventVersion"] = event.EventVersion()
	return described, nil
}

// valueOf returns the field value of the payload, or else the event's name.
func valueOf(event sierradb.Event) any {
	var data struct{ Value any }
	if event.Decode(&data) != nil || data.Value == nil {
		return event.Name
	}
	return data.Value
}
