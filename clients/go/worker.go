package sierradb

import (
	"context"
	"errors"
	"sync"
	"time"
)

const (
	// pollGrace is the time for which a stopping worker awaits its running poll, to release that poll's page.
	pollGrace = 2 * time.Second
	// reactionTime is the time that a handler gets to return after its context has ended.
	reactionTime = time.Second
	// settleTimeout is the time for which a stopping worker polls for the events whose handlers outlasted their pages.
	settleTimeout = 3 * time.Second
	settlePause   = 20 * time.Millisecond
)

// A worker alternates between polling as a member and handling the page.
type worker struct {
	member *member
	pool   *handlerPool
	batch  *batch // the page that the next poll settles
}

func newWorker(m *member, pool *handlerPool) *worker {
	return &worker{member: m, pool: pool, batch: newBatch(pool, &Page{})}
}

// run handles pages until ctx ends or a poll fails permanently. Handlers may still be running when it returns.
func (w *worker) run(ctx context.Context) error {
	polling, cancel := withGrace(ctx, pollGrace)
	defer cancel()
	checkLimit := sync.OnceFunc(func() { go w.member.group.checkDeliveryLimit(polling, w.member.options.MaxDeliveries) })

	for {
		err := w.nextPage(ctx, polling)
		switch {
		case err == nil:
			checkLimit()
		case errors.Is(err, errSuperseded):
			w.batch = newBatch(w.pool, &Page{})
			w.member.group.awaitRollback(ctx, w.member.options.Filter.Version)
			clear(w.pool.verdicts)
		case isRetryTimeout(err):
			return nil
		default:
			return err
		}
		w.runBatch(ctx, true)
	}
}

// nextPage settles the batch and replaces it. The retries end with ctx, and a running poll ends with polling.
func (w *worker) nextPage(ctx, polling context.Context) error {
	previous := w.batch.settlement()
	page, err := pollPage(ctx, func() ([]any, error) { return w.member.poll(polling, previous) })
	if err == nil {
		w.batch = newBatch(w.pool, page)
	}
	return err
}

// runBatch runs the batch at most until ctx ends, and meanwhile keeps the member from timing out.
func (w *worker) runBatch(ctx context.Context, mayHold bool) {
	var extender sync.WaitGroup
	defer extender.Wait()
	extending, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	extender.Go(func() { w.member.extend(extending, w.batch.abandon) })

	w.batch.run(mayHold, ctx.Done())
}

// finish waits for the handlers of a stopped worker, reports their verdicts, and leaves the group. A handler that
// ignores its context keeps its stream until the store is being closed.
func (w *worker) finish(closing context.Context) {
	ctx := context.WithoutCancel(w.pool.handling)
	reacting, cancel := withGrace(w.pool.handling, reactionTime)
	defer cancel()
	w.runBatch(reacting, false)
	if len(w.pool.running) > 0 {
		w.reportVerdicts(ctx)
		w.runBatch(closing, false)
	}
	if len(w.pool.verdicts) > 0 {
		w.reportVerdicts(ctx)
	}

	last := w.batch.settlement()
	last.holds = nil
	w.member.leave(ctx, last)
	w.batch.run(false, nil)
}

// reportVerdicts settles the batch, and polls until the events of all verdicts have returned.
func (w *worker) reportVerdicts(ctx context.Context) {
	settling, cancel := context.WithTimeout(ctx, settleTimeout)
	defer cancel()
	polling, cancelPoll := withGrace(settling, pollGrace)
	defer cancelPoll()
	for w.member.mayBeInGroup && w.nextPage(settling, polling) == nil && len(w.pool.verdicts) > 0 {
		sleep(settling, settlePause)
	}
}
