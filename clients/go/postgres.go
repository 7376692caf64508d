package sierradb

import (
	"database/sql"
	"fmt"
	"strings"

	"example.invalid/owner/sierradb.git/clients/go/internal/limits"
)

// All settings are local to a transaction, as PgBouncer requires.
const (
	idleMillis = "30000"

	selectReadOnly = "current_setting('transaction_read_only') = 'on'"

	findPostgresTable = `
		SELECT coalesce((
			SELECT nspname::text FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
			WHERE pg_class.oid = to_regclass($1)), '')`

	// The idle timeout unlocks the checkpoint of an instance that has frozen or vanished. It replaces only a longer
	// default of the server. Reading pg_settings takes a millisecond, so $4 passes the earlier result for the backend
	// $2 and its timeout $3. OFFSET makes the subquery read the settings before the outer query changes them.
	applySettings = `
		SELECT backend, search_path, lock_timeout, idle_timeout, limits_idle_time, set_config('lock_timeout', $1, true),
			CASE WHEN limits_idle_time THEN set_config('idle_in_transaction_session_timeout', '` + idleMillis + `', true) END
		FROM (
			SELECT backend, search_path, lock_timeout, idle_timeout,
				CASE WHEN backend = $2 AND idle_timeout = $3 THEN $4::boolean ELSE EXISTS (
					SELECT FROM pg_settings
					WHERE name = 'idle_in_transaction_session_timeout'
						AND source NOT IN ('global', 'database', 'user', 'database user', 'client', 'session')
						AND CASE WHEN vartype = 'integer' THEN setting::bigint NOT BETWEEN 1 AND ` + idleMillis + ` END
				) END AS limits_idle_time
			FROM pg_backend_pid() AS backend, current_setting('search_path') AS search_path,
				current_setting('lock_timeout') AS lock_timeout,
				current_setting('idle_in_transaction_session_timeout') AS idle_timeout
			OFFSET 0
		) AS settings`

	// PostgreSQL evaluates an open cursor WITH HOLD at the commit, which this cursor's unknown setting then fails.
	forbidCommit = "DECLARE sierradb_page CURSOR WITH HOLD FOR " +
		"SELECT current_setting('a handler must not commit the transaction')"
	allowCommit = "CLOSE sierradb_page"

	// Deferred triggers keep the handler's search path until the commit.
	restoreSearchPath = `
		SELECT pg_catalog.set_config('search_path', %[1]s, false), pg_catalog.set_config('search_path', path, true)
		FROM (SELECT pg_catalog.current_setting('search_path') AS path OFFSET 0) AS handler WHERE path <> %[1]s`
)

// postgresSettings holds what a transaction has found on its backend.
type postgresSettings struct {
	backend        int64
	searchPath     string
	lockTimeout    string
	idleTimeout    string
	limitsIdleTime bool
}

// apply sets the timeouts of a new transaction, and replaces the values of the previous transaction.
func (s *postgresSettings) apply(l *lease, tx *sql.Tx) error {
	var found postgresSettings
	var ignored any
	err := tx.QueryRowContext(l.ctx, applySettings, lockTimeout(), s.backend, s.idleTimeout, s.limitsIdleTime).Scan(
		&found.backend, &found.searchPath, &found.lockTimeout, &found.idleTimeout, &found.limitsIdleTime, &ignored, &ignored)
	*s = found
	return err
}

func (s *postgresSettings) beforeHandlers() string {
	return setLockTimeout(s.lockTimeout) + "; " + forbidCommit
}

func (s *postgresSettings) afterHandlers() string {
	return allowCommit + "; " + fmt.Sprintf(restoreSearchPath, quoteLiteral(s.searchPath))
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
