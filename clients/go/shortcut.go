package sierradb

import (
	"sync/atomic"
	"time"
)

const shortcutSuspension = time.Minute

// A shortcut is a command that the client can do without, and is suspended if the server rejects it. A suspension
// expires, because permissions change.
type shortcut struct{ suspendedAt atomic.Pointer[time.Time] }

func (s *shortcut) isAvailable() bool {
	since := s.suspendedAt.Load()
	return since == nil || time.Since(*since) >= shortcutSuspension
}

func (s *shortcut) suspend() {
	now := time.Now()
	s.suspendedAt.Store(&now)
}
