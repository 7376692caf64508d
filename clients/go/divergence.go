package sierradb

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// divergenceTimeout is how long an unavailable store can delay a wait for a read model.
const divergenceTimeout = time.Second

var errCheckpointDiverged = fmt.Errorf("%w from the checkpoint, for example through a restore; %s", ErrDiverged, rebuildAdvice)

// A divergenceCheck asks a store whether it still has the events that a token has passed. Positions do not show that,
// because a restored store may reuse their sequences.
type divergenceCheck struct {
	done       chan struct{}
	isDiverged bool
}

// checkDivergence asks the store once for all waiters of a poll. It returns nil if the store gives no answer.
func (s *Store) checkDivergence(ctx context.Context, r *reading) error {
	if !hasPosition(r.stored.token) || !s.cluster.divergenceCheck.isAvailable() {
		return nil
	}
	entry, isShared := r.checks.LoadOrStore(s, &divergenceCheck{done: make(chan struct{})})
	check := entry.(*divergenceCheck)
	if !isShared {
		go func() {
			defer close(check.done)
			check.isDiverged = s.hasDiverged(context.WithoutCancel(ctx), r.stored.token)
		}()
	}
	select {
	case <-check.done:
		if check.isDiverged {
			return errCheckpointDiverged
		}
	case <-ctx.Done():
	}
	return nil
}

// hasDiverged needs no filter, because the server accepts any filter with a higher version.
func (s *Store) hasDiverged(ctx context.Context, token string) bool {
	ctx, cancel := context.WithTimeout(ctx, divergenceTimeout)
	defer cancel()
	version := filterVersionOf(token) + 1
	_, err := s.query(ctx, command{"EFEED", "AFTER", token, "FILTERVERSION", version, "COUNT", 1, "FIELDS", 1, "stream_version"})
	if hasCode(err, "NOPERM") {
		s.cluster.divergenceCheck.suspend()
	}
	return errors.Is(err, ErrDiverged)
}
