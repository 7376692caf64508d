package sierradbtest

import (
	"errors"
	"slices"
)

// A writeID identifies a write in its partition. A deadline can have the id of an event.
type writeID struct {
	id      string
	isEvent bool
}

func (w write) writeID() writeID { return writeID{id: w.id, isEvent: w.kind == appendEvent} }

// A pastWrite is a stored event, deadline or cancellation, with which a retry is compared.
type pastWrite struct {
	write
	transaction []*pastWrite
	end         int64 // the partition's next sequence after the transaction
	isErased    bool
}

func (p *partition) remember(writes ...write) {
	transaction := make([]*pastWrite, len(writes))
	for i, w := range writes {
		transaction[i] = &pastWrite{write: w, transaction: transaction, end: p.nextSequence}
		p.past[w.writeID()] = transaction[i]
	}
}

// isRepetition reports whether the changes repeat a whole transaction, or one write of a transaction. It rejects any
// other reuse of an id. The conditions also include the transaction's checks.
func (p *partition) isRepetition(changes, conditions []write) (bool, error) {
	var first *pastWrite
	ids := map[writeID]bool{}
	for _, w := range changes {
		if ids[w.writeID()] {
			return false, invalid("event id %s occurs twice in one transaction", w.id)
		}
		ids[w.writeID()] = true
		if first == nil {
			first = p.past[w.writeID()]
		}
	}
	if first == nil {
		return false, nil
	}
	stored := first.transaction
	if len(changes) == 1 {
		stored = []*pastWrite{first}
	}
	// Without an event, the changes could also set a deadline again, after a stream that was read has changed.
	hasEvent := slices.ContainsFunc(changes, func(w write) bool { return w.kind == appendEvent })
	isNewer := func(condition write) bool {
		events := p.streams[condition.stream.id]
		return condition.expected != "" && len(events) > 0 && events[len(events)-1].sequence >= first.end
	}
	if !slices.EqualFunc(stored, changes, (*pastWrite).matches) || (!hasEvent && slices.ContainsFunc(conditions, isNewer)) {
		return false, errors.New("IDCONFLICT an event id already exists with other content, or in another transaction")
	}
	return true, nil
}

func (first *pastWrite) matches(retry write) bool {
	retry.expected = first.expected
	if first.isErased {
		retry.payload, retry.metadata = first.payload, first.metadata
	}
	if first.isErased && first.kind == setDeadline { // the erased contents include the name and the time
		retry.name, retry.due = first.name, first.due
	}
	return retry == first.write
}
