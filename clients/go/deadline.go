package sierradb

import (
	"fmt"
	"log/slog"
	"strconv"
	"time"
)

// never is the due time that cancels a deadline.
const never = "NEVER"

// SetDeadline makes the server append an event later, unless the stream gets another event first.
func (tx *Tx) SetDeadline(stream string, after time.Duration, event NewEvent) {
	tx.requireRunning()
	if err := checkUnit("SetDeadline", after); err != nil {
		// A computed duration, such as time.Until(due), can be this short.
		slog.Warn("sierradb: the deadline fires at once", "stream", stream, "error", err)
	}
	millis := max(0, after.Milliseconds())
	if after%time.Millisecond > 0 { // a deadline is never early
		millis++
	}
	tx.add(stream, event, fmt.Sprintf("+%dms", millis))
}

// SetDeadlineAt is like [Tx.SetDeadline], with a time on the server's clock. A deadline in the past fires at once.
func (tx *Tx) SetDeadlineAt(stream string, due time.Time, event NewEvent) {
	tx.requireRunning()
	if due.IsZero() {
		tx.fail(invalidArgument("SetDeadlineAt got the zero time: to remove a deadline, use CancelDeadline"))
		return
	}
	roundedUp := due.Add(time.Millisecond - time.Nanosecond).UnixMilli()
	tx.add(stream, event, strconv.FormatInt(roundedUp, 10))
}

// CancelDeadline removes the deadline of a stream, if the stream has one.
func (tx *Tx) CancelDeadline(stream string) {
	tx.requireRunning()
	tx.writes = append(tx.writes, write{stream: stream, id: newUUID(), expected: Any, due: never})
}
