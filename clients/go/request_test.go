package sierradb

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestErrorReplies(t *testing.T) {
	table, err := os.ReadFile("../error-replies.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(table)) {
		kind, reply, ok := strings.Cut(strings.TrimSpace(line), "\t")
		if !ok || strings.HasPrefix(line, "#") {
			continue
		}
		t.Run(reply, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { checkErrorReply(t, kind, reply) })
		})
	}
}

func checkErrorReply(t *testing.T, kind, reply string) {
	var requests []string
	store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
		requests = append(requests, request)
		return nil, parseError(reply)
	})
	retried := kind == "temporary" || kind == "unknown"

	_, err := store.Append(within(t, time.Second), "a", Any, added)
	equal(t, len(requests) > 1, retried)
	equal(t, requests[len(requests)-1], requests[0])
	equal(t, errors.Is(err, ErrDiskFull), kind == "disk")
	equal(t, isConflict(err), kind == "conflict")
	if retried {
		equal(t, errorAs[*RetryTimeoutError](t, err).OutcomeUnknown, kind == "unknown")
		errorIs(t, err, context.DeadlineExceeded)
	}

	err = store.Work(within(t, time.Second), "g", "m", Filter{}, succeed)
	equal(t, err == nil, retried || kind == "disk")
}

func TestOnlyAConflictResolvesAnUnknownOutcome(t *testing.T) {
	for _, test := range []struct {
		first, second string
		unknown       bool
	}{
		{"UNKNOWN", "NOPERM", true},
		{"UNKNOWN", "WRONGVER", false},
		{"TRYAGAIN", "NOPERM", false},
	} {
		store := scriptedStore(failing(parseError(test.first)), failing(parseError(test.second)))
		_, err := store.Append(t.Context(), "a", 0, added)
		contains(t, err.Error(), test.second)
		equal(t, strings.HasPrefix(err.Error(), "the outcome is unknown"), test.unknown)
	}
}

func failing(err error) script {
	return func(context.Context, string) ([]any, error) { return nil, err }
}

func healthy(context.Context, string) ([]any, error) { return appendReply(), nil }

func frozen(ctx context.Context, _ string) ([]any, error) {
	sleep(ctx, defaultSocketTimeout)
	return nil, &connectionError{cause: os.ErrDeadlineExceeded, sent: true}
}

func TestKilledNodeIsLeftAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(failing(&connectionError{cause: io.EOF}), healthy)
		_, err := store.Append(within(t, 2*firstBackoff), "a", Any, added)
		errorIs(t, err, nil)
	})
}

func TestFrozenNodeIsAvoidedDuringAnElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		elected := time.Now().Add(15 * time.Second)
		store := scriptedStore(frozen, func(context.Context, string) ([]any, error) {
			if time.Now().Before(elected) {
				return nil, parseError("TRYAGAIN no leader")
			}
			return appendReply(), nil
		})
		_, err := store.Append(within(t, 16*time.Second), "a", Any, added)
		errorIs(t, err, nil)
	})
}

func TestShortDeadlinesAlsoLeaveAFrozenNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(frozen, healthy)
		for call := range 6 {
			_, err := store.Append(within(t, abandonedSilence/4), "a", Any, added)
			equal(t, err == nil, call >= 4)
		}
	})
}

func TestWriteThatWaitsForThePoolIsNeverSentLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sent := make(chan string, 2)
		store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
			sent <- request
			time.Sleep(5 * time.Second)
			return appendReply(), nil
		})
		go store.Append(t.Context(), "first", Any, added)
		synctest.Wait()

		_, err := store.Append(within(t, time.Second), "late", Any, added)
		equal(t, errorAs[*RetryTimeoutError](t, err).OutcomeUnknown, false)
		time.Sleep(time.Minute)
		equal(t, len(sent), 1)
	})
}

func TestPollsLeaveThePoolToDecisions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(func(ctx context.Context, request string) ([]any, error) {
			if strings.HasPrefix(request, "EFEED") {
				contains(t, request, "NAME größe")
				return frozen(ctx, request)
			}
			return appendReply(), nil
		})
		go func() {
			for range store.FollowWith(t.Context(), "", FollowOptions{Name: "größe"}) {
			}
		}()
		synctest.Wait()
		_, err := store.Append(within(t, time.Millisecond), "a", Any, added)
		errorIs(t, err, nil)
	})
}

func TestMalformedReplyIsAnError(t *testing.T) {
	store := scriptedStore(func(context.Context, string) ([]any, error) { return []any{"OK", "OK", "OK"}, nil })
	_, err := store.Read(t.Context(), "a")
	contains(t, err.Error(), "unexpected reply")
}

func TestBriefCancellationsDoNotCountAsSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(frozen, healthy)
		for range 3 {
			_, err := store.Append(within(t, time.Millisecond), "a", Any, added)
			errorIs(t, err, context.DeadlineExceeded)
			time.Sleep(time.Minute)
		}
	})
}

func TestReadLeavesANodeThatLacksTheLastEvent(t *testing.T) {
	replica := func(rows ...any) script {
		return func(context.Context, string) ([]any, error) {
			life := []any{"begins", int64(0), "first_version", int64(0), "last_version", int64(0)}
			return []any{append(life, "partition_key", "key", "has_more", false, "events", rows)}, nil
		}
	}
	synctest.Test(t, func(t *testing.T) {
		store := scriptedStore(replica(), replica(row("a", 0)))
		equal(t, len(must(store.Read(within(t, 3*time.Second), "a"))), 1)
	})
}

func TestCancelledCallKeepsANodeThatAnswersOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := scriptedStore(healthy, healthy).cluster
		c.replied(c.nodes[0], nil)
		c.abandoned(c.nodes[0], 2*abandonedSilence)
		equal(t, c.current == c.nodes[0], true)
	})
}
