package sierradbtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/keys"
)

const (
	partitionCount = 32
	noVersion      = -1
	erasedName     = "$erased"
)

// A server implements the commands of the client, in the forms in which the client sends them. Its errors have the text
// of error replies.
type server struct {
	mu         sync.Mutex
	now        time.Time // as of the last tick
	advanced   time.Duration
	isFrozen   bool
	partitions [partitionCount]partition
	deadlines  []deadline // pending, in the order in which they were set
}

type partition struct {
	streams      map[string][]*event
	events       map[string]*event // by id
	past         map[writeID]*pastWrite
	nextSequence int64
}

type event struct {
	write
	version, sequence, millis int64
	isErased                  bool
}

func (s *server) partitionOf(key string) *partition {
	p := &s.partitions[partitionID(key)]
	if p.streams == nil {
		*p = partition{streams: map[string][]*event{}, events: map[string]*event{}, past: map[writeID]*pastWrite{}}
	}
	return p
}

func (s *server) eventsOf(stream address) []*event {
	return s.partitionOf(stream.key).streams[stream.id]
}

func (s *server) versionOf(stream address) int64 { return int64(len(s.eventsOf(stream))) - 1 }

func (s *server) execute(pipeline [][]any) ([]any, error) {
	commands, err := parsePipeline(pipeline)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tick()
	if commands[0].name == "MULTI" {
		replies, err := s.transact(commands[1 : len(commands)-1])
		return []any{replies}, err
	}
	replies := make([]any, len(commands))
	for i, c := range commands {
		if replies[i], err = s.executeOne(c); err != nil {
			return nil, err
		}
	}
	return replies, nil
}

func (s *server) executeOne(c command) (any, error) {
	switch c.name {
	case "ESCAN":
		return s.scan(c), nil
	case "ESVER":
		return versionReply(s.versionOf(c.stream)), nil
	case "EERASE":
		return s.erase(c)
	default:
		replies, err := s.transact([]command{c})
		if err != nil {
			return nil, err
		}
		return replies[0], nil
	}
}

func versionReply(version int64) any {
	if version == noVersion {
		return nil
	}
	return version
}

// between returns the events in an inclusive range, whose bounds are versions, - or +.
func between(events []*event, first, last string) []*event {
	start, end := int64(0), int64(len(events))-1
	if version, err := strconv.ParseInt(first, 10, 64); err == nil {
		start = version
	}
	if version, err := strconv.ParseInt(last, 10, 64); err == nil {
		end = min(end, version)
	}
	if start > end {
		return nil
	}
	return events[start : end+1]
}

func (s *server) scan(c command) any {
	all := s.eventsOf(c.stream)
	selected, order := between(all, c.arguments[0], c.arguments[1]), slices.All[[]*event]
	if c.arguments[1] == "-" {
		selected, order = between(all, "-", c.arguments[0]), slices.Backward
	}
	rows := []any{}
	for _, e := range order(selected) {
		if strconv.Itoa(len(rows)) == c.options["COUNT"] {
			break
		}
		row := make([]any, len(c.fields))
		for i, field := range c.fields {
			row[i] = e.field(field)
		}
		rows = append(rows, row)
	}
	version := s.versionOf(c.stream)
	return map[any]any{
		"events":        rows,
		"has_more":      len(rows) < len(selected),
		"begins":        int64(0),
		"first_version": versionReply(min(0, version)),
		"last_version":  versionReply(version),
		"partition_key": c.stream.key,
	}
}

func (e *event) field(name string) any {
	switch name {
	case "event_id":
		return e.id
	case "stream_id":
		return e.stream.id
	case "event_name":
		if e.isErased {
			return erasedName
		}
		return e.name
	case "stream_version":
		return e.version
	case "partition_key":
		return e.stream.key
	case "partition_id":
		return partitionID(e.stream.key)
	case "partition_sequence":
		return e.sequence
	case "payload":
		return e.payload
	case "metadata":
		return e.metadata
	case "timestamp":
		return e.millis
	}
	panic("sierradbtest: unknown field " + name)
}

func (s *server) erase(c command) (any, error) {
	if err := checkErasable(c.stream.id); err != nil {
		return nil, err
	}
	p := s.partitionOf(c.stream.key)
	erased := between(s.eventsOf(c.stream), c.arguments[0], c.arguments[1])
	var snapshots []*event
	if c.arguments[1] == "+" {
		snapshots = s.eventsOf(address{id: c.stream.id + "~", key: c.stream.key})
		s.cancelDeadline(c.stream)
	}
	for _, e := range slices.Concat(erased, snapshots, p.receiptsOf(erased)) {
		if e.stream.key == c.stream.key {
			e.payload, e.metadata, e.isErased = "", "", true
			p.past[e.writeID()].isErased = true
		}
	}
	for _, w := range p.past {
		if w.kind == setDeadline && w.stream == c.stream {
			w.isErased = true
		}
	}
	return map[any]any{"events": int64(len(erased))}, nil
}

// receiptsOf returns the receipts that end the transactions of some events.
func (p *partition) receiptsOf(events []*event) (receipts []*event) {
	for _, e := range events {
		transaction := p.past[e.writeID()].transaction
		last := transaction[len(transaction)-1]
		var receipt struct{ Versions map[string]int64 }
		if last.name != "RequestCompleted" || json.Unmarshal([]byte(last.payload), &receipt) != nil {
			continue
		}
		if _, isListed := receipt.Versions[e.stream.id]; isListed && last.kind == appendEvent {
			receipts = append(receipts, p.events[last.id])
		}
	}
	return receipts
}

// store appends an event, which cancels the deadline of its stream.
func (s *server) store(w write, millis int64) *event {
	p := s.partitionOf(w.stream.key)
	e := &event{write: w, version: s.versionOf(w.stream) + 1, sequence: p.nextSequence, millis: millis}
	p.nextSequence++
	p.streams[w.stream.id] = append(p.streams[w.stream.id], e)
	p.events[w.id] = e
	s.cancelDeadline(w.stream)
	return e
}

type deadline struct {
	write
	millis int64
}

func (s *server) cancelDeadline(stream address) {
	s.deadlines = slices.DeleteFunc(s.deadlines, func(d deadline) bool { return d.stream == stream })
}

func (s *server) fireDeadlines() {
	isLater := func(d deadline) bool { return d.millis > s.now.UnixMilli() }
	due := slices.DeleteFunc(slices.Clone(s.deadlines), isLater)
	slices.SortStableFunc(due, func(a, b deadline) int { return cmp.Compare(a.millis, b.millis) })
	for _, d := range due {
		p := s.partitionOf(d.stream.key)
		if p.events[d.id] != nil { // another event has taken the id
			d.id = keys.OfName(fmt.Sprint(d.id, p.nextSequence))
		}
		d.kind, d.due = appendEvent, dueTime{}
		s.store(d.write, d.millis)
		p.remember(d.write)
	}
}
