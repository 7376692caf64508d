package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strconv"
	"time"
)

const (
	workPageSize   = 100
	extendInterval = time.Second
	extendBy       = 30 * time.Second
	// holdingBlock is short, because a held stream continues only with the poll after its handler has returned.
	holdingBlock = 100 * time.Millisecond
	leaveTimeout = 6 * time.Second
	// urgentTimeout limits one attempt to extend or leave, so that time remains for another node.
	urgentTimeout = abandonedSilence + pollBlock
)

var (
	errSuperseded = errors.New("the group has a newer filter version")

	// filterConflict finds the group's version in the reply to a poll with another filter.
	filterConflict = regexp.MustCompile(`^ERR (?s:.*) FILTERVERSION above (\d+)$`)
)

// A member speaks the protocol of a consumer group, in which each poll settles the previous page.
type member struct {
	group      group
	options    WorkOptions
	polls      session
	extensions session

	mayBeInGroup bool
}

func newMember(store *Store, name string, options WorkOptions) *member {
	return &member{
		group:      group{store: store, name: name},
		options:    options,
		polls:      session{store: store, outlivesStore: true},
		extensions: session{store: store, outlivesStore: true},
	}
}

func (m *member) close() {
	m.polls.close()
	m.extensions.close()
}

// leave sends the last poll. Outside the group it sends nothing, because any poll can replace the group's filter.
func (m *member) leave(ctx context.Context, last settlement) {
	if !m.mayBeInGroup {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	_, err := retryRead(ctx, func() ([]any, error) {
		attempt, cancel := context.WithTimeout(ctx, urgentTimeout)
		defer cancel()
		return m.send(attempt, append(m.pollCommand(last), "LEAVE"))
	})
	if err != nil && last.token != "" {
		slog.WarnContext(ctx, "sierradb: cannot acknowledge the last page, so it may be delivered again",
			"group", m.group.name, "error", err)
		m.leave(ctx, settlement{}) // the server may have refused only the settlement
	}
}

// poll settles the previous page and asks for the next.
func (m *member) poll(ctx context.Context, previous settlement) ([]any, error) {
	gaps := gapPolicy{allowsAll: m.options.AllowExpired, allowedUntil: m.options.AllowExpiredUntil}
	replies, err := m.send(ctx, slices.Concat(m.pollCommand(previous), gaps.arguments()))
	if err = gaps.explain(err); errors.Is(err, ErrExpired) {
		return nil, fmt.Errorf("group %s: %w", m.group.name, err)
	}
	return replies, err
}

func (m *member) send(ctx context.Context, words command) ([]any, error) {
	m.mayBeInGroup = true
	replies, err := m.polls.send(ctx, words)
	if err != nil && m.isSupersededBy(err) {
		m.mayBeInGroup = false
		return nil, errSuperseded
	}
	return replies, err
}

// isSupersededBy returns false for another filter of the same version, which is a mistake of the application.
func (m *member) isSupersededBy(reply error) bool {
	match := filterConflict.FindStringSubmatch(reply.Error())
	if match == nil {
		return false
	}
	version, err := strconv.ParseInt(match[1], 10, 64)
	return err == nil && version > int64(m.options.Filter.Version)
}

func (m *member) pollCommand(previous settlement) command {
	words := append(command{"EFEED", "GROUP", m.group.name, m.options.Name}, previous.arguments()...)
	if m.options.MaxDeliveries != 0 {
		words = append(words, "MAXDELIVERIES", m.options.MaxDeliveries)
	}
	words = append(words, "COUNT", max(workPageSize, m.options.Concurrency))
	block := pollBlock
	if len(previous.holds) > 0 {
		block = holdingBlock
	}
	return slices.Concat(words, m.options.Start.arguments, m.options.Filter.arguments(),
		command{"BLOCK", block.Milliseconds()}, recordFieldsWithFormerName)
}

// extend renews the member's claim on its partitions until ctx ends, or until the group has removed the member.
func (m *member) extend(ctx context.Context, onRemoved func()) {
	words := command{"EGROUP", m.group.name, "EXTEND", m.options.Name, extendBy.Milliseconds()}
	warned := false
	for sleep(ctx, extendInterval) {
		attempt, cancel := context.WithTimeout(ctx, urgentTimeout)
		replies, err := m.extensions.send(attempt, words)
		cancel()
		if err == nil && replies[0] == int64(0) {
			onRemoved()
			return
		}
		if err != nil && ctx.Err() == nil && !warned {
			warned = true
			slog.WarnContext(ctx, "sierradb: cannot extend the page, so another member may also receive it",
				"group", m.group.name, "error", err)
		}
	}
}
