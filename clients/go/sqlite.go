package sierradb

import (
	"database/sql"
	"errors"
	"regexp"
	"strings"
)

const (
	// listSQLiteSchemas has the order in which SQLite resolves a name.
	listSQLiteSchemas = "SELECT name, file FROM pragma_database_list ORDER BY name <> 'temp', seq"

	sqliteIdentifier = `"(?:[^"]|"")+"|` + "`(?:[^`]|``)+`" + `|\[[^]]+]|[^."]+`
)

var sqliteTableName = regexp.MustCompile(`^(?:(` + sqliteIdentifier + `)\.)??(` + sqliteIdentifier + `)$`)

func lookUpSQLiteTables(l *lease, names []string) ([]table, error) {
	tables := make([]table, len(names))
	for i, name := range names {
		parts := sqliteTableName.FindStringSubmatch(name)
		if parts == nil {
			continue
		}
		found, err := findSQLiteTables(l, unquoteSQLite(parts[1]), unquoteSQLite(parts[2]))
		if err != nil {
			return nil, err
		}
		if len(found) > 0 {
			tables[i] = found[0]
		}
	}
	return tables, nil
}

func unquoteSQLite(identifier string) string {
	for _, quotes := range [][2]string{{`"`, `"`}, {"`", "`"}, {"[", "]"}} {
		rest, isOpened := strings.CutPrefix(identifier, quotes[0])
		if inner, isClosed := strings.CutSuffix(rest, quotes[1]); isOpened && isClosed {
			return strings.ReplaceAll(inner, quotes[1]+quotes[1], quotes[1])
		}
	}
	return identifier
}

// findSQLiteTables returns the tables with a name. An empty schema allows any attached database.
func findSQLiteTables(l *lease, schema, name string) ([]table, error) {
	schemas, err := sqliteSchemas(l)
	if err != nil {
		return nil, err
	}
	var tables []table
	for _, candidate := range schemas {
		if schema != "" && !strings.EqualFold(candidate, schema) {
			continue
		}
		found := table{Schema: candidate}
		query := "SELECT name FROM " + quoteIdentifier(candidate) +
			".sqlite_master WHERE type IN ('table', 'view') AND name = $1 COLLATE NOCASE"
		if err := l.conn.QueryRowContext(l.ctx, query, name).Scan(&found.Name); err == nil {
			tables = append(tables, found)
		} else if !errors.Is(err, sql.ErrNoRows) {
			return nil, err
		}
	}
	return tables, nil
}

// sqliteSchemas also notes whether the connection has a database without a file.
func sqliteSchemas(l *lease) ([]string, error) {
	rows, err := l.conn.QueryContext(l.ctx, listSQLiteSchemas)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var names []string
	for rows.Next() {
		var name string
		var file sql.NullString
		if err := rows.Scan(&name, &file); err != nil {
			return nil, err
		}
		if name != "temp" && file.String == "" {
			l.pool.isInMemory.Store(true)
		}
		names = append(names, name)
	}
	return names, rows.Err()
}
