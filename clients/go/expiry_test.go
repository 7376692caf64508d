package sierradb

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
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

func TestExpiryConcernsOnlySelectedGaps(t *testing.T) {
	for _, test := range []struct {
		name, fields string
		expired      bool
	}{
		{streamTrimmed, `"stream":"order-1","last_sequence":14`, true},
		{streamTrimmed, `"stream":"order-1","last_sequence":15`, false},
		{streamTrimmed, `"stream":"order-1","last_sequence":9`, false},
		{streamTrimmed, `"stream":"order-1","last_sequence":14,"first_version":1`, false},
		{streamTrimmed, `"stream":"order-1~","last_sequence":14`, false},
		{streamTrimmed, `"stream":"cart-1","last_sequence":14`, false},
		{prefixExpired, `"prefix":"","last_sequence":25`, true},
		{prefixExpired, `"prefix":"order-eu","last_sequence":25`, true},
		{prefixExpired, `"prefix":"","last_sequence":25,"except":["order-"]`, true},
		{prefixExpired, `"prefix":"","last_sequence":25,"except":["ord*"]`, false},
		{prefixExpired, `"prefix":"","first_sequence":20,"last_sequence":25`, false},
		{prefixExpired, `"prefix":"request:","last_sequence":25`, false},
		{streamErased, `"stream":"cart-1"`, true}, // nothing explains the gap
	} {
		t.Run(test.fields, func(t *testing.T) {
			zero, scans := int64(0), 0
			store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
				if strings.HasPrefix(request, "ESVER") {
					return []any{zero}, nil
				}
				scans++
				life := []any{"begins", zero, "first_version", zero, "last_version", zero}
				row := []any{"id", tombstoneStream, test.name, zero, zero, int64(30), "{" + test.fields + "}", "", zero}
				return []any{life, []any{"has_more", false, "events", []any{row}}}, nil
			})
			detector := newExpiryDetector(store, Filter{Prefixes: []string{"order-"}})
			for range 2 {
				err := detector.check(t.Context(), tokenAt(10), &Page{Token: tokenAt(20), Events: []Event{{Sequence: 15}}})
				equal(t, errors.Is(err, ErrExpired), test.expired)
				equal(t, err == nil, !test.expired)
			}
			equal(t, scans, 1)
		})
	}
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

// followAll returns the versions of the stored events, and the error that has ended the feed.
func (f fixture) followAll(options FollowOptions) (versions []int64, _ error) {
	for page, err := range f.FollowWith(f.ctx, "", options) {
		if err != nil {
			return versions, err
		}
		if versions = append(versions, versionsOf(page.Events)...); page.CaughtUp {
			break
		}
	}
	return versions, nil
}

func TestServerFollowFailsOnlyAtItsOwnGaps(t *testing.T) {
	f := newFixture(t)
	options := FollowOptions{Filter: Filter{Prefixes: []string{f.stream}}}
	f.call("EAPPEND", f.other, "Added")
	f.call("ETRIM", f.other, "ALL")
	f.fill(2)
	f.call("EERASE", f.stream, 1, 1)
	equal(t, must(f.followAll(options)), []int64{0, 1})

	f.call("ETRIM", f.stream, "KEEP", 1)
	_, err := f.followAll(options)
	errorIs(t, err, ErrExpired)
	contains(t, err.Error(), f.stream)

	later := options
	later.Start = FromTime(time.Now().Add(time.Hour))
	equal(t, must(f.followAll(later)), nil)
	options.AllowExpired = true
	equal(t, must(f.followAll(options)), []int64{1})
}

func TestServerWorkerStopsOnlyAtItsOwnGaps(t *testing.T) {
	f := newFixture(t)
	if _, err := f.query(f.ctx, command{"EFEED", "FROM", "LATEST", "COMPLETE"}); mentions(err, "but got 'COMPLETE'") {
		t.Skip("needs a server with EFEED COMPLETE")
	}
	f.call("EAPPEND", f.other, "Added")
	f.call("ETRIM", f.other, "ALL")
	for _, stream := range []string{"-erased", "-deleted", "-last"} {
		f.call("EAPPEND", f.stream+stream, "Added")
	}
	must(f.Erase(f.ctx, f.stream+"-erased"))
	f.call("ETRIM", f.stream+"-deleted", "ALL")

	ctx, stop := context.WithCancel(f.ctx)
	defer stop()
	var handled []string
	handler := func(_ context.Context, event Event) error {
		if handled = append(handled, strings.TrimPrefix(event.Stream, f.stream)); event.Stream == f.stream+"-last" {
			stop()
		}
		return nil
	}
	name, options := newUUID(), WorkOptions{Filter: Filter{Prefixes: []string{f.stream}}}
	for range 2 {
		err := f.WorkWith(ctx, name, options, handler)
		errorIs(t, err, ErrExpired)
		contains(t, fmt.Sprint(err), "set AllowExpired")
	}
	equal(t, slices.Compact(handled), []string{"-erased"})
	options.AllowExpired = true
	errorIs(t, f.WorkWith(ctx, name, options, handler), nil)
	equal(t, handled[len(handled)-1], "-last")
}

func TestWorkerLogsTheFlagOfANodeWithoutComplete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, rejected, pages := captureLog(t), 0, 0
		store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
			if strings.Contains(request, "COMPLETE") {
				rejected++
				return nil, parseError("INVALIDARG expected an option, but got 'COMPLETE'")
			}
			time.Sleep(pollBlock)
			pages++
			return []any{[]any{"events", []any{}, "token", "T", "caught_up", true, "expired", pages == 2}}, nil
		})
		errorIs(t, store.Work(within(t, time.Minute), "g", "m", Filter{}, succeed), nil)
		equal(t, rejected, 1)
		equal(t, strings.Count(log.String(), "has passed expired events"), 1)
	})
}
