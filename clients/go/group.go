package sierradb

import (
	"context"
	"fmt"
	"log/slog"
	"time"
)

const (
	lookupInterval = 2 * time.Second
	// desertedAfter is the time without members after which a superseded worker restores its own filter.
	desertedAfter = 10 * time.Minute
)

// A group looks up the state of a consumer group without joining it.
type group struct {
	store *Store
	name  string
}

type groupInfo struct {
	filterVersion, members, maxDeliveries, backoffMillis int64
}

// info fails with NOTFOUND if the group does not exist.
func (g group) info(ctx context.Context) (groupInfo, error) {
	lookups := session{store: g.store}
	defer lookups.close()
	replies, err := lookups.send(ctx, command{"EGROUP", g.name, "INFO"})
	if err != nil {
		return groupInfo{}, err
	}
	var d decoder
	info := groupInfo{
		filterVersion: d.integer(d.field(replies[0], "filter_version")),
		members:       d.integer(d.field(replies[0], "members")),
		maxDeliveries: d.integer(d.field(replies[0], "max_deliveries")),
		backoffMillis: d.integer(d.field(replies[0], "backoff")),
	}
	return info, d.err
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
	// The command resets an omitted BACKOFF.
	remedy := fmt.Sprintf("EGROUP %s MAXDELIVERIES %d BACKOFF %d", g.name, wanted, info.backoffMillis)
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
