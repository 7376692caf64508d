package sierradb

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

func firstPage(ctx context.Context, store *Store, options FollowOptions) error {
	for _, err := range store.FollowWith(ctx, "", options) {
		return err
	}
	return ctx.Err()
}

func TestConsumersAdviseAndSendTheServersTime(t *testing.T) {
	const advice, text = "; to accept this gap, pass ALLOWEXPIRED ", "2027-01-09T18:29:56.123Z"
	var polls []string
	store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
		if !strings.Contains(request, "COMPLETE") {
			return pageReply(), nil
		}
		polls = append(polls, request)
		return nil, parseError("EXPIRED events of stream 'a" + advice + "1' have expired" + advice + text)
	})
	until := time.UnixMilli(1799519396123)
	for _, err := range []error{
		firstPage(t.Context(), store, FollowOptions{AllowExpiredUntil: until}),
		store.WorkWith(t.Context(), "group", WorkOptions{AllowExpiredUntil: until}, func(context.Context, Event) error { return nil }),
	} {
		errorIs(t, err, ErrExpired)
		contains(t, fmt.Sprint(err), "1' have expired. To accept this gap, set AllowExpiredUntil: time.UnixMilli(1799519396123)")
	}
	contains(t, polls[0], "SINCE FIRST COMPLETE ALLOWEXPIRED "+text)
	contains(t, polls[1], "COMPLETE ALLOWEXPIRED "+text)
}

func TestOldNodeServesAConsumerUntilItNeedsANewerCheck(t *testing.T) {
	newerOption := regexp.MustCompile(`SINCE|STREAMS|HISTORY|DRYRUN|ALLOWEXPIRED`)
	store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
		if option := newerOption.FindString(request); option != "" {
			return nil, parseError("INVALIDARG unexpected string: expected AFTER or NAME, but got '" + option + "'")
		}
		if strings.Contains(request, "AFTER trimmed") && strings.Contains(request, "COMPLETE") {
			return nil, parseError("EXPIRED events have expired; to skip them, poll without COMPLETE")
		}
		fields := row("order-1", 0).([]any)
		if token := strings.Fields(request)[2]; strings.HasPrefix(token, "erased") {
			fields[2] = erasedEventName
			fields = append(fields, "Placed"+strings.TrimPrefix(token, "erased"))
		}
		return []any{[]any{"events", []any{fields}, "token", "next", "caught_up", true, "expired", false}}, nil
	})
	for _, test := range []struct {
		token string
		gaps  gapPolicy
		want  error
	}{
		{"intact", gapPolicy{scope: needsHistory}, nil},
		{"intact", gapPolicy{allowedUntil: time.Now()}, errNeedsUpgrade},
		{"trimmed", gapPolicy{}, errNeedsUpgrade},
		{"trimmed", gapPolicy{allowsAll: true}, nil},
		{"erased", gapPolicy{scope: needsHistory}, errNeedsUpgrade},
		{"erased", gapPolicy{scope: needsHistory, allowsAll: true}, nil},
		{"erased", gapPolicy{scope: needsStreams}, nil},
		{"erasedOther", gapPolicy{scope: needsHistory}, nil},
	} {
		pages := newFeed(store, FollowOptions{Filter: Filter{Names: []string{"Placed"}}}, test.gaps)
		_, err := pages.pageAfter(t.Context(), test.token)
		errorIs(t, err, test.want)
		pages.close()
	}
}

func TestServerFollowStartsAtWhatExistsAndReceivesLaterTrims(t *testing.T) {
	f, token := newFixture(t), ""
	follow := func() (versions []int64) {
		for page, err := range f.Follow(f.ctx, token, Filter{Prefixes: []string{f.stream}}) {
			versions, token = append(versions, versionsOf(must(page, err).Events)...), page.Token
			if page.CaughtUp {
				break
			}
		}
		return versions
	}
	f.fill(2)
	f.call("ETRIM", f.stream, "KEEP", 1)
	time.Sleep(2 * time.Millisecond) // a trim in the millisecond of the start counts as later
	equal(t, follow(), []int64{1})
	f.fill(1)
	f.call("ETRIM", f.stream, "ALL")
	equal(t, follow(), []int64{2})
}
