package sierradb

import "testing"

// scanned returns a final page of a stream whose leader has the given version.
func scanned(version int64, life lifespan, versions ...int64) scanPage {
	page := scanPage{version: version, life: life}
	for _, each := range versions {
		page.records = append(page.records, record{version: each})
	}
	return page
}

func TestHistoryWaitsOnlyForTheVersionAtItsStart(t *testing.T) {
	h := newHistory(selection{stream: "a"})
	equal(t, h.add(scanned(2, lifespan{first: Empty, last: Empty})), nodeBehind)
	equal(t, h.add(scanned(5, lifespan{last: 2}, 0)), nodeBehind)
	equal(t, h.add(scanned(9, lifespan{last: 3}, 1, 2, 3)), upToDate)
	equal(t, versionsOf(toEvents(h.records)), []int64{0, 1, 2})
	equal(t, h.next, 3)
}

func TestHistoryAfterAChange(t *testing.T) {
	for name, test := range map[string]struct {
		page scanPage
		want []int64
		err  error
	}{
		"appended":  {scanned(2, lifespan{last: 2}, 2), []int64{0, 1, 2}, nil},
		"trimmed":   {scanned(2, lifespan{first: 1, last: 2}, 2), []int64{1, 2}, ErrTrimmed},
		"emptied":   {scanned(1, lifespan{first: Empty, last: 1}), nil, ErrTrimmed},
		"deleted":   {scanned(1, lifespan{begins: 2, first: Empty, last: 1}), nil, nil},
		"recreated": {scanned(2, lifespan{begins: 2, first: 2, last: 2}, 2), []int64{2}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			h := newHistory(selection{stream: "a"})
			h.add(scanned(1, lifespan{last: 1}, 0, 1))
			contains(t, textOf([]command{h.scanCommand()}), "ESCAN a 2 +")
			equal(t, h.add(test.page), upToDate)
			equal(t, versionsOf(toEvents(h.records)), test.want)
			errorIs(t, h.checkComplete(), test.err)
		})
	}
}

func TestHistoryStartsOverAfterARestore(t *testing.T) {
	h := newHistory(selection{stream: "a"})
	h.add(scanned(1, lifespan{last: 1}, 0, 1))
	equal(t, h.add(scanned(0, lifespan{})), morePages)
	equal(t, h, newHistory(h.selection))
}

func TestLastEventsOfAStreamThatGrowsDuringTheRead(t *testing.T) {
	h := newHistory(selection{stream: "a", last: 2})
	backward := scanned(5, lifespan{last: 5}, 6, 5)
	backward.hasMore = true
	equal(t, h.add(backward), morePages)
	equal(t, h.next, 4)
	equal(t, h.add(scanned(6, lifespan{last: 6}, 4, 5, 6)), upToDate)
	equal(t, versionsOf(toEvents(h.records)), []int64{5, 6})
}
