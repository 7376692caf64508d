package sierradb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Tx is one attempt of a decision, for one goroutine. All its streams need a common tag, such as {show-1}.
type Tx struct {
	ctx            context.Context
	store          *Store
	versions       map[string]int64 // as of the first read
	reads          int
	checks, writes []command // each write begins with its stream
	err            error
}

// Read returns the stored events, without this attempt's appends. The decision runs again if the stream changes.
func (tx *Tx) Read(stream string) ([]Event, error) { return tx.read(stream, false) }

// ReadRemaining is like Read, but accepts a trimmed stream instead of returning [ErrTrimmed].
func (tx *Tx) ReadRemaining(stream string) ([]Event, error) { return tx.read(stream, true) }

func (tx *Tx) read(stream string, allowTrimmed bool) (events []Event, _ error) {
	var begins, next, version int64
	tx.reads++
	for hasMore, lags := true, 0; hasMore; {
		scan := append(command{"ESCAN", stream, next, "+", "COUNT", 1000}, eventFields...)
		replies, err := tx.store.retry(tx.ctx, 0, command{"ESVER", stream}, command{"ESLIFE", stream}, scan)
		if err != nil {
			return nil, err
		} else if lags == 0 { // a lagging node may never reach the latest version of a busy stream
			version = number(replies[0])
		}
		begins, hasMore = number(field(replies[1], "begins")), flag(field(replies[2], "has_more"))
		for _, event := range decode(field(replies[2], "events")) {
			events, next = append(events, event), event.Version+1
		}
		first, last := number(field(replies[1], "first_version")), number(field(replies[1], "last_version"))
		if last < version || !hasMore && first != Empty && max(first, next) <= version {
			if err := pause(tx.ctx, lags, "the node lags, or the stream's last event is lost", false); err != nil {
				return nil, err
			}
			hasMore, lags = true, lags+1
		}
	}
	events = slices.DeleteFunc(events, func(e Event) bool { return e.Version < begins || e.Version > version })
	if _, wasRead := tx.versions[stream]; !wasRead {
		tx.versions[stream] = version
	}
	tx.checks = append(tx.checks, command{"ECHECK", stream, expected(version)})
	if len(events) > 0 { // a deletion does not change the version
		tx.checks = append(tx.checks, command{"ECHECK", stream, "exists"})
	}
	if !allowTrimmed && int64(len(events)) <= version-begins {
		return nil, fmt.Errorf("%s: %w", stream, ErrTrimmed)
	}
	return events, nil
}

// Append appends events when the decision returns.
func (tx *Tx) Append(stream string, events ...NewEvent) {
	for _, event := range events {
		tx.add(stream, event, "EAPPEND", stream)
	}
}

// SetDeadline makes the server append an event later, unless the stream gets another event first.
func (tx *Tx) SetDeadline(stream string, after time.Duration, event NewEvent) {
	tx.add(stream, event, "ELATER", fmt.Sprintf("+%dms", max(0, after+time.Millisecond-1).Milliseconds()), stream)
}

func (tx *Tx) add(stream string, event NewEvent, words ...any) {
	arguments, err := encode(event)
	tx.writes, tx.err = append(tx.writes, slices.Concat(command{stream}, words, arguments)), errors.Join(tx.err, err)
}

// verify checks that all reads show the same instant, which no transaction does for a decision without writes.
func (tx *Tx) verify() error {
	for stream, version := range tx.versions {
		if replies, err := tx.store.retry(tx.ctx, 0, command{"ESVER", stream}); err != nil {
			return err
		} else if number(replies[0]) != version {
			return &WrongVersionError{stream, number(replies[0])}
		}
	}
	return nil
}

// commit returns the reply to the last write.
func (tx *Tx) commit() (any, error) {
	if tx.err != nil {
		return nil, tx.err
	} else if _, err := tx.store.retry(tx.ctx, 0, command{"MULTI"}, command{"EXEC"}); err != nil {
		return nil, err // writes behind a rejected MULTI could run one by one
	}
	commands := append([]command{{"MULTI"}}, tx.checks...)
	for _, w := range tx.writes {
		if version, isKnown := tx.versions[w[0].(string)]; isKnown {
			if w = append(w, "EXPECTED_VERSION", expected(version)); w[1] == "EAPPEND" {
				tx.versions[w[0].(string)]++
			}
		}
		commands = append(commands, w[1:])
	}
	replies, err := tx.store.retry(tx.ctx, 0, append(commands, command{"EXEC"})...)
	if err != nil {
		return nil, err
	}
	return replies[len(commands)].([]any)[len(commands)-2], nil
}

func expected(version int64) any {
	if version == Empty {
		return "empty"
	}
	return version
}
