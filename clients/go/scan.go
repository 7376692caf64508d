package sierradb

import "context"

// A scanPage holds the events of a scan, and the versions of their stream.
type scanPage struct {
	version int64
	life    lifespan
	key     string // the partition key
	records []record
	hasMore bool
}

// scan reads the next page of each history in one round trip.
func (s *Store) scan(ctx context.Context, r route, histories []*history) ([]scanPage, error) {
	commands := make([]command, len(histories))
	for i, h := range histories {
		commands[i] = append(h.scanCommand(), "CONSISTENT")
	}
	replies, err := s.queryAt(ctx, r, commands...)
	if err != nil {
		return nil, err
	}
	var d decoder
	pages := make([]scanPage, len(histories))
	for i := range pages {
		pages[i] = d.scanPage(replies[i])
	}
	return pages, d.err
}

func (d *decoder) scanPage(reply any) scanPage {
	version := d.version(d.field(reply, "last_version"))
	return scanPage{
		version: version,
		life: lifespan{
			begins: d.integer(d.field(reply, "begins")),
			first:  d.version(d.field(reply, "first_version")),
			last:   version,
		},
		key:     d.text(d.field(reply, "partition_key")),
		records: d.records(d.field(reply, "events")),
		hasMore: d.boolean(d.field(reply, "has_more")),
	}
}
