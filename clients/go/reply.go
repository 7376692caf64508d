package sierradb

import (
	"fmt"
	"slices"
)

const recordFieldCount = 9

// recordFields selects the fields that decoder.records expects.
var recordFields = command{
	"FIELDS", recordFieldCount,
	"event_id", "stream_id", "event_name", "stream_version", "partition_id", "partition_sequence",
	"payload", "metadata", "timestamp",
}

// recordFieldsWithFormerName adds the field that decoder.formerName expects.
var recordFieldsWithFormerName = slices.Concat(command{"FIELDS", recordFieldCount + 1}, recordFields[2:], command{"erased"})

// A decoder converts replies of RESP2 and RESP3. It returns zero values for a malformed reply, and keeps the first error.
type decoder struct{ err error }

func (d *decoder) fail(expected string, reply any) {
	if d.err == nil {
		d.err = fmt.Errorf("unexpected reply from the server: expected %s, got %T", expected, reply)
	}
}

func (d *decoder) field(reply any, key string) any {
	value, ok := lookUp(reply, key)
	if !ok {
		d.fail("a map with "+key, reply)
	}
	return value
}

// optionalField returns nil if a map lacks the entry.
func optionalField(reply any, key string) any {
	value, _ := lookUp(reply, key)
	return value
}

// lookUp returns an entry of a map, which RESP2 sends as a flat array.
func lookUp(reply any, key string) (value any, ok bool) {
	switch entries := reply.(type) {
	case map[any]any:
		value, ok = entries[key]
	case map[string]any:
		value, ok = entries[key]
	case []any:
		for i := 0; i+1 < len(entries); i += 2 {
			if entries[i] == key {
				return entries[i+1], true
			}
		}
	}
	return value, ok
}

func (d *decoder) array(reply any) []any {
	elements, ok := reply.([]any)
	if !ok {
		d.fail("an array", reply)
	}
	return elements
}

// tuple returns an array of exactly the given length.
func (d *decoder) tuple(reply any, length int) []any {
	elements := d.array(reply)
	if len(elements) != length {
		d.fail(fmt.Sprintf("%d elements", length), reply)
		return make([]any, length)
	}
	return elements
}

// text returns a string, or "" for null.
func (d *decoder) text(reply any) string {
	text, ok := reply.(string)
	if !ok && reply != nil {
		d.fail("a string", reply)
	}
	return text
}

func (d *decoder) integer(reply any) int64 {
	number, ok := reply.(int64)
	if !ok {
		d.fail("an integer", reply)
	}
	return number
}

// version returns an integer, or Empty for null.
func (d *decoder) version(reply any) int64 {
	if reply == nil {
		return Empty
	}
	return d.integer(reply)
}

func (d *decoder) boolean(reply any) bool {
	if value, ok := reply.(bool); ok {
		return value
	}
	return d.integer(reply) != 0
}

func (d *decoder) records(reply any) []record {
	rows := d.array(reply)
	records := make([]record, len(rows))
	for i, row := range rows {
		fields := d.array(row)
		if len(fields) < recordFieldCount {
			fields = d.tuple(row, recordFieldCount)
		}
		records[i] = record{
			id:        d.text(fields[0]),
			stream:    d.text(fields[1]),
			name:      d.text(fields[2]),
			version:   d.integer(fields[3]),
			partition: d.integer(fields[4]),
			sequence:  d.integer(fields[5]),
			payload:   d.text(fields[6]),
			metadata:  d.text(fields[7]),
			millis:    d.integer(fields[8]),
		}
	}
	return records
}

// formerName returns the name that an erased event had.
func (d *decoder) formerName(row any) string {
	return d.text(d.tuple(row, recordFieldCount+1)[recordFieldCount])
}
