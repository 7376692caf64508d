package sierradb

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"strings"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// All settings are local to a transaction, as PgBouncer requires.
const (
	idleMillis       = "30000"
	maxKnownBackends = 16

	selectReadOnly = "current_setting('transaction_read_only') = 'on'"

	selectTables = `
		SELECT json_agg(
			json_build_object('schema', nspname, 'name', relname, 'has_row_security', row_security_active(pg_class.oid))
			ORDER BY place)::text
		FROM json_array_elements_text($1::text::json) WITH ORDINALITY AS given (name, place)
			LEFT JOIN pg_class ON pg_class.oid = to_regclass(given.name)
			LEFT JOIN pg_namespace ON pg_namespace.oid = relnamespace`

	selectCheckpointSchemas = `
		SELECT coalesce(json_agg(nspname ORDER BY array_position(current_schemas(true), nspname), nspname)::text, '[]')
		FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
		WHERE relname = '` + checkpointTable + `' AND ($1 OR nspname = ANY (current_schemas(true)))
			AND has_table_privilege(pg_class.oid, 'SELECT')`

	selectCheckpointRows = "SELECT json_object_agg(name, token)::text FROM %s"

	selectOccupiesStorage = `
		SELECT pg_relation_size(root) > 0 OR EXISTS (SELECT FROM pg_partition_tree(root) WHERE pg_relation_size(relid) > 0)
		FROM to_regclass($1::text) AS root`

	// The idle timeout unlocks the checkpoint of an instance that has frozen or vanished. It replaces only a longer
	// default of the server. Reading pg_settings takes a millisecond, so $2 passes the earlier results by backend and
	// timeout. OFFSET makes the subquery read the settings before the outer query changes them.
	applySettings = `
		SELECT backend, current_setting('role'), search_path, lock_timeout, idle_timeout, limits_idle_time,
			set_config('lock_timeout', $1, true),
			CASE WHEN limits_idle_time THEN set_config('idle_in_transaction_session_timeout', '` + idleMillis + `', true) END
		FROM (
			SELECT backend, search_path, lock_timeout, idle_timeout,
				coalesce(($2::text::jsonb ->> (backend || ' ' || idle_timeout))::boolean, EXISTS (
					SELECT FROM pg_settings
					WHERE name = 'idle_in_transaction_session_timeout'
						AND source NOT IN ('global', 'database', 'user', 'database user', 'client', 'session')
						AND CASE WHEN vartype = 'integer' THEN setting::bigint NOT BETWEEN 1 AND ` + idleMillis + ` END
				)) AS limits_idle_time
			FROM pg_backend_pid() AS backend, current_setting('search_path') AS search_path,
				current_setting('lock_timeout') AS lock_timeout,
				current_setting('idle_in_transaction_session_timeout') AS idle_timeout
			OFFSET 0
		) AS settings`

	// PostgreSQL evaluates an open cursor WITH HOLD at the commit, which this cursor's unknown setting then fails.
	forbidCommit = "DECLARE sierradb_page CURSOR WITH HOLD FOR " +
		"SELECT current_setting('a handler must not commit the transaction')"
	allowCommit = "CLOSE sierradb_page"

	restoreRole = "SELECT pg_catalog.set_config('role', %[1]s, true) WHERE pg_catalog.current_setting('role') <> %[1]s"

	// Deferred triggers keep the handler's search path until the commit.
	restoreSearchPath = `
		SELECT pg_catalog.set_config('search_path', %[1]s, false), pg_catalog.set_config('search_path', path, true)
		FROM (SELECT pg_catalog.current_setting('search_path') AS path OFFSET 0) AS handler WHERE path <> %[1]s`
)

func lookUpPostgresTables(ctx context.Context, l *lease, names []string) (tables []table, err error) {
	list, _ := json.Marshal(names) // strings always have a JSON form
	err = queryJSON(ctx, l, selectTables, string(list), &tables)
	return tables, err
}

func postgresCheckpointSchemas(ctx context.Context, l *lease, scope schemaScope) (schemas []string, err error) {
	err = queryJSON(ctx, l, selectCheckpointSchemas, scope == inAnySchema, &schemas)
	return schemas, err
}

// queryJSON exchanges lists as JSON, because the drivers have no common type for arrays.
func queryJSON(ctx context.Context, l *lease, query string, argument, result any) error {
	var text string
	if err := l.queryRow(ctx, query, []any{argument}, &text); err != nil {
		return err
	}
	return json.Unmarshal([]byte(text), result)
}

// postgresSettings holds what a transaction has found on its backend.
type postgresSettings struct {
	backend        int64
	role           string
	searchPath     string
	lockTimeout    string
	idleTimeout    string
	limitsIdleTime bool

	known map[string]bool // limitsIdleTime of the recent backends
}

// apply sets the timeouts of a new transaction, and replaces the values of the previous transaction.
func (s *postgresSettings) apply(l *lease, tx *sql.Tx) error {
	if s.known == nil || len(s.known) > maxKnownBackends {
		s.known = map[string]bool{}
	}
	known, _ := json.Marshal(s.known) // the map always has a JSON form
	found := postgresSettings{known: s.known}
	var ignored any
	err := tx.QueryRowContext(l.ctx, applySettings, lockTimeout(), string(known)).Scan(
		&found.backend, &found.role, &found.searchPath, &found.lockTimeout, &found.idleTimeout, &found.limitsIdleTime,
		&ignored, &ignored)
	if err == nil {
		found.known[fmt.Sprint(found.backend, " ", found.idleTimeout)] = found.limitsIdleTime
	}
	*s = found
	return err
}

func (s *postgresSettings) beforeHandlers() string {
	return setLockTimeout(s.lockTimeout) + "; " + forbidCommit
}

func (s *postgresSettings) afterHandlers() string {
	return allowCommit + "; " + fmt.Sprintf(restoreRole, quoteLiteral(s.role)) + "; " +
		fmt.Sprintf(restoreSearchPath, quoteLiteral(s.searchPath))
}

// lockBeforeSnapshot locks a table at the start of a transaction. A query would take the snapshot, but SHOW, SET and
// LOCK do not. The idle timeout of the previous transaction covers an instance that freezes before apply.
func (s *postgresSettings) lockBeforeSnapshot(l *lease, tx *sql.Tx, table string) error {
	var original string
	if err := tx.QueryRowContext(l.ctx, "SHOW lock_timeout").Scan(&original); err != nil {
		return err
	}
	statements := []string{setLockTimeout(lockTimeout()), "LOCK TABLE " + table + " IN EXCLUSIVE MODE", setLockTimeout(original)}
	if s.limitsIdleTime {
		statements = append(statements, "SET LOCAL idle_in_transaction_session_timeout = "+idleMillis)
	}
	_, err := tx.ExecContext(l.ctx, strings.Join(statements, "; "))
	return err
}

func lockTimeout() string { return fmt.Sprint(limits.Lock.Milliseconds()) }

func setLockTimeout(value string) string { return "SET LOCAL lock_timeout = " + quoteLiteral(value) }

// quoteLiteral lets statements share a round trip, which statements with parameters cannot.
func quoteLiteral(text string) string {
	return "E'" + strings.ReplaceAll(strings.ReplaceAll(text, `\`, `\\`), "'", "''") + "'"
}

func quoteIdentifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
