package sierradb

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
)

const (
	scanPageSize = 1000
	// waitsPerNode is how often a read waits for a lagging node, about a second in all, before it tries the next node.
	waitsPerNode = 9
)

var errLagging = errors.New("the node lags, or the stream's last event is lost")

// A selection is the part of a stream that a read asks for.
type selection struct {
	stream string
	from   int64 // the first version
	last   int64 // the number of events from the end, or 0 for all
}

func selectAfter(stream string, version int64) (selection, error) {
	if version < Empty || version == math.MaxInt64 {
		return selection{}, invalidArgument("ReadAfter needs the version of an event or Empty, got %d", version)
	}
	return selection{stream: stream, from: version + 1}, nil
}

func selectLast(stream string, count int) (selection, error) {
	if count < 1 {
		return selection{}, invalidArgument("ReadLast needs a count of at least 1, got %d", count)
	}
	return selection{stream: stream, last: int64(count)}, nil
}

// A lifespan holds the versions that a consistent scan reports.
type lifespan struct {
	begins int64 // the first version since the stream was last deleted
	first  int64 // the oldest remaining version, or Empty
	last   int64 // the last version that the node knows, or Empty
}

// A history holds the selected events of a stream up to a version. An update reads only the events that are new.
//
// A node can lack the last event after a data loss or a restore. An update then waits, and tries the next node.
type history struct {
	selection
	records []record
	version int64
	life    lifespan
	key     string  // the partition key
	next    int64   // the version at which the scan continues
	anchor  *record // the last record of the previous update
	scanned bool    // whether any page has arrived
	lagging bool    // whether the current update has had to wait for the node
	pinned  bool    // whether the version is final, even if the stream grows
}

// progress is the state of an update after a page.
type progress int

const (
	upToDate progress = iota
	morePages
	nodeBehind
)

func newHistory(wanted selection) *history {
	return &history{selection: wanted, version: Empty, next: wanted.from}
}

// update reads distinct histories up to the current versions of their streams, with one round trip for a page of each.
func (s *Store) update(ctx context.Context, pending ...*history) error {
	return s.updateInSteps(ctx, pending, func() error { return nil })
}

// updateInSteps is like update, and calls afterPage after each round trip.
func (s *Store) updateInSteps(ctx context.Context, pending []*history, afterPage func() error) error {
	for _, h := range pending {
		h.resume()
	}
	asked := s.cluster.currentNode()
	r := routeToStreams(mapSlice(pending, func(h *history) string { return h.stream })...)
	for waits := 0; len(pending) > 0; {
		pages, err := s.scan(ctx, r, pending)
		if err != nil {
			return err
		}

		var unfinished []*history
		mustWait := false
		for i, h := range pending {
			if state := h.add(pages[i]); state != upToDate {
				unfinished = append(unfinished, h)
				mustWait = mustWait || state == nodeBehind
			}
		}
		pending = unfinished
		if err := afterPage(); err != nil {
			return err
		}

		if mustWait {
			r.viaCurrent = true
			if err := backOff(ctx, waits, errLagging); err != nil {
				return &RetryTimeoutError{cause: err}
			}
			if waits++; waits%waitsPerNode == 0 {
				s.cluster.lagged(asked)
				asked = s.cluster.currentNode()
			}
		}
	}
	return nil
}

// resume prepares an update. The scan repeats the last known event, which shows whether the earlier events still hold.
func (h *history) resume() {
	h.lagging = false
	if last := len(h.records) - 1; last >= 0 {
		anchor := h.records[last]
		h.anchor, h.next, h.records = &anchor, anchor.version, h.records[:last]
	}
}

// contradicts reports whether the stream has been erased or restored from a backup since the known events were read.
func (h *history) contradicts(page scanPage) bool {
	if page.version < h.version {
		return true
	}
	if h.anchor == nil || len(page.records) == 0 {
		return false
	}
	return page.records[0].version == h.anchor.version && page.records[0] != *h.anchor
}

// scansBackward reports whether the start of the selection is still unknown, because it depends on the version.
func (h *history) scansBackward() bool { return h.last > 0 && !h.scanned }

