package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	workPageSize   = 100
	maxReasonRunes = 256
	extendInterval = time.Second
	extendBy       = 30 * time.Second
	// pollGrace is the time for which a stopping member awaits its running poll, to release that poll's page.
	pollGrace    = 2 * time.Second
	leaveTimeout = 6 * time.Second
	// urgentTimeout limits one attempt to extend or leave, so that time remains for another node.
	urgentTimeout = abandonedSilence + pollBlock
)

// A member speaks the protocol of a consumer group, in which each poll settles the previous page.
type member struct {
	group      string
	options    WorkOptions
	polls      session
	extensions session

	// The settlement of the previous page.
	token      string
	rejections []rejection
}

func newMember(store *Store, group string, options WorkOptions) *member {
	return &member{group: group, options: options, polls: session{store: store}, extensions: session{store: store}}
}

func (m *member) close() {
	m.polls.close()
	m.extensions.close()
}

// run handles pages until ctx ends or a poll fails permanently, and then leaves the group.
func (m *member) run(ctx context.Context, handler func(context.Context, Event) error) error {
	polling, cancel := withGrace(ctx, pollGrace)
	defer cancel()
	for {
		page, err := pollPage(ctx, func() ([]any, error) { return m.poll(polling) })
		if err != nil {
			m.leave(ctx)
			if isRetryTimeout(err) {
				return nil
			}
			return err
		}
		m.rejections = m.handle(ctx, page.Events, handler)
		m.token = page.Token
	}
}

// withGrace returns a context that ends some time after its parent.
func withGrace(parent context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(parent))
	stop := context.AfterFunc(parent, func() {
		sleep(ctx, grace)
		cancel()
	})
	return ctx, func() {
		stop()
		cancel()
	}
}

func (m *member) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaveTimeout)
	defer cancel()
	_, err := retryRead(ctx, func() ([]any, error) {
		attempt, cancel := context.WithTimeout(ctx, urgentTimeout)
		defer cancel()
		return m.poll(attempt, "LEAVE")
	})
	if err != nil && m.token != "" {
		slog.WarnContext(ctx, "sierradb: cannot leave the group, so the last page may be delivered again",
			"group", m.group, "error", err)
	}
}

// poll sends a poll, and repeats it without the options that a server before 0.8.0 refuses.
func (m *member) poll(ctx context.Context, extra ...any) ([]any, error) {
	canRelease := slices.ContainsFunc(m.rejections, rejection.isRelease)
	for {
		replies, err := m.polls.send(ctx, append(m.pollCommand(canRelease), extra...))
		switch {
		case canRelease && refusesOption(err, "RELEASE"):
			canRelease = false
		case m.options.MaxDeliveries != 0 && refusesOption(err, "MAXDELIVERIES"):
			if err := m.createGroupIfMissing(ctx); err != nil {
				return nil, err
			}
			m.options.MaxDeliveries = 0
		default:
			return replies, err
		}
	}
}

// createGroupIfMissing sets the delivery limit of a new group on a server before 0.8.0.
func (m *member) createGroupIfMissing(ctx context.Context) error {
	// EXTEND shows whether the group exists, and needs no permission that a member lacks.
	_, err := m.polls.send(ctx, command{"EGROUP", m.group, "EXTEND", m.options.Name, 1})
	if reply, ok := errors.AsType[*Error](err); ok && reply.Code == "NOTFOUND" {
		_, err = m.polls.send(ctx, command{"EGROUP", m.group, "MAXDELIVERIES", m.options.MaxDeliveries})
	}
	return err
}

func refusesOption(err error, option string) bool {
	reply, ok := errors.AsType[*Error](err)
	return ok && (reply.Code == "INVALIDARG" || reply.Code == "TRYAGAIN") && strings.Contains(reply.Message, option)
}

func (m *member) pollCommand(canRelease bool) command {
	words := command{"EFEED", "GROUP", m.group, m.options.Name, "ACK", m.token}
	for _, r := range m.rejections {
		words = append(words, "REJECT", r.partition, r.sequence)
		words = append(words, r.arguments(canRelease)...)
	}
	if m.options.MaxDeliveries != 0 {
		words = append(words, "MAXDELIVERIES", m.options.MaxDeliveries)
	}
	words = append(words, "COUNT", max(workPageSize, m.options.Concurrency))
	return slices.Concat(words, m.options.Start.arguments, m.options.Filter.pollArguments())
}

// A rejection returns an event and the later events of its stream to the group.
type rejection struct {
	partition, sequence int64
	failure             error // nil for a release
}

func (r rejection) isRelease() bool { return r.failure == nil }

// arguments returns the reason and the option of REJECT.
func (r rejection) arguments(canRelease bool) command {
	if r.isRelease() {
		if canRelease {
			return command{"", "RELEASE"}
		}
		return command{"the worker has returned the event", "DELAY", 1}
	}
	words := command{fmt.Sprintf("%.*s", maxReasonRunes, r.failure)}
	if chosen, ok := errors.AsType[*redeliveryError](r.failure); ok {
		words = append(words, chosen.option...)
	}
	return words
}

// handle runs the handler for a page, and meanwhile keeps the page from timing out.
func (m *member) handle(ctx context.Context, events []Event, handler func(context.Context, Event) error) []rejection {
	if len(events) == 0 {
		return nil
	}
	b := newBatch(events, handler, m.options.Timeout)

	var extender sync.WaitGroup
	defer extender.Wait()
	extending, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	extender.Go(func() { m.extend(extending, b) })

	return b.run(ctx, m.options.Concurrency)
}

// extend renews the member's claim on a batch until ctx ends, or until the group has removed the member.
func (m *member) extend(ctx context.Context, b *batch) {
	words := command{"EGROUP", m.group, "EXTEND", m.options.Name, extendBy.Milliseconds()}
	warned := false
	for sleep(ctx, extendInterval) {
		if b.hasOverdueHandler() {
			continue
		}
		attempt, cancel := context.WithTimeout(ctx, urgentTimeout)
		replies, err := m.extensions.send(attempt, words)
		cancel()
		if err == nil && replies[0] == int64(0) {
			b.abandon()
			return
		}
		if err != nil && ctx.Err() == nil && !warned {
			warned = true
			slog.WarnContext(ctx, "sierradb: cannot extend the page, so another member may also receive it",
				"group", m.group, "error", err)
		}
	}
}
