package sierradb

import "strings"

// listSQLiteSchemas has the order in which SQLite resolves a name.
const listSQLiteSchemas = "SELECT name FROM pragma_database_list ORDER BY name <> 'temp', seq"

// findSQLiteTable returns the attached database that has the checkpoint table, or "". An empty schema allows any.
func findSQLiteTable(l *lease, schema string) (string, error) {
	names, err := sqliteSchemas(l)
	if err != nil {
		return "", err
	}
	for _, name := range names {
		if schema != "" && !strings.EqualFold(name, schema) {
			continue
		}
		var count int
		query := "SELECT count(*) FROM " + quoteIdentifier(name) + ".sqlite_master WHERE name = $1 COLLATE NOCASE"
		if err := l.conn.QueryRowContext(l.ctx, query, checkpointTable).Scan(&count); err != nil {
			return "", err
		}
		if count > 0 {
			return name, nil
		}
	}
	return "", nil
}

func sqliteSchemas(l *lease) ([]string, error) {
	rows, err := l.conn.QueryContext(l.ctx, listSQLiteSchemas)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var names []string
	for rows.Next() {
		var name string
		if err := rows.Scan(&name); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, rows.Err()
}
