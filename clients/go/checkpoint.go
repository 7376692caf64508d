package sierradb

import (
	"context"
	"database/sql"
	"fmt"
)

// The clients of all languages share this table. SQLite also accepts numbered parameters, if they appear in order.
const (
	checkpointTable = "sierradb_read_models"

	createCheckpoints = "CREATE TABLE IF NOT EXISTS %s (name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)"
	insertCheckpoint  = "INSERT INTO %s (name, token) VALUES ($1, $2) ON CONFLICT DO NOTHING"
	selectCheckpoint  = "SELECT (SELECT token FROM %[1]s WHERE name = $1), (SELECT token FROM %[1]s WHERE name = $2), %[2]s"
	lockCheckpoint    = "UPDATE %s SET token = token WHERE name = $1"
	updateCheckpoint  = "UPDATE %s SET token = $1 WHERE name = $2 AND token = $3"
	forgetDefinition  = "UPDATE %s SET token = '' WHERE name = $1"
	storeDefinition   = "INSERT INTO %s (name, token) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET token = excluded.token"
)

// A checkpoint is the row that holds a read model's token, in the schema of the read model's tables. It finds that schema
// once, and then names it in each statement, so that no search path can hide a table. Its methods mark the errors that
// are transient.
type checkpoint struct {
	pool       *sqlPool
	name       string
	tableNames []string // as the application has passed them, and qualified once they are resolved

	schema  string
	tables  tableSet // nil if neither the application nor a definition names them
	isFound bool     // whether the schema has the checkpoint table

	settings     postgresSettings // of the last transaction
	hasLostARace bool             // whether the last attempt to lock the row has met a serialization failure
}

// A storedToken is the result of reading a checkpoint.
type storedToken struct {
	token          string
	definitionText string
	exists         bool
	isReadOnly     bool // whether the token is from a server that may lag
}

// definition returns nil if the token has no valid definition.
func (s storedToken) definition() *definition {
	if !s.exists {
		return nil
	}
	return parseDefinition(s.definitionText, s.token)
}

func checkpointTableIn(schema string) string { return quoteIdentifier(schema) + "." + checkpointTable }

func (c *checkpoint) table() string { return checkpointTableIn(c.schema) }

// read returns the committed token. A missing checkpoint table counts as a missing row.
func (c *checkpoint) read(ctx context.Context, l *lease) (stored storedToken, err error) {
	if !c.isFound {
		var currentSchema string
		if currentSchema, stored.isReadOnly, err = describeServer(l); err != nil {
			return stored, err
		}
		if len(c.tableNames) == 0 {
			found, err := c.findOnSearchPath(ctx, l, currentSchema)
			found.isReadOnly = stored.isReadOnly
			return found, err
		}
		if err := c.findBesideTables(ctx, l); err != nil || !c.isFound {
			return stored, err
		}
	}
	stored, err = c.readIn(ctx, l, c.schema)
	return stored, c.noteMissingTable(err)
}

func (c *checkpoint) readIn(ctx context.Context, l *lease, schema string) (storedToken, error) {
	return c.selectRows(l, schema, probe{}, func(query string, args []any, columns ...any) error {
		return l.queryRow(ctx, query, args, columns...)
	})
}

// selectRows reads the token, the definition and the columns of a probe in one statement.
func (c *checkpoint) selectRows(
	l *lease, schema string, p probe, queryRow func(query string, args []any, columns ...any) error,
) (stored storedToken, err error) {
	isReadOnly := selectReadOnly
	if l.isSQLite() {
		isReadOnly = "0"
	}
	var token, definition sql.NullString
	query := fmt.Sprintf(selectCheckpoint, checkpointTableIn(schema), isReadOnly+p.columns())
	columns := append([]any{&token, &definition, &stored.isReadOnly}, p.targets()...)
	err = queryRow(query, []any{c.name, definitionPrefix + c.name}, columns...)
	stored.token, stored.exists, stored.definitionText = token.String, token.Valid, definition.String
	return stored, err
}

// readPrimary is like read, but borrows a connection, and takes a read-only server for a lost connection.
func (c *checkpoint) readPrimary(ctx context.Context) (stored storedToken, err error) {
	err = c.pool.use(ctx, func(l *lease) error {
		if stored, err = c.read(ctx, l); stored.isReadOnly {
			return l.classify(errReadOnly)
		}
		return err
	})
	return stored, err
}

// noteMissingTable makes the next attempt look for the tables again, and thereby learn which one is missing. It suits
// only the client's own statements, because a handler may miss any other table.
func (c *checkpoint) noteMissingTable(err error) error {
	if !isMissingTable(err) {
		return err
	}
	c.isFound = false
	return transientError{err}
}
