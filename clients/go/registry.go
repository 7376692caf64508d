package sierradb

import (
	"context"
	"sync"
)

// A workerRegistry lets [Store.Close] stop the store's workers and wait for them.
type workerRegistry struct {
	stopping context.Context
	stop     context.CancelFunc

	mu      sync.Mutex // keeps a worker from starting after the wait has begun
	running sync.WaitGroup
}

func newWorkerRegistry(lifetime context.Context) *workerRegistry {
	stopping, stop := context.WithCancel(lifetime)
	return &workerRegistry{stopping: stopping, stop: stop}
}

// add makes stopAndWait wait for the end of a context. It returns false if the workers are being stopped.
func (r *workerRegistry) add(awaited context.Context) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.stopping.Err() != nil {
		return false
	}
	r.running.Go(func() { <-awaited.Done() })
	return true
}

func (r *workerRegistry) stopAndWait() {
	r.mu.Lock()
	r.stop()
	r.mu.Unlock()
	r.running.Wait()
}
