package sierradb

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"
)

// A table is the result of resolving a name. Both names are as the database stores them, and empty for a missing table.
type table struct {
	Schema         string `json:"schema"`
	Name           string `json:"name"`
	HasRowSecurity bool   `json:"has_row_security"` // whether policies can hide rows from the client
}

func (t table) qualified() string { return quoteIdentifier(t.Schema) + "." + quoteIdentifier(t.Name) }

// probe returns the expression for whether the table has rows.
func (t table) probe() string { return "EXISTS (SELECT 1 FROM " + t.qualified() + ")" }

// A tableSet holds the tables of a read model, which are in one schema, ordered by name.
type tableSet []table

// An absenceError means that a table or a checkpoint does not exist, which a wait can outlast.
type absenceError struct{ error }

func (e absenceError) Unwrap() error { return e.error }

func absent(format string, args ...any) error { return absenceError{fmt.Errorf(format, args...)} }

func checkTableNames(names []string) error {
	for _, name := range names {
		if name == "" || strings.Contains(name, "\x00") || !utf8.ValidString(name) {
			return invalidArgument("Tables must hold names such as orders or tenant.orders, got %q", name)
		}
	}
	return nil
}

// lookUpTables resolves names as a statement on this connection would.
func lookUpTables(ctx context.Context, l *lease, names ...string) ([]table, error) {
	if l.isSQLite() {
		tables, err := lookUpSQLiteTables(l, names)
		return tables, markTransient(err)
	}
	return lookUpPostgresTables(ctx, l, names)
}

// resolveTables is like lookUpTables, but requires that all tables exist in one schema.
func resolveTables(ctx context.Context, l *lease, names []string) (tableSet, error) {
	tables, err := lookUpTables(ctx, l, names...)
	if err != nil {
		return nil, err
	}
	for i, t := range tables {
		if t.Name == "" {
			return nil, &ProjectionError{cause: absent("the table %s does not exist: create the table, or correct Tables", names[i])}
		}
		if first := tables[0].Schema; t.Schema != first {
			return nil, projectionError("the tables must be in one schema, but are in %s and %s", first, t.Schema)
		}
	}
	slices.SortFunc(tables, func(a, b table) int { return cmp.Compare(a.Name, b.Name) })
	return slices.Compact(tables), nil
}

func (s tableSet) names() []string {
	return mapSlice(s, func(t table) string { return t.Name })
}

// probed returns the tables whose emptiness the client can see. A handler may choose the tenant of row-level security.
func (s tableSet) probed() tableSet {
	return slices.DeleteFunc(slices.Clone(s), func(t table) bool { return t.HasRowSecurity })
}

// A probe adds columns to a statement, which show which tables have rows.
type probe struct {
	tables  tableSet
	hasRows []bool
}

func newProbe(tables tableSet) probe {
	return probe{tables: tables, hasRows: make([]bool, len(tables))}
}

// columns returns the text that continues a list of columns.
func (p probe) columns() string {
	return strings.Join(mapSlice(p.tables, func(t table) string { return ", " + t.probe() }), "")
}

func (p probe) targets() []any {
	targets := make([]any, len(p.hasRows))
	for i := range targets {
		targets[i] = &p.hasRows[i]
	}
	return targets
}

// filled returns the names of the tables that have rows.
func (p probe) filled() []string {
	var names []string
	for i, t := range p.tables {
		if p.hasRows[i] {
			names = append(names, t.Name)
		}
	}
	return names
}

func mapSlice[T, R any](values []T, convert func(T) R) []R {
	results := make([]R, len(values))
	for i, value := range values {
		results[i] = convert(value)
	}
	return results
}
