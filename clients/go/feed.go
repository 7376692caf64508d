package sierradb

import (
	"context"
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

// pollArguments returns the arguments that every poll with this filter has.
func (f Filter) pollArguments(block time.Duration) command {
	return slices.Concat(f.arguments(), command{"BLOCK", block.Milliseconds()}, recordFields)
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
	Expired  bool   // whether the page skips trimmed or lost events
}

// FollowOptions holds the optional settings of [Store.FollowWith].
type FollowOptions struct {
	Filter Filter

	// Name lists the consumer and its lag in the server's metrics and console.
	Name string

	// Start applies only if the token is empty.
	Start Start
}

// Follow yields the pages after a token, until an error or the end of the context. The first token is "". An idle store
// yields empty pages.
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

// A feed polls for pages without a group.
type feed struct {
	session
	options FollowOptions
}

func newFeed(store *Store, options FollowOptions) *feed {
	options.Filter.Prefixes = slices.Clone(options.Filter.Prefixes)
	options.Filter.Names = slices.Clone(options.Filter.Names)
	return &feed{session: session{store: store}, options: options}
}

// pageAfter waits briefly for events.
func (f *feed) pageAfter(ctx context.Context, token string) (*Page, error) {
	return f.poll(ctx, token, f.options.Filter.pollArguments(pollBlock))
}

// availablePageAfter does not wait for events.
func (f *feed) availablePageAfter(ctx context.Context, token string) (*Page, error) {
	return f.poll(ctx, token, slices.Concat(f.options.Filter.arguments(), recordFields))
}

func (f *feed) poll(ctx context.Context, token string, arguments command) (*Page, error) {
	words := slices.Concat(command{"EFEED", "AFTER", token}, f.options.Start.arguments, arguments)
	if f.options.Name != "" {
		words = append(words, "NAME", f.options.Name)
	}
	return pollPage(ctx, func() ([]any, error) { return f.send(ctx, words) })
}

// pollPage repeats a poll until it returns a page or ctx ends.
func pollPage(ctx context.Context, send func() ([]any, error)) (*Page, error) {
	replies, err := retryRead(ctx, send)
	if err != nil {
		return nil, err
	}
	var d decoder
	page := &Page{
		Events:   toEvents(d.records(d.field(replies[0], "events"))),
		Token:    d.text(d.field(replies[0], "token")),
		CaughtUp: d.boolean(d.field(replies[0], "caught_up")),
		Expired:  d.boolean(d.field(replies[0], "expired")),
	}
	return page, d.err
}
