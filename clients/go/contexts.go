package sierradb

import (
	"context"
	"time"
)

// withGrace returns a context that ends some time after its parent.
func withGrace(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() {
		sleep(ctx, grace)
		cancel()
	})
	return ctx, func() {
		stop()
		cancel()
	}
}

// withHalfOfTheTime returns a context that ends halfway to its parent's deadline, if the parent has one.
func withHalfOfTheTime(parent context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := parent.Deadline(); ok {
		return context.WithTimeout(parent, time.Until(deadline)/2)
	}
	return context.WithCancel(parent)
}

// withEndOf returns a context that also ends with another context.
func withEndOf(parent, other context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(parent)
	stop := context.AfterFunc(other, cancel)
	return ctx, func() {
		stop()
		cancel()
	}
}
