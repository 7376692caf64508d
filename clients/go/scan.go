package sierradb

import (
	"context"
	"errors"
	"strings"
)

// A scanPage holds the reply to a consistent scan, or the replies to ESVER, ESLIFE and ESCAN.
type scanPage struct {
	version int64
	life    lifespan
	key     string // the partition key, which only a consistent scan reports
	records []record
	hasMore bool
}

// scan reads the next page of each history in one round trip.
func (s *Store) scan(ctx context.Context, histories []*history) ([]scanPage, error) {
	if s.cluster.consistentScan.isAvailable() {
		pages, err := s.scanConsistently(ctx, histories)
		if !isUnknownOption(err) {
			return pages, err
		}
		s.cluster.consistentScan.suspend()
	}
	return s.scanWithLookups(ctx, histories)
}

// isUnknownOption recognizes how a node before 0.9.0 rejects CONSISTENT.
func isUnknownOption(err error) bool {
	reply, ok := errors.AsType[*Error](err)
	return ok && reply.Code == "INVALIDARG" && strings.Contains(reply.Message, "or end of input")
}

func (s *Store) scanConsistently(ctx context.Context, histories []*history) ([]scanPage, error) {
	commands := make([]command, len(histories))
	for i, h := range histories {
		commands[i] = append(h.scanCommand(), "CONSISTENT")
	}
	replies, err := s.query(ctx, commands...)
	if err != nil {
		return nil, err
	}
	var d decoder
	pages := make([]scanPage, len(histories))
	for i := range pages {
		reply := replies[i]
		pages[i] = d.scanPage(d.field(reply, "last_version"), reply, reply)
		pages[i].key = d.text(d.field(reply, "partition_key"))
	}
	return pages, d.err
}

func (s *Store) scanWithLookups(ctx context.Context, histories []*history) ([]scanPage, error) {
	var commands []command
	for _, h := range histories {
		commands = append(commands, command{"ESVER", h.stream}, command{"ESLIFE", h.stream}, h.scanCommand())
	}
	replies, err := s.query(ctx, commands...)
	if err != nil {
		return nil, err
	}
	var d decoder
	pages := make([]scanPage, len(histories))
	for i := range pages {
		pages[i] = d.scanPage(replies[0], replies[1], replies[2])
		replies = replies[3:]
	}
	return pages, d.err
}

func (d *decoder) scanPage(version, life, scan any) scanPage {
	return scanPage{
		version: d.version(version),
		life: lifespan{
			begins: d.integer(d.field(life, "begins")),
			first:  d.version(d.field(life, "first_version")),
			last:   d.version(d.field(life, "last_version")),
		},
		records: d.records(d.field(scan, "events")),
		hasMore: d.boolean(d.field(scan, "has_more")),
	}
}
