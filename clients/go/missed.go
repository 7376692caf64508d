package sierradb

import (
	"context"
	"fmt"
	"slices"
)

// A missedSearch looks for the events that a new filter selects, and that a read model has passed under its recorded
// filter. The search can continue, because the old release keeps moving the checkpoint.
type missedSearch struct {
	recorded *definition // nil if the old filter is unknown, so that nothing is searched
	wanted   Filter
	scans    []*missedScan
	first    map[int64]Event // the first added event of each partition, even beyond the checkpoint
}

// A missedScan reads one part of what the new filter adds.
type missedScan struct {
	feed    *feed
	token   string
	reached feedPositions
}

func newMissedSearch(store *Store, recorded *definition, wanted definition, gaps gapPolicy) *missedSearch {
	s := &missedSearch{recorded: recorded, wanted: wanted.filter(), first: map[int64]Event{}}
	if recorded == nil {
		return s
	}
	addScan := func(prefixes, names []string) {
		if len(prefixes) == 0 || len(names) == 0 {
			return
		}
		filter := Filter{Names: sortedSet(slices.Concat(names, []string{erasedEventName}))}
		if !slices.Contains(prefixes, "") {
			filter.Prefixes = prefixes
		}
		s.scans = append(s.scans, &missedScan{feed: newFeed(store, FollowOptions{Filter: filter}, gaps)})
	}
	keptNames := slices.DeleteFunc(slices.Clone(wanted.Names), func(name string) bool {
		return !slices.Contains(recorded.Names, name)
	})
	addScan(s.wanted.prefixesOrAll(), wanted.namesBeyond(*recorded))
	addScan(wanted.prefixesBeyond(*recorded), keptNames)
	return s
}

func (s *missedSearch) isAdded(stream, name string) bool {
	return s.wanted.selects(stream, name) && !s.recorded.filter().selects(stream, name)
}

// upTo returns ErrMissedEvents if a token has passed an added event.
func (s *missedSearch) upTo(ctx context.Context, token string) error {
	if positionOf(token) == incompletePosition {
		return errIncompletePage
	}
	passed, err := parseToken(token)
	if err != nil {
		return err
	}
	for _, scan := range s.scans {
		for isDone := scan.reached.reaches(passed); !isDone && s.check(passed) == nil; {
			caughtUp, err := s.readPage(ctx, scan)
			if err != nil {
				return fmt.Errorf("searching the history for the events that the new filter adds: %w", err)
			}
			isDone = caughtUp || scan.reached.reaches(passed)
		}
	}
	return s.check(passed)
}

func (s *missedSearch) readPage(ctx context.Context, scan *missedScan) (caughtUp bool, err error) {
	page, err := scan.feed.nextStoredPage(ctx, scan.token)
	if err != nil {
		return false, err
	}
	for _, event := range page.Events {
		known, isKnown := s.first[event.Partition]
		if (!isKnown || event.Sequence < known.Sequence) && isApplicationEvent(event) && s.isAdded(event.Stream, event.Name) {
			s.first[event.Partition] = event
		}
	}
	scan.token = page.Token
	scan.reached, err = parseToken(page.Token)
	return page.CaughtUp, err
}

func (s *missedSearch) check(passed feedPositions) error {
	for partition, next := range passed {
		if event, isKnown := s.first[int64(partition)]; isKnown && event.Sequence < next {
			return fmt.Errorf("%w: it has already passed %s, version %d of %s, which the new filter adds. "+
				"Call ResetWith with the new Filter, or rebuild the read model under a new name, into new tables",
				ErrMissedEvents, event.Name, event.Version, event.Stream)
		}
	}
	return nil
}

// close releases the connections, which a later search opens again.
func (s *missedSearch) close() {
	for _, scan := range s.scans {
		scan.feed.close()
	}
}
