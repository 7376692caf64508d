package sierradbtest

import (
	"fmt"
	"slices"
	"strconv"
)

// transact executes EAPPEND, ELATER and ECHECK commands atomically, and returns a reply for each.
func (s *server) transact(commands []command) ([]any, error) {
	writes := make([]write, len(commands))
	for i, c := range commands {
		var err error
		if writes[i], err = parseWrite(c, s.now); err != nil {
			return nil, err
		}
		if first := commands[0].stream; c.stream.key != first.key {
			return nil, invalid("all events of a transaction need the same partition key, but the streams %s and %s "+
				"have different keys; nothing was written. Put the same tag, such as {1}, into each stream id",
				first.id, c.stream.id)
		}
	}
	p := s.partitionOf(writes[0].stream.key)
	changes := slices.DeleteFunc(slices.Clone(writes), func(w write) bool { return w.kind == checkVersion })
	isRepeated, err := p.isRepetition(changes, writes)
	if err == nil && !isRepeated {
		err = s.checkVersions(writes)
	}
	if err != nil {
		return nil, err
	}
	if !isRepeated {
		s.apply(changes)
		p.remember(changes...)
		s.fireDeadlines()
	}

	replies := make([]any, len(writes))
	for i, w := range writes {
		if w.kind == appendEvent {
			e := p.events[w.id]
			replies[i] = map[any]any{
				"stream_version": e.version, "partition_id": partitionID(w.stream.key), "partition_sequence": e.sequence,
			}
		}
	}
	return replies, nil
}

// checkVersions evaluates each condition after the appends that precede it.
func (s *server) checkVersions(writes []write) error {
	appended := map[address]int64{}
	for _, w := range writes {
		if events := s.eventsOf(w.stream); len(events) > 0 && events[0].stream != w.stream {
			return fmt.Errorf("DBOPFAILED stream %s has another partition key", w.stream.id)
		}
		version, current := s.versionOf(w.stream)+appended[w.stream], "empty"
		if version != noVersion {
			current = strconv.FormatInt(version, 10)
		}
		if w.expected != "" && w.expected != current && (w.expected != "exists" || version == noVersion) {
			return fmt.Errorf("WRONGVER current stream version is %s but expected %s for partition key %s and stream id %s",
				current, w.expected, w.stream.key, w.stream.id)
		}
		if w.kind == appendEvent {
			appended[w.stream]++
		}
	}
	return nil
}

// apply stores the events first, because no event of the same transaction cancels a deadline.
func (s *server) apply(writes []write) {
	now := s.now.UnixMilli()
	for _, w := range writes {
		if w.kind == appendEvent {
			s.store(w, now)
		}
	}
	for _, w := range writes {
		if w.kind != appendEvent {
			s.cancelDeadline(w.stream)
		}
		if w.kind == setDeadline {
			s.deadlines = append(s.deadlines, deadline{write: w, millis: max(now, w.due.millisAfter(now))})
		}
	}
}