func (h *history) scanCommand() command {
	if h.scansBackward() {
		return append(command{"ESCAN", h.stream, "+", "-", "COUNT", min(h.last, scanPageSize)}, recordFields...)
	}
	return append(command{"ESCAN", h.stream, h.next, "+", "COUNT", scanPageSize}, recordFields...)
}

// add applies the replies to the last scanCommand.
func (h *history) add(page scanPage) progress {
	if h.contradicts(page) {
		*h = *newHistory(h.selection)
		return morePages
	}
	if !h.lagging && !h.pinned { // a lagging node may never reach the latest version of a busy stream
		h.version = page.version
	}
	h.life, h.key = page.life, page.key
	if h.scansBackward() {
		page = h.turnForward(page)
	}
	h.scanned = true
	h.keep(page.records)

	hasAllRemaining := h.life.first == Empty || max(h.life.first, h.next) > h.version
	switch {
	case h.life.last >= h.version && hasAllRemaining:
		h.dropExpired()
		return upToDate
	case h.life.last >= h.version && page.hasMore:
		return morePages
	default:
		h.lagging = true
		return nodeBehind
	}
}

// turnForward reverses a backward page. It discards a page that stops short of the start of the selection.
func (h *history) turnForward(page scanPage) scanPage {
	slices.Reverse(page.records)
	if page.hasMore && len(page.records) > 0 && page.records[0].version > h.start() {
		page.records = nil
	}
	return page
}

// keep adds the records up to the history's version.
func (h *history) keep(records []record) {
	records = slices.DeleteFunc(records, func(r record) bool { return r.version > h.version })
	if len(records) > 0 {
		h.next = records[len(records)-1].version + 1
	}
	h.next = max(h.next, h.start())
	if len(h.records) == 0 {
		h.records = records
	} else {
		h.records = append(h.records, records...)
	}
}

// dropExpired removes the records that have been trimmed or deleted, or that are no longer among the last.
func (h *history) dropExpired() {
	if h.life.first == Empty {
		h.records = nil
	}
	oldest := max(h.start(), h.life.first)
	for len(h.records) > 0 && h.records[0].version < oldest {
		h.records = h.records[1:]
	}
}

// start returns the first selected version of the stream's current generation.
func (h *history) start() int64 {
	if h.last > 0 {
		return max(h.life.begins, h.version-h.last+1)
	}
	return max(h.life.begins, h.from)
}

// exists reports whether the stream has remaining events, selected or not.
func (h *history) exists() bool { return h.life.first != Empty && h.life.first <= h.version }

func (h *history) observation() observation {
	return observation{stream: h.stream, version: h.version, exists: h.exists(), key: h.key}
}

// checkComplete returns an error if the events do not suffice to rebuild the stream's state.
func (h *history) checkComplete() error {
	if h.from > h.version+1 {
		return fmt.Errorf("%s has not reached version %d: %w", h.stream, h.from-1, ErrTrimmed)
	}
	if h.from > 0 && h.life.begins >= h.from {
		return fmt.Errorf("%s was deleted after version %d: %w", h.stream, h.from-1, ErrTrimmed)
	}
	return h.checkNoneOmitted()
}

// checkNoneOmitted returns an error if an event of the selection is missing.
func (h *history) checkNoneOmitted() error {
	isDeleted := h.from > 0 && h.life.begins > h.from
	if isDeleted || int64(len(h.records)) <= h.version-h.start() {
		return fmt.Errorf("%s: %w", h.stream, ErrTrimmed)
	}
	return nil
}

// currentVersions asks the leaders for the versions of streams, in one round trip.
func (s *Store) currentVersions(ctx context.Context, streams []string) (map[string]int64, error) {
	if len(streams) == 0 {
		return nil, nil
	}
	commands := make([]command, len(streams))
	for i, stream := range streams {
		commands[i] = command{"ESVER", stream}
	}
	replies, err := s.queryAt(ctx, routeToStreams(streams...), commands...)
	if err != nil {
		return nil, err
	}
	var d decoder
	versions := make(map[string]int64, len(streams))
	for i, stream := range streams {
		versions[stream] = d.version(replies[i])
	}
	return versions, d.err
}
