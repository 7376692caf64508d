package sierradb

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"
)

// pollBlock is the time for which a poll waits for events.
const pollBlock = 500 * time.Millisecond

// Filter selects events by stream prefix and name. The zero value selects all events.
type Filter struct {
	Prefixes []string
	Names    []string
	Erasures bool // whether to add the tombstones of erased and trimmed streams
	Version  int  // raise the version when you change the filter of a token or group
}

func (f Filter) prefixesOrAll() []string {
	if len(f.Prefixes) == 0 {
		return []string{""}
	}
	return f.Prefixes
}

func (f Filter) selectsStream(stream string) bool {
	return slices.ContainsFunc(f.prefixesOrAll(), func(prefix string) bool { return strings.HasPrefix(stream, prefix) })
}

func (f Filter) selectsName(name string) bool {
	return len(f.Names) == 0 || slices.Contains(f.Names, name)
}

func (f Filter) selects(stream, name string) bool {
	return f.selectsStream(stream) && f.selectsName(name)
}

func (f Filter) arguments() command {
	var words command
	for _, prefix := range f.Prefixes {
		words = append(words, "STREAMPREFIX", prefix)
	}
	if len(f.Names) > 0 {
		words = append(words, "NAMES", len(f.Names))
		for _, name := range f.Names {
			words = append(words, name)
		}
	}
	if f.Erasures {
		words = append(words, "ERASURES")
	}
	if f.Version != 0 {
		words = append(words, "FILTERVERSION", f.Version)
	}
	return words
}

// Page holds events of the feed.
type Page struct {
	Events   []Event
	Token    string // the position after this page
	CaughtUp bool   // whether the page reaches the end of the feed
	Expired  bool   // whether the page skips trimmed or lost events, even outside the filter
}

// FollowOptions holds the optional settings of [Store.FollowWith].
type FollowOptions struct {
	Filter Filter

	// Name lists the consumer and its lag in the server's metrics and console.
	Name string

	// Start applies only if the token is empty.
	Start Start

	// AllowExpired skips the events that expired before the consumer reached them, instead of yielding ErrExpired.
	AllowExpired bool
}

// Follow yields the pages after a token, until an error or the end of the context. The first token is "". An idle store
// yields empty pages. Follow ends with [ErrExpired] if events of a stream with the filter's prefixes have expired.
func (s *Store) Follow(ctx context.Context, token string, filter Filter) iter.Seq2[*Page, error] {
	return s.FollowWith(ctx, token, FollowOptions{Filter: filter})
}

// FollowWith is like [Store.Follow], with options.
func (s *Store) FollowWith(ctx context.Context, token string, options FollowOptions) iter.Seq2[*Page, error] {
	return func(yield func(*Page, error) bool) {
		if err := s.requireServer("Follow"); err != nil {
			yield(nil, err)
			return
		}
		pages := newFeed(s, options)
		defer pages.close()
		if token == "" {
			pages.expiry.since = options.Start.time
		}

		for position := token; ; {
			page, err := pages.pageAfter(ctx, position)
			if err != nil {
				if !isRetryTimeout(err) {
					yield(nil, err)
				}
				return
			}
			position = page.Token
			if !yield(page, nil) {
				return
			}
		}
	}
}

// A feed polls for pages without a group, and fails at the gaps that its options do not allow.
type feed struct {
	session
	options FollowOptions
	expiry  *expiryDetector

	// needsErased reports whether an erased event is a gap. If it is nil, none is.
	needsErased func(stream, formerName string) bool

	asksForFormerNames bool // from the first erased event on, because the field costs time for each event
}

func newFeed(store *Store, options FollowOptions) *feed {
	options.Filter.Prefixes = slices.Clone(options.Filter.Prefixes)
	options.Filter.Names = slices.Clone(options.Filter.Names)
	return &feed{session: session{store: store}, options: options, expiry: newExpiryDetector(store, options.Filter)}
}

// pageAfter waits briefly for events.
func (f *feed) pageAfter(ctx context.Context, token string) (*Page, error) {
	return f.poll(ctx, token, command{"BLOCK", pollBlock.Milliseconds()})
}

// availablePageAfter does not wait for events.
func (f *feed) availablePageAfter(ctx context.Context, token string) (*Page, error) {
	return f.poll(ctx, token, nil)
}

// nextStoredPage is like availablePageAfter, and pauses if the server has made no progress towards the end of the feed.
func (f *feed) nextStoredPage(ctx context.Context, token string) (*Page, error) {
	page, err := f.availablePageAfter(ctx, token)
	if err == nil && page.Token == token && !page.CaughtUp {
		sleep(ctx, firstBackoff)
	}
	return page, err
}

func (f *feed) poll(ctx context.Context, token string, block command) (*Page, error) {
	fields := recordFields
	if f.asksForFormerNames {
		fields = recordFieldsWithFormerName
	}
	words := slices.Concat(command{"EFEED", "AFTER", token}, f.options.Start.arguments, f.options.Filter.arguments(), block, fields)
	if f.options.Name != "" {
		words = append(words, "NAME", f.options.Name)
	}
	replies, err := retryRead(ctx, func() ([]any, error) { return f.send(ctx, words) })
	if err != nil {
		return nil, err
	}
	page, err := decodePage(replies[0])
	if err != nil || f.options.AllowExpired {
		return page, err
	}
	if startsAtEnd := token == "" && f.options.Start.isLatest; page.Expired && !startsAtEnd {
		if err := f.expiry.check(ctx, token, page); err != nil {
			return nil, err
		}
	}
	if f.needsErased == nil || !slices.ContainsFunc(page.Events, isErased) {
		return page, nil
	}
	if !f.asksForFormerNames {
		f.asksForFormerNames = true
		return f.poll(ctx, token, block)
	}
	return page, f.checkErased(page, replies[0])
}

func isErased(event Event) bool {
	return event.Name == erasedEventName && isApplicationStream(event.Stream)
}

func (f *feed) checkErased(page *Page, reply any) error {
	var d decoder
	for i, event := range page.Events {
		if !isErased(event) {
			continue
		}
		if name := d.formerName(d.array(d.field(reply, "events"))[i]); f.needsErased(event.Stream, name) {
			return erasedEventError{event: event, formerName: name}
		}
	}
	return d.err
}

// An erasedEventError means that a read model would omit an erased event.
type erasedEventError struct {
	event      Event
	formerName string
}

func (e erasedEventError) Unwrap() error { return ErrExpired }

func (e erasedEventError) Error() string {
	return fmt.Sprintf("the erased event %s, version %d of %s, would be omitted: "+
		"set OnDeletion in Project and raise the filter's Version, or set AllowExpired",
		e.formerName, e.event.Version, e.event.Stream)
}

// pollPage repeats a worker's poll until it returns a page or ctx ends.
func pollPage(ctx context.Context, send func() ([]any, error)) (*Page, error) {
	replies, err := retryRead(ctx, send)
	if err != nil {
		return nil, err
	}
	page, err := decodePage(replies[0])
	if err != nil {
		return nil, err
	}
	return page, unmaskSnapshots(page, replies[0])
}

func decodePage(reply any) (*Page, error) {
	var d decoder
	page := &Page{
		Events:   toEvents(d.records(d.field(reply, "events"))),
		Token:    d.text(d.field(reply, "token")),
		CaughtUp: d.boolean(d.field(reply, "caught_up")),
		Expired:  d.boolean(d.field(reply, "expired")),
	}
	return page, d.err
}
