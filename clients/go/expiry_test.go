package sierradb

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"hash/crc32"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// tokenAt returns a token for one partition.
func tokenAt(next uint64) string {
	data := append(binary.AppendUvarint([]byte{tokenFormat, 0, 0, 0, 0, 1}, next), 0, 0, 0, 0)
	data = binary.BigEndian.AppendUint32(data, crc32.Checksum(data, crc32.MakeTable(crc32.Castagnoli)))
	return base64.RawURLEncoding.EncodeToString(data)
}

func TestTokens(t *testing.T) {
	token := tokenAt(1 << 40)
	equal(t, must(parseToken(token+".7")), feedPositions{1 << 40})
	for length := 1; length < len(token); length++ {
		_, err := parseToken(token[:length])
		errorIs(t, err, errMalformedToken)
	}
}

// detectorWith returns a detector for the prefix order-, whose partition has one tombstone at the sequence 30. It counts
// the scans.
func detectorWith(name, fields string, scans *int) *expiryDetector {
	zero := int64(0)
	store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
		if strings.HasPrefix(request, "ESVER") {
			return []any{zero}, nil
		}
		*scans++
		life := []any{"begins", zero, "first_version", zero, "last_version", zero}
		row := []any{"id", tombstoneStream, name, zero, zero, int64(30), "{" + fields + "}", "", zero}
		return []any{life, []any{"has_more", false, "events", []any{row}}}, nil
	})
	return newExpiryDetector(store, Filter{Prefixes: []string{"order-"}})
}

func pageUpTo(next uint64, sequences ...int64) *Page {
	return &Page{Token: tokenAt(next), Events: mapSlice(sequences, func(each int64) Event { return Event{Sequence: each} })}
}

func TestExpiryConcernsOnlySelectedGaps(t *testing.T) {
	for _, test := range []struct {
		name, fields string
		want         error
	}{
		{streamTrimmed, `"stream":"order-1","last_sequence":14`, ErrExpired},
		{streamTrimmed, `"stream":"order-1","last_sequence":15`, nil},
		{streamTrimmed, `"stream":"order-1","first_sequence":12,"last_sequence":25`, ErrExpired},
		{streamTrimmed, `"stream":"order-1","last_sequence":9`, errUnexplainedGap},
		{streamTrimmed, `"stream":"order-1","last_sequence":9,"snapshots_end":12`, nil},
		{streamTrimmed, `"stream":"order-1","last_sequence":14,"first_version":1`, nil},
		{streamTrimmed, `"stream":"order-1~","last_sequence":14`, nil},
		{streamTrimmed, `"stream":"cart-1","last_sequence":14`, nil},
		{prefixExpired, `"prefix":"","last_sequence":25`, ErrExpired},
		{prefixExpired, `"prefix":"","last_sequence":25,"events_end":11`, ErrExpired},
		{prefixExpired, `"prefix":"","last_sequence":25,"events_end":10`, nil},
		{prefixExpired, `"prefix":"","last_sequence":25,"events_end":0`, nil},
		{prefixExpired, `"prefix":"order-eu","last_sequence":25`, ErrExpired},
		{prefixExpired, `"prefix":"","last_sequence":25,"except":["order-"]`, ErrExpired},
		{prefixExpired, `"prefix":"","last_sequence":25,"except":["ord*"]`, nil},
		{prefixExpired, `"prefix":"","first_sequence":20,"last_sequence":25`, ErrExpired},
		{prefixExpired, `"prefix":"request:","last_sequence":25`, nil},
		{streamErased, `"stream":"cart-1"`, errUnexplainedGap},
	} {
		t.Run(test.fields, func(t *testing.T) {
			detector := detectorWith(test.name, test.fields, new(int))
			for range 2 {
				err := detector.check(t.Context(), tokenAt(10), pageUpTo(20, 15))
				errorIs(t, err, test.want)
				equal(t, err == errUnexplainedGap, test.want == errUnexplainedGap)
			}
		})
	}
}

