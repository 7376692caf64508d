package sierradb

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

const otherFilter = "ERR all members of a consumer group must use the same NAMES and STREAMPREFIX; " +
	"this group uses NAMES A. To replace the filter, poll with a FILTERVERSION above 1"

func infoReply(version, members, limit int64) []any {
	return []any{[]any{"filter_version", version, "members", members, "max_deliveries", limit, "backoff", int64(250)}}
}

func TestSupersededWorkerWaitsWithoutPolling(t *testing.T) {
	for name, test := range map[string]struct {
		info         []any
		err          error
		resumesAfter time.Duration // 0 for never
	}{
		"in use":      {info: infoReply(1, 1, 0)},
		"forbidden":   {err: parseError("NOPERM no")},
		"deserted":    {info: infoReply(1, 0, 0), resumesAfter: desertedAfter},
		"rolled back": {info: infoReply(0, 1, 0), resumesAfter: lookupInterval},
		"deleted":     {err: parseError("NOTFOUND no"), resumesAfter: lookupInterval},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log, start := captureLog(t), time.Now()
				var polls []time.Duration
				store := scriptedStore(func(_ context.Context, request string) ([]any, error) {
					if strings.Contains(request, "INFO") {
						return test.info, test.err
					}
					polls = append(polls, time.Since(start))
					return nil, parseError(otherFilter)
				})
				errorIs(t, store.Work(within(t, desertedAfter+time.Minute), "g", "m", Filter{}, succeed), nil)
				equal(t, append(polls, 0)[1], test.resumesAfter)
				contains(t, log.String(), "superseded")
			})
		})
	}
}

func TestAnotherFilterOfTheSameVersionIsAnError(t *testing.T) {
	err := scriptedStore(failing(parseError(otherFilter))).Work(t.Context(), "g", "m", Filter{Version: 1}, succeed)
	equal(t, errorAs[*Error](t, err).Code, "ERR")
}

func TestDifferentDeliveryLimitIsLogged(t *testing.T) {
	for limit, warnings := range map[int]int{0: 0, 5: 0, 7: 1} {
		log := captureLog(t)
		new(fakeGroup).work(t, WorkOptions{MaxDeliveries: limit}, succeed)
		equal(t, strings.Count(log.String(), "level=WARN"), warnings)
		equal(t, strings.Count(log.String(), "EGROUP g MAXDELIVERIES 7 BACKOFF 250"), warnings)
	}
}

func TestServerReportsANewerFilter(t *testing.T) {
	f := newFixture(t)
	old := newMember(f.Store, newUUID(), WorkOptions{Name: "old"})
	defer old.close()
	_, err := old.group.info(f.ctx)
	equal(t, errorAs[*Error](t, err).Code, "NOTFOUND")

	f.call("EFEED", "GROUP", old.group.name, "new", "STREAMPREFIX", f.stream, "FILTERVERSION", 3, "MAXDELIVERIES", 5)
	_, err = old.poll(f.ctx, settlement{})
	errorIs(t, err, errSuperseded)
	equal(t, must(old.group.info(f.ctx)), groupInfo{3, 1, 5, 1000})
}
