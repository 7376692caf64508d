package sierradb

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"fmt"
)

// A write is an encoded append or deadline. Its id makes retries idempotent.
type write struct {
	stream, name, id  string
	payload, metadata string
	expected          int64
	due               string // for a deadline, the time from now
}

func newWrite(stream string, event NewEvent) (write, error) {
	payload, err := encode(event.Data)
	if err != nil {
		return write{}, fmt.Errorf("encoding the data of %s: %w", event.Name, err)
	}
	metadata, err := encode(event.Metadata)
	if err != nil {
		return write{}, fmt.Errorf("encoding the metadata of %s: %w", event.Name, err)
	}
	if event.ID == "" {
		event.ID = newUUID()
	}
	return write{stream: stream, name: event.Name, id: event.ID, payload: payload, metadata: metadata, expected: Any}, nil
}

func encode(value any) (string, error) {
	switch value := value.(type) {
	case nil:
		return "", nil
	case []byte:
		return string(value), nil
	default:
		encoded, err := json.Marshal(value)
		return string(encoded), err
	}
}

func newUUID() string {
	var id [16]byte
	rand.Read(id[:])
	id[6] = id[6]&0x0f | 0x40 // version 4
	id[8] = id[8]&0x3f | 0x80 // variant of RFC 9562
	digits := hex.EncodeToString(id[:])
	return digits[:8] + "-" + digits[8:12] + "-" + digits[12:16] + "-" + digits[16:20] + "-" + digits[20:]
}

func (w write) isAppend() bool { return w.due == "" }

func (w write) command() command {
	words := command{"EAPPEND"}
	if !w.isAppend() {
		words = command{"ELATER", w.due}
	}
	words = append(words, w.stream, w.name, "PAYLOAD", w.payload, "EVENT_ID", w.id)
	if w.metadata != "" {
		words = append(words, "METADATA", w.metadata)
	}
	if w.expected != Any {
		words = append(words, "EXPECTED_VERSION", versionArgument(w.expected))
	}
	return words
}

func versionArgument(version int64) any {
	if version == Empty {
		return "empty"
	}
	return version
}

// expectVersions makes the writes conditional on the given versions of their streams. It returns the resulting version
// of each such stream that gets events.
func expectVersions(writes []write, before map[string]int64) map[string]int64 {
	after := map[string]int64{}
	for i, w := range writes {
		version, known := after[w.stream]
		if !known {
			version, known = before[w.stream]
		}
		if !known {
			continue
		}
		writes[i].expected = version
		if w.isAppend() {
			after[w.stream] = version + 1
		}
	}
	return after
}

// commit stores writes atomically if the checks hold, and returns the last version that each stream has received.
func (s *Store) commit(ctx context.Context, checks []command, writes []write) (map[string]int64, error) {
	commands := make([]command, 0, len(checks)+len(writes)+2)
	commands = append(commands, command{"MULTI"})
	commands = append(commands, checks...)
	for _, w := range writes {
		commands = append(commands, w.command())
	}
	needsTransaction := len(checks)+len(writes) > 1
	if needsTransaction {
		commands = append(commands, command{"EXEC"})
	} else {
		commands = commands[1:]
	}

	reply, err := s.write(ctx, commands...)
	if err != nil {
		return nil, err
	}

	var d decoder
	replies := []any{reply}
	if needsTransaction {
		replies = d.tuple(reply, len(checks)+len(writes))[len(checks):]
	}
	versions := map[string]int64{}
	for i, w := range writes {
		if w.isAppend() {
			versions[w.stream] = d.integer(d.field(replies[i], "stream_version"))
		}
	}
	if d.err != nil {
		return nil, &RetryTimeoutError{OutcomeUnknown: true, cause: d.err}
	}
	return versions, nil
}
