package main

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"slices"
	"strings"

	sierradb "example.invalid/owner/sierradb.git/clients/go"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/mattn/go-sqlite3"
	"github.com/redis/go-redis/v9"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"
)

func (c call) follow(ctx context.Context) error {
	c.result["events"] = []fields{}
	options := sierradb.FollowOptions{Filter: c.filter(), AllowExpired: c.AllowExpired.all, AllowExpiredUntil: c.AllowExpired.until}
	for page, err := range c.store.FollowWith(ctx, c.Token, options) {
		if err != nil {
			return err
		}
		c.result["token"] = page.Token
		if err := c.report(page.Events...); err != nil || page.CaughtUp {
			return err
		}
	}
	return nil
}

func (c call) work(ctx context.Context) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	c.result["events"] = []fields{}
	awaited := c.Until
	options := sierradb.WorkOptions{Filter: c.filter(), AllowExpired: c.AllowExpired.all, AllowExpiredUntil: c.AllowExpired.until}
	return c.store.WorkWith(ctx, c.Group, options, func(_ context.Context, event sierradb.Event) error {
		if c.DeleteStreams {
			if err := deleteStream(ctx, event.Stream); err != nil {
				return err
			}
		}
		awaited = slices.DeleteFunc(awaited, func(value string) bool { return value == valueOf(event) })
		if len(awaited) == 0 {
			stop()
		}
		return c.report(event)
	})
}

func deleteStream(ctx context.Context, stream string) error {
	client := redis.NewClient(must(redis.ParseURL(os.Args[1])))
	defer client.Close()
	return client.Do(ctx, "ETRIM", stream, "ALL").Err()
}

func (c call) project(ctx context.Context) error {
	db := openDatabase(c.Database)
	defer db.Close()
	options := sierradb.ProjectOptions{
		Filter: c.filter(), Tables: c.Tables, UntilCaughtUp: true,
		AllowExpired: c.AllowExpired.all, AllowExpiredUntil: c.AllowExpired.until,
	}
	if c.OnDeletion {
		options.OnDeletion = c.deleteRows
	}
	return c.store.Project(ctx, c.Name, db, options, c.insertRow)
}

func (c call) insertRow(ctx context.Context, tx *sql.Tx, event sierradb.Event) error {
	_, err := tx.ExecContext(ctx, fmt.Sprintf("INSERT INTO %s VALUES ($1, $2)", c.Tables[0]), event.Stream, valueOf(event))
	return err
}

func (c call) deleteRows(ctx context.Context, tx *sql.Tx, tombstone sierradb.Event) error {
	var data struct{ Stream string }
	if err := tombstone.Decode(&data); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, fmt.Sprintf("DELETE FROM %s WHERE stream = $1", c.Tables[0]), data.Stream)
	return err
}

func (c call) reset(ctx context.Context) error {
	db := openDatabase(c.Database)
	defer db.Close()
	c.result["cleared"] = false
	options := sierradb.ResetOptions{
		Tables: c.Tables, Filter: c.filter(), AllowExpired: c.AllowExpired.all, AllowExpiredUntil: c.AllowExpired.until,
	}
	return c.store.ResetWith(ctx, c.Name, db, options, func(ctx context.Context, tx *sql.Tx) error {
		c.result["cleared"] = true
		_, err := tx.ExecContext(ctx, "DELETE FROM entries")
		return err
	})
}

func openDatabase(database string) *sql.DB {
	if strings.HasPrefix(database, "postgres") {
		return must(sql.Open("pgx", database))
	}
	return must(sql.Open("sqlite3", database))
}

func (c call) spans(ctx context.Context) error {
	spans := []fields{}
	for _, span := range exporter.GetSpans() {
		if span.Name == c.Name {
			spans = append(spans, describeSpan(ctx, span))
		}
	}
	c.result["spans"] = spans
	return nil
}

func describeSpan(ctx context.Context, span tracetest.SpanStub) fields {
	attributes := fields{}
	for _, attribute := range span.Attributes {
		attributes[string(attribute.Key)] = attribute.Value.AsInterface()
	}
	links := []propagation.MapCarrier{}
	for _, link := range span.Links {
		headers := propagation.MapCarrier{}
		propagation.TraceContext{}.Inject(trace.ContextWithSpanContext(ctx, link.SpanContext), headers)
		links = append(links, headers)
	}
	return fields{"attributes": attributes, "links": links}
}
