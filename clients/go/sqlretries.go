package sierradb

import (
	"context"
	"log/slog"
	"time"
)

const retryLogInterval = 10 * time.Second

// databaseRetries paces and logs the attempts of a call after transient failures of the database.
type databaseRetries struct {
	readModel string
	failures  int // since the last success
	loggedAt  time.Time
}

// pauseAfter returns an error if ctx ends.
func (r *databaseRetries) pauseAfter(ctx context.Context, failure error) error {
	if ctx.Err() == nil && time.Since(r.loggedAt) >= retryLogInterval {
		r.loggedAt = time.Now()
		slog.WarnContext(ctx, "sierradb: retrying the database", "read_model", r.readModel, "error", failure)
	}
	r.failures++
	return backOff(ctx, r.failures-1, failure)
}
