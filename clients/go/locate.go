package sierradb

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// describeServer also learns whether the database is SQLite.
func describeServer(l *lease) (currentSchema string, isReadOnly bool, err error) {
	if !l.isSQLite() {
		// A stop must not interrupt this query: that would close the connection, which may hold a database in memory.
		err = l.queryRow(l.ctx, "SELECT coalesce(current_schema(), ''), "+selectReadOnly, nil, &currentSchema, &isReadOnly)
		if !mentions(err, "no such function") {
			return currentSchema, isReadOnly, err
		}
		l.pool.isSQLite.Store(true)
	}
	return "main", false, nil
}

// findBesideTables resolves the read model's tables, and looks for the checkpoint table in their schema.
func (c *checkpoint) findBesideTables(ctx context.Context, l *lease) error {
	tables, err := resolveTables(ctx, l, c.tableNames)
	if err != nil {
		return err
	}
	c.schema, c.tables, c.tableNames = tables[0].Schema, tables, mapSlice(tables, table.qualified)
	found, err := lookUpTables(ctx, l, c.table())
	c.isFound = err == nil && found[0].Name != ""
	return err
}

// findOnSearchPath reads the first checkpoint of the read model's name.
func (c *checkpoint) findOnSearchPath(ctx context.Context, l *lease, currentSchema string) (storedToken, error) {
	schemas, err := checkpointSchemas(ctx, l, onSearchPath)
	if err != nil {
		return storedToken{}, err
	}
	for _, schema := range schemas {
		stored, err := c.readIn(ctx, l, schema)
		if err != nil {
			return storedToken{}, c.noteMissingTable(err)
		}
		if stored.exists {
			return stored, c.adopt(ctx, l, schema, stored.definition(), currentSchema)
		}
	}
	return storedToken{}, absent("the database has no checkpoint with this name on the search path: " +
		"check the name, or pass qualified Tables")
}

// adopt uses a checkpoint only if it belongs to the tables that the connection sees.
func (c *checkpoint) adopt(ctx context.Context, l *lease, schema string, recorded *definition, currentSchema string) error {
	var tables tableSet
	home := currentSchema
	if recorded != nil {
		var err error
		tables, err = resolveTables(ctx, l, mapSlice(recorded.Tables, quoteIdentifier))
		if failure, ok := errors.AsType[*ProjectionError](err); ok {
			return absenceError{failure}
		} else if err != nil {
			return err
		}
		home = tables[0].Schema
	}
	if home != schema {
		return absent("the first checkpoint with this name is in %s, and does not belong to the tables in %s: "+
			"pass qualified Tables", checkpointTableIn(schema), home)
	}
	c.schema, c.tables, c.isFound = schema, tables, true
	return nil
}

// A schemaScope says where to look for checkpoint tables.
type schemaScope bool

const (
	onSearchPath schemaScope = false
	inAnySchema  schemaScope = true
)

// checkpointSchemas returns the schemas that have a checkpoint table, in the order of the search path.
func checkpointSchemas(ctx context.Context, l *lease, scope schemaScope) ([]string, error) {
	if l.isSQLite() {
		tables, err := findSQLiteTables(l, "", checkpointTable)
		return mapSlice(tables, func(t table) string { return t.Schema }), markTransient(err)
	}
	return postgresCheckpointSchemas(ctx, l, scope)
}

// relocationAdvice returns the statements that move a checkpoint without a definition from another schema, or "".
func (c *checkpoint) relocationAdvice(ctx context.Context, l *lease) string {
	schemas, _ := checkpointSchemas(ctx, l, inAnySchema) // the advice is optional
	for _, schema := range schemas {
		stored, err := c.readIn(ctx, l, schema)
		if err != nil || !stored.exists || stored.definition() != nil || c.hasOwnTables(ctx, l, schema) {
			continue
		}
		other := checkpointTableIn(schema)
		row := other + " WHERE name = '" + strings.ReplaceAll(c.name, "'", "''") + "'"
		return fmt.Sprintf(". If the checkpoint in %s belongs to these tables alone, stop all instances, and run: "+
			"%s; INSERT INTO %s (name, token) SELECT name, token FROM %s; DELETE FROM %[4]s",
			other, fmt.Sprintf(createCheckpoints, c.table()), c.table(), row)
	}
	return ""
}

// hasOwnTables reports whether a schema has tables with the read model's names, to which its checkpoint then belongs.
func (c *checkpoint) hasOwnTables(ctx context.Context, l *lease, schema string) bool {
	names := mapSlice(c.tables, func(t table) string { return table{Schema: schema, Name: t.Name}.qualified() })
	_, err := resolveTables(ctx, l, names)
	return err == nil
}
