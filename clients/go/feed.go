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

	// AllowExpiredUntil accepts the gaps up to the time that an ErrExpired names, and no later ones.
	AllowExpiredUntil time.Time

	// AllowExpired accepts every gap, also in the future.
	AllowExpired bool
}

// Follow yields the pages after a token, until an error or the end of the context. The first token is "". An idle store
// yields empty pages. Follow begins with the events that exist, and ends with [ErrExpired] before it would miss one.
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
		pages := newFeed(s, options, gapPolicy{allowsAll: options.AllowExpired, allowedUntil: options.AllowExpiredUntil})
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

// A feed polls for pages without a group, and fails at the gaps that its policy does not allow.
type feed struct {
	session
	arguments command // of each poll
	filter    Filter
	gaps      gapPolicy
}

// newFeed uses only the Start, Filter and Name of the options.
func newFeed(store *Store, options FollowOptions, gaps gapPolicy) *feed {
	arguments := slices.Concat(options.Start.arguments, options.Filter.arguments())
	if options.Name != "" {
		arguments = append(arguments, "NAME", options.Name)
	}
	return &feed{session: session{store: store}, arguments: arguments, filter: options.Filter, gaps: gaps}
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

// poll repeats its request without the newer options if a 0.11.0 node rejects them.
func (f *feed) poll(ctx context.Context, token string, block command) (*Page, error) {
	words := slices.Concat(command{"EFEED", "AFTER", token}, block, f.arguments)
	isOldNode := false
	replies, err := retryRead(ctx, func() ([]any, error) {
		replies, err := f.send(ctx, slices.Concat(words, command{"SINCE", "FIRST"}, f.gaps.arguments(), recordFields))
		if isOldNode = isUnknownOption(err); !isOldNode {
			return replies, err
		}
		plain := f.gaps
		plain.scope = needsNothingEarlier
		return f.send(ctx, slices.Concat(words, plain.arguments(), recordFieldsWithFormerName))
	})
	if err != nil {
		return nil, f.gaps.explain(err)
	}
	page, err := decodePage(replies[0])
	if err == nil && isOldNode && f.gaps.scope == needsHistory && !f.gaps.allowsAll {
		err = f.checkErased(page, replies[0])
	}
	return page, err
}

// checkErased fails at an erased event that the filter selects, which a 0.11.0 node does not report.
func (f *feed) checkErased(page *Page, reply any) error {
	var d decoder
	rows := d.array(d.field(reply, "events"))
	for i, event := range page.Events {
		if isErased(event) && isApplicationStream(event.Stream) && f.filter.selectsName(d.formerName(rows[i])) {
			return errNeedsUpgrade
		}
	}
	return d.err
}

func isErased(event Event) bool { return event.Name == erasedEventName }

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
