package sierradb

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const appendManyDenied = "NOPERM User ada has no permissions to run the 'emappend' command"

// A decisionNode has one event in every stream. It identifies each request by its first command.
type decisionNode struct {
	failures map[string][]string // the next error replies
	names    []string
	requests []string
}

func (n *decisionNode) answer(_ context.Context, request string) ([]any, error) {
	name := strings.Fields(request)[0]
	n.names, n.requests = append(n.names, name), append(n.requests, request)
	if failures := n.failures[name]; len(failures) > 0 {
		n.failures[name] = failures[1:]
		return nil, parseError(failures[0])
	}
	page := []any{
		"has_more", false, "events", []any{row("a", 0)},
		"begins", int64(0), "first_version", int64(0), "last_version", int64(0), "partition_key", "key",
	}
	switch name {
	case "ESCAN":
		return []any{page}, nil
	case "EMAPPEND":
		return []any{[]any{"events", appendReply(), "partition_id", int64(0), "last_partition_sequence", int64(0)}}, nil
	default:
		queued := strings.Count(request, "\n") - 2
		return []any{slices.Repeat(appendReply(), queued)}, nil
	}
}

func TestDecisionOnOneStreamIsTwoCommands(t *testing.T) {
	var n decisionNode
	equal(t, must(Decide(t.Context(), scriptedStore(n.answer), countAndAppend("a"))), 1)
	equal(t, strings.Count(strings.Join(n.requests, ""), "\n"), 2)
	contains(t, n.requests[1], "EMAPPEND key a Added")
	contains(t, n.requests[1], "EXPECTED_VERSION 0 IF_EXISTS")
}

func TestOtherDecisionsUseATransaction(t *testing.T) {
	for _, step := range []func(*Tx){
		func(tx *Tx) { must(tx.Read("b")) },
		func(tx *Tx) { tx.Append("b", added) },
		func(tx *Tx) { tx.Append("a", slices.Repeat([]NewEvent{added}, maxEventsPerCommand)...) },
		func(tx *Tx) { tx.SetDeadline("a", time.Hour, added) },
	} {
		var n decisionNode
		must(Decide(t.Context(), scriptedStore(n.answer), func(tx *Tx) (int, error) {
			defer step(tx)
			return countAndAppend("a")(tx)
		}))
		equal(t, slices.Contains(n.names, "EMAPPEND"), false)
	}
}

func TestDeniedAppendManyIsSuspendedForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := decisionNode{failures: map[string][]string{"EMAPPEND": {appendManyDenied}}}
		store := scriptedStore(n.answer)
		for range 3 {
			equal(t, must(Decide(t.Context(), store, countAndAppend("a"))), 1)
			time.Sleep(shortcutSuspension / 2)
		}
		equal(t, n.names, []string{"ESCAN", "EMAPPEND", "MULTI", "ESCAN", "MULTI", "ESCAN", "EMAPPEND"})
	})
}

func TestFallbackAfterALostReplyKeepsTheEventID(t *testing.T) {
	n := decisionNode{failures: map[string][]string{"EMAPPEND": {"UNKNOWN", appendManyDenied}}}
	store := scriptedStore(n.answer)
	for range 2 {
		must(Decide(t.Context(), store, countAndAppend("a")))
	}
	equal(t, n.names, []string{"ESCAN", "EMAPPEND", "EMAPPEND", "MULTI", "ESCAN", "MULTI"})
	id := regexp.MustCompile(`EVENT_ID \S+`)
	equal(t, id.FindString(n.requests[3]), id.FindString(n.requests[1]))
}

func TestRejectedFallbackLeavesTheOutcomeUnknown(t *testing.T) {
	n := decisionNode{failures: map[string][]string{"EMAPPEND": {"UNKNOWN", appendManyDenied}, "MULTI": {"NOPERM no"}}}
	_, err := Decide(t.Context(), scriptedStore(n.answer), countAndAppend("a"))
	equal(t, fmt.Sprint(err), "the outcome is unknown: NOPERM no")
}

func TestGeneratedIDIsAUUIDv7(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		equal(t, strings.ReplaceAll(newUUID(), "-", "")[:13], fmt.Sprintf("%012x7", time.Now().UnixMilli()))
		first, second := newUUID(), newUUID()
		equal(t, first == second, false)
	})
}
