package sierradb

import (
	"context"
	"sync"
	"time"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// selectBackend returns whether a backend exists, and whether it has been idle for $2 seconds.
const selectBackend = `
	SELECT count(*) > 0,
		coalesce(bool_or(state LIKE 'idle%' AND extract(epoch FROM clock_timestamp() - state_change) > $2::float8), false),
		` + selectReadOnly + `
	FROM pg_stat_activity WHERE pid = $1`

// A backendWatch notices a connection that falls silent during a handler's statement, which has no time limit.
type backendWatch struct {
	lease   *lease
	backend int64
	tasks   sync.WaitGroup
	driver  chan struct{} // is closed once the driver has been between two calls
}

// watchBackend cuts a connection once its backend is gone, or idle although the driver awaits a reply.
func watchBackend(ctx context.Context, l *lease, backend int64) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	w := &backendWatch{lease: l, backend: backend}
	w.tasks.Go(func() {
		if !sleep(ctx, limits.Handlers) {
			return
		}
		probes := time.NewTicker(limits.Probe)
		defer probes.Stop()
		for !w.isSilent(ctx) {
			select {
			case <-probes.C:
			case <-ctx.Done():
				return
			}
		}
		l.cut()
	})
	return func() {
		cancel()
		w.tasks.Wait()
	}
}

// isSilent asks on another connection, and returns false without an answer.
func (w *backendWatch) isSilent(ctx context.Context) bool {
	if !w.isDriverBusy() {
		driver := make(chan struct{})
		w.driver = driver
		w.tasks.Go(func() { // database/sql locks a connection during each call of the driver
			defer close(driver)
			_ = w.lease.conn.Raw(func(any) error { return nil })
		})
	}
	var exists, isIdle bool
	err := w.lease.pool.use(ctx, func(other *lease) error {
		var isReadOnly bool
		args := []any{w.backend, limits.Grace.Seconds()}
		err := other.queryRow(ctx, selectBackend, args, &exists, &isIdle, &isReadOnly)
		if err == nil && isReadOnly { // a standby does not list the primary's backends
			return other.classify(errReadOnly)
		}
		return err
	})
	if err != nil {
		return false
	}
	return !exists || (isIdle && sleep(ctx, limits.Grace) && w.isDriverBusy())
}

// isDriverBusy reports whether one call of the driver has lasted since the probe that has made the channel.
func (w *backendWatch) isDriverBusy() bool {
	select {
	case <-w.driver:
		return false
	default:
		return w.driver != nil
	}
}
