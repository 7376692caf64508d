package sierradb

import (
	"context"
	"errors"
	"fmt"
)

var (
	errContended   = errors.New("the streams of the decision keep changing")
	errReadRunning = fmt.Errorf("the decision has returned during one of its reads: %w", ErrTxDone)
)

// ExecuteOptions holds the optional settings of [Execute].
type ExecuteOptions struct {
	// Key identifies a request that may be repeated. It names the stream of the request's receipt, and needs the tag of
	// the decision's streams, as in request:{account-7}:8f2c.
	Key string

	// Fingerprint is the content of the request, such as its path and body, and is required with a Key. The receipt
	// holds only a hash. Repeating the key with another fingerprint fails with ErrKeyReused.
	Fingerprint []byte

	// Metadata is stored with each event that has no metadata of its own.
	Metadata any
}

// Outcome describes a completed decision.
type Outcome[T any] struct {
	Result   T
	Versions map[string]int64 // the last version that the decision has appended to each stream
	Repeated bool             // whether the outcome is that of an earlier request with the same key
	Position

	// ReadPositions locates the newest event that the decision has read in each partition, for [Store.WaitFor]. It is
	// set only if the decision has appended nothing.
	ReadPositions []Position
}

// Position locates the last event of a decision, for [Store.WaitFor]. With a key, that event is the receipt. Both fields
// are [Empty] if the decision has appended nothing, and WaitFor then needs the whole outcome.
type Position struct {
	Partition int64
	Sequence  int64
}

// Decide runs a decision, stores its events exactly once, and returns its result. The decision runs again if a stream
// that it has read changes first, so it must have no other effects. If the decision fails, nothing is stored.
//
// After a conflict, the store's decisions on that stream take turns.
func Decide[T any](ctx context.Context, store *Store, decision func(*Tx) (T, error)) (T, error) {
	outcome, err := Execute(ctx, store, ExecuteOptions{}, decision)
	return outcome.Result, err
}

// Execute is like [Decide], with options and a detailed outcome.
//
// With a key, Execute stores the result as JSON in a receipt, atomically with the events. A repetition returns that
// result without running the decision. The first call also returns the result as decoded from the receipt. A result
// with data in unexported fields fails the decision. A decision that fails leaves no receipt.
func Execute[T any](
	ctx context.Context, store *Store, options ExecuteOptions, decision func(*Tx) (T, error),
) (Outcome[T], error) {
	if options.Key == "" && len(options.Fingerprint) > 0 {
		return Outcome[T]{}, invalidArgument("a Fingerprint needs a Key")
	}
	if options.Key != "" && options.Fingerprint == nil {
		return Outcome[T]{}, invalidArgument("a Key needs a Fingerprint: set it to the request's path and body")
	}
	retries := contender{queues: store.cluster.turns}
	defer retries.leave()
	trace := store.captureTrace(ctx)
	var previous map[selection]*history
	for attempt := 0; ; attempt++ {
		tx := &Tx{txState: &txState{
			ctx:       ctx,
			store:     store,
			metadata:  options.Metadata,
			trace:     trace,
			isRetry:   attempt > 0,
			histories: map[selection]*history{},
			previous:  previous,
			versions:  map[string]int64{},
		}}
		outcome, err := runAttempt(tx, options, decision)
		if refused, ok := err.(refusal); ok {
			return Outcome[T]{}, refused.error
		}
		conflict, ok := errors.AsType[*WrongVersionError](err)
		if !ok {
			return outcome, err
		}
		if err := retries.awaitRetry(ctx, conflict.Stream); err != nil {
			return Outcome[T]{}, &RetryTimeoutError{cause: err}
		}
		previous = tx.histories
	}
}

// A refusal marks an error of the decision itself, which is final even if it is a WrongVersionError.
type refusal struct{ error }

func runAttempt[T any](tx *Tx, options ExecuteOptions, decision func(*Tx) (T, error)) (Outcome[T], error) {
	if options.Key != "" {
		if outcome, err := readReceipt[T](tx, options); err != nil || outcome.Repeated {
			return outcome, err
		}
	}

	result, err := decision(tx)
	tx.done.Store(true)
	if tx.reading.Load() > 0 {
		return Outcome[T]{}, refusal{errors.Join(err, errReadRunning)}
	}
	if tx.overtaken != nil {
		return Outcome[T]{}, tx.overtaken
	}
	if err != nil {
		if err := tx.verify(); err != nil {
			return Outcome[T]{}, err
		}
		return Outcome[T]{}, refusal{err}
	}

	if options.Key != "" {
		return commitWithReceipt(tx, options, result)
	}
	stored, err := tx.commit()
	if err != nil {
		return Outcome[T]{}, err
	}
	outcome := Outcome[T]{Result: result, Versions: stored.versions, Position: stored.last}
	if outcome.Sequence == Empty {
		outcome.ReadPositions = tx.readPositions()
	}
	return outcome, nil
}
