package sierradb

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/keys"
)

// A write is an encoded append or deadline. Its id makes retries idempotent.
type write struct {
	stream, name, id  string
	payload, metadata string
	expected          int64
	callerChoseID     bool
	due               string // for a deadline, the first argument of ELATER
}

func newWrite(stream string, event NewEvent) (write, error) {
	payload, err := encode(event.Data)
	if err != nil {
		return write{}, fmt.Errorf("encoding the data of %s: %w", event.Name, err)
	}
	metadata, err := encode(event.Metadata)
	if err == nil {
		metadata, err = withEventVersion(metadata, event.EventVersion)
	}
	if err != nil {
		return write{}, fmt.Errorf("encoding the metadata of %s: %w", event.Name, err)
	}
	w := write{stream: stream, name: event.Name, id: event.ID, payload: payload, metadata: metadata, expected: Any}
	w.callerChoseID = w.id != ""
	if !w.callerChoseID {
		w.id = newUUID()
	}
	return w, nil
}

// newUUID returns a UUIDv7. The server skips its older indexes when it checks that such an id is new.
func newUUID() string {
	var id [16]byte
	binary.BigEndian.PutUint64(id[:], uint64(time.Now().UnixMilli())<<16)
	rand.Read(id[6:])
	id[6] = id[6]&0x0f | 0x70 // version 7
	id[8] = id[8]&0x3f | 0x80 // variant of RFC 9562
	return keys.WithHyphens(hex.EncodeToString(id[:]))
}

func (w write) isAppend() bool { return w.due == "" }

func (w write) command() command {
	if w.isAppend() {
		return w.appendArguments(command{"EAPPEND"})
	}
	return w.appendArguments(command{"ELATER", w.due})
}

func (w write) appendArguments(words command) command {
	words = append(words, w.stream)
	if w.due != never {
		words = append(words, w.name, "PAYLOAD", w.payload)
	}
	words = append(words, "EVENT_ID", w.id)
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

// expectVersions makes the writes conditional on the given versions of their streams.
func expectVersions(writes []write, before map[string]int64) {
	appended := map[string]int64{}
	for i, w := range writes {
		if version, known := before[w.stream]; known {
			writes[i].expected = version + appended[w.stream]
		}
		if w.isAppend() {
			appended[w.stream]++
		}
	}
}

// committed describes the events that a transaction has appended.
type committed struct {
	versions map[string]int64 // the last version that each stream has received
	last     Position
}

func nothingCommitted() committed {
	return committed{versions: map[string]int64{}, last: Position{Partition: Empty, Sequence: Empty}}
}

// commit stores writes atomically if the checks hold.
func (s *Store) commit(ctx context.Context, checks []command, writes []write) (committed, error) {
	return s.resumeCommit(ctx, false, checks, writes)
}

// resumeCommit is like commit, for writes that another command may have stored already.
func (s *Store) resumeCommit(
	ctx context.Context, mayBeStored bool, checks []command, writes []write,
) (committed, error) {
	commands := slices.Clone(checks)
	for _, w := range writes {
		commands = append(commands, w.command())
	}
	needsTransaction := len(commands) > 1
	if needsTransaction {
		commands = slices.Concat([]command{{"MULTI"}}, commands, []command{{"EXEC"}})
	}

	reply, err := s.resumeWrite(ctx, routeToStreams(writes[0].stream), mayBeStored, commands)
	if err != nil {
		return committed{}, err
	}

	var d decoder
	replies := []any{reply}
	if needsTransaction {
		replies = d.tuple(reply, len(checks)+len(writes))[len(checks):]
	}
	stored := nothingCommitted()
	for i, w := range writes {
		if w.isAppend() {
			s.cluster.appended(replies[i])
			stored.versions[w.stream] = d.integer(d.field(replies[i], "stream_version"))
			stored.last.Partition = d.integer(d.field(replies[i], "partition_id"))
			stored.last.Sequence = d.integer(d.field(replies[i], "partition_sequence"))
		}
	}
	if d.err != nil {
		return committed{}, &RetryTimeoutError{OutcomeUnknown: true, cause: d.err}
	}
	return stored, nil
}
