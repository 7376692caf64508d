package sierradb

import (
	"context"
	"testing"
)

func TestEraseWarnsOfReceiptsThatMayRemain(t *testing.T) {
	log := captureLog(t)
	reply := []any{"events", int64(3)}
	store := scriptedStore(func(context.Context, string) ([]any, error) { return []any{reply}, nil })
	defer store.Close()
	equal(t, must(store.Erase(t.Context(), "a")), 3)
	equal(t, log.String(), "")

	reply = append(reply, "unchecked_events", int64(2))
	equal(t, must(store.Erase(t.Context(), "a")), 3)
	contains(t, log.String(), "stream=a unchecked_events=2")
}
