package sierradb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"unicode/utf8"
)

// The clients of all languages share this table. SQLite also accepts numbered parameters, if they appear in order.
const (
	checkpointTable = "sierradb_read_models"

	createCheckpoints = "CREATE TABLE IF NOT EXISTS %s (name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)"
	insertCheckpoint  = "INSERT INTO %s (name, token) VALUES ($1, '') ON CONFLICT DO NOTHING"
	selectCheckpoint  = "SELECT (SELECT token FROM %s WHERE name = $1), %s"
	lockCheckpoint    = "UPDATE %s SET token = token WHERE name = $1"
	updateCheckpoint  = "UPDATE %s SET token = $1 WHERE name = $2 AND token = $3"
)

// A checkpoint is the row that holds a read model's token. It finds its table once, and then names the table's schema
// in each statement, so that no search path can hide the table. Its methods mark the errors that are transient.
type checkpoint struct {
	pool   *sqlPool
	name   string
	schema string // as the application has passed it

	foundIn       string // the schema of the table, once it is found
	currentSchema string

	settings     postgresSettings // of the last transaction
	hasLostARace bool             // whether the last attempt to lock the row has met a serialization failure
}

// A storedToken is the result of reading a checkpoint.
type storedToken struct {
	token      string
	exists     bool
	isReadOnly bool // whether the token is from a server that may lag
}

func checkSchema(schema string) error {
	if strings.Contains(schema, "\x00") || !utf8.ValidString(schema) {
		return invalidArgument("Schema must be empty or the name of a schema, got %q", schema)
	}
	return nil
}

func (c *checkpoint) isFound() bool { return c.foundIn != "" }

func (c *checkpoint) table() string {
	switch {
	case c.isFound():
		return quoteIdentifier(c.foundIn) + "." + checkpointTable
	case c.schema != "":
		return quoteIdentifier(c.schema) + "." + checkpointTable
	default:
		return checkpointTable
	}
}

// find looks for the table, and thereby learns whether the database is SQLite.
func (c *checkpoint) find(ctx context.Context, l *lease) (isReadOnly bool, err error) {
	if !l.isSQLite() {
		// A stop must not interrupt this query: that would close the connection, which may hold a database in memory.
		err = l.queryRow(l.ctx, "SELECT coalesce(current_schema(), ''), "+selectReadOnly, nil, &c.currentSchema, &isReadOnly)
		if err == nil {
			return isReadOnly, l.queryRow(ctx, findPostgresTable, []any{c.table()}, &c.foundIn)
		}
		if !mentions(err, "no such function") {
			return false, err
		}
		l.pool.isSQLite.Store(true)
	}
	c.currentSchema = "main"
	c.foundIn, err = findSQLiteTable(l, c.schema)
	return false, markTransient(err)
}

// read returns the committed token. A table that was never found counts as a missing row.
func (c *checkpoint) read(ctx context.Context, l *lease) (stored storedToken, err error) {
	if !c.isFound() {
		if stored.isReadOnly, err = c.find(ctx, l); err != nil || !c.isFound() {
			return stored, err
		}
	}
	var token sql.NullString
	err = l.queryRow(ctx, c.selectStatement(l), []any{c.name}, &token, &stored.isReadOnly)
	stored.token, stored.exists = token.String, token.Valid
	return stored, c.explainMissingTable(l, err)
}

func (c *checkpoint) selectStatement(l *lease) string {
	if l.isSQLite() {
		return fmt.Sprintf(selectCheckpoint, c.table(), "0")
	}
	return fmt.Sprintf(selectCheckpoint, c.table(), selectReadOnly)
}

// readPrimary is like read, but takes a read-only server for a lost connection.
func (c *checkpoint) readPrimary(ctx context.Context, l *lease) (storedToken, error) {
	wasFound := c.isFound()
	stored, err := c.read(ctx, l)
	if !wasFound && c.isFound() && c.schema == "" && c.foundIn != c.currentSchema {
		slog.WarnContext(ctx, "sierradb: the checkpoint table is not in the current schema, so read models of this "+
			"name in other schemas share the checkpoint; set Schema to choose the table",
			"read_model", c.name, "table_schema", c.foundIn, "current_schema", c.currentSchema)
	}
	if err == nil && stored.isReadOnly {
		return stored, l.classify(errReadOnly)
	}
	return stored, err
}

// load returns the committed token, and inserts a missing row. It never creates a table that has vanished, because all
// events would then be applied again.
func (c *checkpoint) load(ctx context.Context, mayCreateTable bool) (token string, err error) {
	err = c.pool.use(ctx, func(l *lease) error {
		stored, err := c.readPrimary(ctx, l)
		if err == nil && !c.isFound() {
			if err := c.createTable(l, mayCreateTable); err != nil {
				return err
			}
			stored, err = c.readPrimary(ctx, l)
		}
		if err != nil || stored.exists {
			token = stored.token
			return err
		}
		if !c.isFound() {
			return c.vanished()
		}
		return c.transact(l, func(t *checkpointTx) error {
			inserted, err := t.exec(insertCheckpoint, c.name)
			if err == nil && inserted == 0 {
				return errCheckpointMoved
			}
			return err
		})
	})
	return token, err
}

func (c *checkpoint) createTable(l *lease, isAllowed bool) error {
	if !isAllowed {
		return fmt.Errorf("the table %s does not exist, and RequireTable is set: create the table in a migration; "+
			"if a migration tool has dropped the table, %s", c.table(), lostTableAdvice)
	}
	err := c.transact(l, func(t *checkpointTx) error {
		_, err := t.exec(createCheckpoints)
		return err
	})
	switch {
	case err == nil || slices.Contains(duplicateStates, sqlState(err)):
		return nil
	case isTransient(err):
		return err
	default:
		return fmt.Errorf("creating the table %s: %w", c.table(), err)
	}
}

const lostTableAdvice = "restore the checkpoint, or else empty or rebuild the read model's tables, " +
	"because all events would be applied again"

var errTableVanished = errors.New("has vanished, probably because a migration tool has dropped it")

// explainMissingTable suits only the client's own statements, because a handler may miss any other table.
func (c *checkpoint) explainMissingTable(l *lease, err error) error {
	if !c.isFound() || !isMissingTable(err) {
		return err
	}
	if l.isSQLite() { // a connection also misses a new table while a lock keeps it from reloading the schema
		schema, findErr := findSQLiteTable(l, c.foundIn)
		if findErr != nil {
			return markTransient(findErr)
		}
		if schema != "" {
			return transientError{err}
		}
	}
	return c.vanished()
}

func (c *checkpoint) vanished() error {
	return fmt.Errorf("the table %s %w: declare the table in that tool, and before a restart %s",
		c.table(), errTableVanished, lostTableAdvice)
}