func TestTombstonesAreReadAgainOnlyAfterARewind(t *testing.T) {
	scans := 0
	detector := detectorWith(streamTrimmed, `"stream":"order-1","last_sequence":15,"snapshots_end":28`, &scans)
	errorIs(t, detector.check(t.Context(), tokenAt(10), pageUpTo(20, 15)), nil)
	errorIs(t, detector.check(t.Context(), tokenAt(20), pageUpTo(30)), nil)
	equal(t, scans, 1)
	errorIs(t, detector.check(t.Context(), tokenAt(10), pageUpTo(20)), ErrExpired)
}

func TestFollowEndsWithoutAnErrorWhileANodeLacksATombstone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
			switch {
			case strings.HasPrefix(request, "EFEED"):
				return []any{[]any{"events", []any{}, "token", tokenAt(20), "caught_up", true, "expired", true}}, nil
			case strings.HasPrefix(request, "ESVER"):
				return []any{int64(0)}, nil
			default:
				return []any{[]any{"last_version", nil}, []any{"events", []any{}}}, nil
			}
		})
		for page, err := range store.Follow(within(t, time.Minute), "", Filter{}) {
			t.Errorf("got the page %v and the error %v", page, err)
		}
	})
}

func TestFormerNamesAreRequestedFromTheFirstErasedEventOn(t *testing.T) {
	var requests []string
	store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
		requests = append(requests, request)
		fields := row("order-1", 0).([]any)
		if !strings.Contains(request, "AFTER intact") {
			fields[2] = erasedEventName
		}
		if strings.Contains(request, " erased") {
			fields = append(fields, strings.Fields(request)[2]) // the token is the former name
		}
		return []any{[]any{"events", []any{fields}, "token", "next", "caught_up", true, "expired", false}}, nil
	})
	pages := newFeed(store, FollowOptions{})
	defer pages.close()
	pages.needsErased = Filter{Names: []string{"Paid"}}.selects
	must(pages.pageAfter(t.Context(), "intact"))
	equal(t, must(pages.pageAfter(t.Context(), "Noted")).Token, "next")
	_, err := pages.pageAfter(t.Context(), "Paid")
	errorIs(t, err, ErrExpired)

	equal(t, mapSlice(requests, func(request string) bool { return strings.Contains(request, " erased") }),
		[]bool{false, false, true, true})
	equal(t, strings.NewReplacer("FIELDS 10", "FIELDS 9", " erased", "").Replace(requests[2]), requests[1])
}

func TestSnapshotsSystemStreamsAndReceiptsAreNoGaps(t *testing.T) {
	for stream, isGap := range map[string]bool{"order-1": true, "order-1~": false, "$own": false, "request:{a}:1": false} {
		equal(t, tombstone{Stream: stream}.trimsSelectedStream(Filter{}), isGap)
	}
	for policy, isGap := range map[string]bool{"": true, "req": true, "request:": false, "$deadline-": false} {
		equal(t, tombstone{Prefix: policy}.mayExpire(""), isGap)
		equal(t, tombstone{Prefix: policy}.mayExpire("request:"), false)
	}
}

func TestServerFollowNeedsNoEventsBeforeItsStartTime(t *testing.T) {
	f, stored := newFixture(t), time.UnixMilli(1_700_000_000_000)
	followFrom := func(start time.Time) error {
		options := FollowOptions{Start: FromTime(start), Filter: Filter{Prefixes: []string{f.stream}}}
		for page, err := range f.FollowWith(f.ctx, "", options) {
			if err != nil || page.CaughtUp {
				return err
			}
		}
		return f.ctx.Err()
	}
	f.call("EAPPEND", f.stream, "Added", "TIMESTAMP", stored.UnixMilli())
	f.call("EAPPEND", f.other, "Added")
	f.call("ETRIM", f.stream, "ALL")
	f.call("ETRIM", f.other, "ALL")
	errorIs(t, followFrom(stored.Add(time.Millisecond)), nil)
	errorIs(t, followFrom(stored), ErrExpired)
}
