package sierradb

import (
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"math/big"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"
)

// Applications declare interfaces and unkeyed literals for this API.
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

	_ = NewEvent{"", "", nil, nil, 0}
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

func TestFingerprints(t *testing.T) {
	_, err := Execute(t.Context(), scriptedStore(), ExecuteOptions{Fingerprint: []byte("a")}, countAndAppend("a"))
	contains(t, errorAs[*Error](t, err).Message, "needs a Key")
	equal(t, fingerprintOf(nil).matches([]byte{}), true)
	equal(t, fingerprintOf(nil).matches([]byte("a")), false)
	equal(t, fingerprintOf([]byte("abc")), "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")
}

func TestResultMustSurviveItsReceipt(t *testing.T) {
	type hidden struct{ balance int }
	type visible struct{ At time.Time }
	for _, result := range []any{hidden{70}, []*hidden{{70}}, map[string]any{"a": struct{ hidden }{hidden{70}}}} {
		_, err := encodeResult(result)
		contains(t, fmt.Sprint(err), "export the field")
	}
	for _, result := range []any{nil, []byte("a"), big.NewInt(7), struct{ visible }{visible{time.Now()}}} {
		_, err := encodeResult(result)
		errorIs(t, err, nil)
	}
}

func TestUnusableDeadlineFailsTheDecision(t *testing.T) {
	_, err := Decide(t.Context(), scriptedStore(), func(tx *Tx) (int, error) {
		tx.SetDeadlineAt("a", time.Time{}, added)
		return 0, nil
	})
	contains(t, errorAs[*Error](t, err).Message, "SetDeadlineAt")
}

func TestDeadlineInBareSecondsIsLogged(t *testing.T) {
	log := captureLog(t)
	_, err := Decide(t.Context(), scriptedStore(), func(tx *Tx) (int, error) {
		tx.SetDeadline("a", 1800, added)
		return 0, ErrTrimmed
	})
	errorIs(t, err, ErrTrimmed)
	contains(t, log.String(), "1800*time.Second")
}

func TestUnansweredReadFailsTheDecision(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, err := Decide(within(t, time.Second), scriptedStore(frozen), func(tx *Tx) (int, error) {
			events, _ := tx.Read("a")
			return len(events), nil
		})
		errorIs(t, err, context.DeadlineExceeded)

		_, err = Decide(t.Context(), scriptedStore(frozen), func(tx *Tx) (int, error) {
			go tx.Read("a")
			synctest.Wait()
			return 0, nil
		})
		errorIs(t, err, ErrTxDone)
	})
}
