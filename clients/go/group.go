package sierradb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"
)

const (
	lookupInterval = 2 * time.Second
	// desertedAfter is the time without members after which a superseded worker restores its own filter.
	desertedAfter = 10 * time.Minute
)

var errGroupNotListed = errors.New("ESUBS GROUPS does not list the group")

// A group looks up the state of a consumer group without joining it.
type group struct {
	store *Store
	name  string
}

type groupInfo struct {
	filterVersion, members, maxDeliveries int64
	backoffMillis                         any // nil before 0.7.0
}

// info fails with NOTFOUND if the group does not exist.
func (g group) info(ctx context.Context) (groupInfo, error) {
	lookups := session{store: g.store}
	defer lookups.close()
	replies, err := lookups.send(ctx, command{"EGROUP", g.name, "INFO"})
	if hasCode(err, "INVALIDARG") || hasCode(err, "ERR") {
		return g.listedInfo(ctx, &lookups)
	}
	if err != nil {
		return groupInfo{}, err
	}
	var d decoder
	info := groupInfo{
		filterVersion: d.integer(d.field(replies[0], "filter_version")),
		members:       d.integer(d.field(replies[0], "members")),
		maxDeliveries: d.integer(d.field(replies[0], "max_deliveries")),
		backoffMillis: d.field(replies[0], "backoff"),
	}
	return info, d.err
}

// listedInfo asks a server before 0.9.0. Its list can omit groups, so the list cannot prove that a group is gone.
func (g group) listedInfo(ctx context.Context, lookups *session) (groupInfo, error) {
	if err := g.checkExists(ctx, lookups); err != nil {
		return groupInfo{}, err
	}
	replies, err := lookups.send(ctx, command{"ESUBS", "GROUPS"})
	if err != nil {
		return groupInfo{}, err
	}
	var d decoder
	for _, entry := range d.array(replies[0]) {
		if d.field(entry, "group") == g.name {
			limit, _ := optionalField(entry, "max_deliveries").(int64)
			info := groupInfo{
				filterVersion: d.integer(d.field(d.field(entry, "filter"), "version")),
				members:       int64(len(d.array(d.field(entry, "members")))),
				maxDeliveries: limit,
				backoffMillis: optionalField(entry, "backoff"),
			}
			return info, d.err
		}
	}
	return groupInfo{}, errGroupNotListed
}

// checkExists fails with NOTFOUND if the group does not exist. It needs no permission that a member lacks.
func (g group) checkExists(ctx context.Context, via *session) error {
	unknownMember := newUUID()
	_, err := via.send(ctx, command{"EGROUP", g.name, "EXTEND", unknownMember, 1})
	return err
}

// checkDeliveryLimit warns if a worker asks for a limit that the group does not have.
func (g group) checkDeliveryLimit(ctx context.Context, wanted int) {
	if wanted == 0 {
		return
	}
	info, err := g.info(ctx)
	for isRetryable(err) && sleep(ctx, lookupInterval) {
		info, err = g.info(ctx)
	}
	if err != nil || info.maxDeliveries == int64(wanted) {
		return
	}
	remedy := fmt.Sprintf("EGROUP %s MAXDELIVERIES %d", g.name, wanted)
	if info.backoffMillis != nil { // the command resets an omitted BACKOFF
		remedy += fmt.Sprint(" BACKOFF ", info.backoffMillis)
	}
	slog.WarnContext(ctx, "sierradb: the group keeps its own delivery limit; to change the limit, run "+remedy,
		"group", g.name, "group_limit", info.maxDeliveries, "worker_limit", wanted)
}

// awaitRollback waits until a superseded worker may poll again, or until ctx ends. A poll cannot serve as the check,
// because a group without members accepts an older filter.
func (g group) awaitRollback(ctx context.Context, filterVersion int) {
	log := slog.With("group", g.name, "filter_version", filterVersion)
	log.WarnContext(ctx, "sierradb: a newer filter version has superseded this worker, which waits for a rollback")

	lastInUse, warned := time.Now(), false
	for sleep(ctx, lookupInterval) {
		info, err := g.info(ctx)
		if err != nil || info.members > 0 {
			lastInUse = time.Now()
		}
		isRolledBack := err == nil && info.filterVersion <= int64(filterVersion)
		if isRolledBack || hasCode(err, "NOTFOUND") || time.Since(lastInUse) >= desertedAfter {
			log.InfoContext(ctx, "sierradb: the superseded worker resumes")
			return
		}
		if err != nil && !warned && ctx.Err() == nil {
			log.WarnContext(ctx, "sierradb: cannot look up the group, so the worker keeps waiting", "error", err)
		}
		warned = err != nil
	}
}
