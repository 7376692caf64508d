package sierradb

import (
	"context"
	"encoding/json"
	"iter"
	"math"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
)

// Applications declare interfaces and unkeyed literals for the API of 0.7.0.
var (
	_ func(redis.Cmdable) *Store = New

	_ interface {
		Append(context.Context, string, int64, ...NewEvent) (int64, error)
		Read(context.Context, string) ([]Event, error)
		Follow(context.Context, string, Filter) iter.Seq2[*Page, error]
		Work(context.Context, string, string, Filter, func(context.Context, Event) error) error
	} = (*Store)(nil)

	_ interface {
		Read(string) ([]Event, error)
		ReadRemaining(string) ([]Event, error)
		Append(string, ...NewEvent)
		SetDeadline(string, time.Duration, NewEvent)
	} = (*Tx)(nil)

	_ = NewEvent{"", "", nil, nil}
	_ = Event{"", "", "", 0, 0, 0, nil, nil, time.Time{}}
	_ = Filter{nil, nil, false, 0}
	_ = Page{nil, "", false, false}
)

func TestFinishedTransactionRejectsUse(t *testing.T) {
	tx := must(Decide(t.Context(), scriptedStore(), func(tx *Tx) (*Tx, error) { return tx, nil }))
	_, err := tx.Read("a")
	errorIs(t, err, ErrTxDone)

	defer func() { equal(t, recover(), any(ErrTxDone)) }()
	tx.Append("a", added)
}

func TestUnencodableEventFailsTheDecision(t *testing.T) {
	_, err := Decide(t.Context(), scriptedStore(), func(tx *Tx) (int, error) {
		tx.Append("a", added, NewEvent{Name: "Measured", Data: math.NaN()})
		return 0, nil
	})
	errorAs[*json.UnsupportedValueError](t, err)
}

func TestDecisionMayRefuseWithAWrongVersion(t *testing.T) {
	stale := &WrongVersionError{"a", 3}
	_, err := Decide(t.Context(), scriptedStore(), func(*Tx) (int, error) { return 0, stale })
	equal(t, err, error(stale))
}
