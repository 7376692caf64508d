package sierradb

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"strings"
	"time"
)

// Filter selects events by stream prefix and name. Raise Version when you change the filter of a token or group.
type Filter struct {
	Prefixes, Names []string
	Erasures        bool
	Version         int
}

func (f Filter) command(words ...any) command {
	for _, prefix := range f.Prefixes {
		words = append(words, "STREAMPREFIX", prefix)
	}
	if len(f.Names) > 0 {
		words = append(words, "NAMES", len(f.Names))
	}
	for _, name := range f.Names {
		words = append(words, name)
	}
	if f.Erasures {
		words = append(words, "ERASURES")
	}
	if f.Version != 0 {
		words = append(words, "FILTERVERSION", f.Version)
	}
	return words
}

// Page holds events of the feed. Expired is true if the page skips trimmed or lost events.
type Page struct {
	Events            []Event
	Token             string
	CaughtUp, Expired bool
}

// poll returns nil once the context has ended. A running poll may complete, so that a worker can settle its page.
func (s *Store) poll(ctx context.Context, words command) (*Page, error) {
	r, err := s.retry(ctx, 2*time.Second, slices.Concat(words, command{"BLOCK", 500}, eventFields))
	if errors.As(err, new(*RetryTimeoutError)) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return &Page{decode(field(r[0], "events")), field(r[0], "token").(string),
		flag(field(r[0], "caught_up")), flag(field(r[0], "expired"))}, nil
}

// Follow yields the pages after a token, until an error or the end of the context. An idle store yields empty pages.
func (s *Store) Follow(ctx context.Context, token string, filter Filter) iter.Seq2[*Page, error] {
	return func(yield func(*Page, error) bool) {
		for next := token; ; {
			page, err := s.poll(ctx, filter.command("EFEED", "AFTER", next))
			if page == nil && err == nil || !yield(page, err) || err != nil {
				return
			}
			next = page.Token
		}
	}
}

type rejection struct {
	error
	option command
}

// Delay returns the error with which a handler receives its event again after a time, at most a day.
func Delay(after time.Duration, reason error) error {
	return &rejection{fmt.Errorf("%v", reason), command{"DELAY", max(1, min(after, 24*time.Hour).Milliseconds())}}
}

// Park returns the error with which a handler holds back the stream until an operator retries or skips the event.
func Park(reason error) error { return &rejection{fmt.Errorf("%v", reason), command{"PARK"}} }

// Work handles a group's events at least once, as the member name, and returns nil when the context ends. A handler's
// error rejects the event, and the later events of its stream wait. See also [Delay] and [Park].
func (s *Store) Work(ctx context.Context, group, name string, filter Filter, handler func(context.Context, Event) error) error {
	member := filter.command("EFEED", "GROUP", group, name, "COUNT", 100)
	for settlement := member; ; { // each poll settles the previous page
		page, err := s.poll(ctx, settlement)
		if page == nil {
			leaving, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
			defer cancel()
			s.leave(leaving, settlement)
			return err
		}
		rejections := s.handle(ctx, page, handler, command{"EGROUP", group, "EXTEND", name, 30_000})
		settlement = slices.Concat(member, command{"ACK", page.Token}, rejections)
	}
}

// release is the option of REJECT that returns an event without a failure.
type release struct{}

func (release) MarshalBinary() ([]byte, error) { return []byte("RELEASE"), nil }

// leave sends the last poll, with DELAY if the server refuses RELEASE. If that fails too, the member times out.
func (s *Store) leave(ctx context.Context, settlement command) {
	settlement = append(settlement, "LEAVE")
	_, err := s.send(ctx, 0, settlement)
	if err == nil {
		return
	}
	if strings.Contains(err.Error(), "RELEASE") {
		for i := range slices.Backward(settlement) {
			if settlement[i] == (release{}) {
				settlement = slices.Replace(settlement, i, i+1, "DELAY", 1)
			}
		}
	}
	_, _ = s.retry(ctx, 0, settlement)
}

func (s *Store) handle(ctx context.Context, page *Page, handler func(context.Context, Event) error, extension command) (words command) {
	working, finish := context.WithCancel(context.WithoutCancel(ctx))
	defer finish()
	go func() {
		for time.Sleep(time.Second); working.Err() == nil; time.Sleep(time.Second) {
			if _, err := s.send(working, 0, extension); errors.As(err, new(*Error)) {
				slog.Warn("sierradb: cannot extend the page, so another member may also receive it", "error", err)
			}
		}
	}()
	isRejected := map[[2]any]bool{}
	for _, event := range page.Events {
		stream, err := [2]any{event.Partition, event.Stream}, ctx.Err()
		if err == nil && !isRejected[stream] {
			err = handler(ctx, event)
		}
		if err == nil || isRejected[stream] {
			continue
		}
		isRejected[stream] = true
		words = append(words, "REJECT", event.Partition, event.Sequence, fmt.Sprintf("%.256s", err))
		if chosen := new(rejection); errors.As(err, &chosen) {
			words = append(words, chosen.option...)
		} else if ctx.Err() != nil {
			words = append(words, release{})
		} else {
			slog.Warn("sierradb: rejecting an event", "stream", event.Stream, "version", event.Version, "error", err)
		}
	}
	return words
}
