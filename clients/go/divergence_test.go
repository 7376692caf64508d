package sierradb

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestForbiddenDivergenceCheckIsSkippedForAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests []string
		store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
			requests = append(requests, request)
			return nil, &Error{Code: "NOPERM"}
		})
		for _, pause := range []time.Duration{0, 59 * time.Second, time.Second} {
			time.Sleep(pause)
			errorIs(t, store.checkDivergence(t.Context(), &reading{stored: storedToken{token: "T.7"}}), nil)
		}
		want := "EFEED AFTER T.7 FILTERVERSION 8 COUNT 1 FIELDS 1 stream_version\n"
		equal(t, requests, []string{want, want})
	})
}

func TestUnavailableStoreDoesNotFailAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(func(context.Context, string) ([]any, error) { return nil, &Error{Code: "CLUSTERDOWN"} })
		start := time.Now()
		errorIs(t, store.checkDivergence(t.Context(), &reading{stored: storedToken{token: "T"}}), nil)
		equal(t, time.Since(start), divergenceTimeout)
	})
}
