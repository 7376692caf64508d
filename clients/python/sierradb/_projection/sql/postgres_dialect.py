"""The SQL and the error codes of PostgreSQL. All settings are local to a transaction, as PgBouncer requires."""

import math
from collections.abc import AsyncIterator, Awaitable, Callable, Sequence
from contextlib import asynccontextmanager
from typing import NamedTuple
from weakref import WeakKeyDictionary

from ..._concurrency.deadline import Deadline
from .dialect import TABLE, CheckpointSchema, Dialect, Table, TableName
from .session import IN_TRANSACTION, TRANSACTION_RULE, Db, Session, as_text

_IDLE_MILLIS = 30_000  # after which the server frees the checkpoint of an instance that is frozen or unreachable
_MIN_LOCK_MILLIS = 50

_SERIALIZATION_FAILURE = "40001"
_TEMPORARY = (_SERIALIZATION_FAILURE, "40P01", "55P03")  # also a deadlock and a lock timeout
_CANCELED = "57014"  # by a statement timeout that is shorter than the wait for a lock
_CREATED_CONCURRENTLY = ("23505", "42P07", "42710")
_MISSING = ("42P01", "3F000")  # the table or its schema
# Read-only, idle for too long, shut down, disconnected. 08P01 can also be a statement with too few parameters.
_UNUSABLE = ("25006", "25P03", "57P0", "080")
_NO_SUCH_CURSOR = "34000"
_FORBIDDEN = "42501"
_POLICY_FAILURES = ("42704", "22", "P0")  # an unknown setting, an invalid value, or an exception of a function

# OFFSET makes the subquery read the settings before the outer query changes them.
_BEGIN = """
    SELECT pg_backend_pid(), isolation, search_path, role, lock_timeout, idle_timeout,
        set_config('lock_timeout', $1, true),
        CASE WHEN idle_timeout = $2 THEN set_config('idle_in_transaction_session_timeout', $3, true) END
    FROM (
        SELECT current_setting('transaction_isolation') AS isolation, current_setting('search_path') AS search_path,
            current_setting('role') AS role, current_setting('lock_timeout') AS lock_timeout,
            current_setting('idle_in_transaction_session_timeout') AS idle_timeout
        OFFSET 0
    ) AS settings"""

_LIMIT_DEFAULT_IDLE_TIME = f"""
    SELECT set_config(name, '{_IDLE_MILLIS}', true) FROM pg_settings
    WHERE name = 'idle_in_transaction_session_timeout'
        AND source NOT IN ('global', 'database', 'user', 'database user', 'client', 'session')
        AND CASE WHEN vartype = 'integer' THEN setting::bigint NOT BETWEEN 1 AND {_IDLE_MILLIS} END"""

# An early COMMIT would store the token with only a part of its page. COMMIT evaluates this cursor, and therefore fails.
_PREVENT_COMMIT = "DECLARE sierradb_page CURSOR WITH HOLD FOR SELECT current_setting('a handler must not commit')"
_ALLOW_COMMIT = "CLOSE sierradb_page"

# Deferred triggers keep the handler's search path until the commit.
_RESTORE_SEARCH_PATH = """
    SELECT pg_catalog.set_config('search_path', {original}, false), pg_catalog.set_config('search_path', path, true)
    FROM (SELECT pg_catalog.current_setting('search_path') AS path OFFSET 0) AS handler WHERE path <> {original}"""

# Returns a row if a handler has changed the role, which may lack the permissions for the client's statements.
_RESTORE_ROLE = """
    SELECT pg_catalog.set_config('sierradb.role', role, true), pg_catalog.set_config('role', {original}, true)
    FROM (SELECT pg_catalog.current_setting('role') AS role OFFSET 0) AS handler WHERE role <> {original}"""
_RESUME_HANDLER_ROLE = "SELECT pg_catalog.set_config('role', pg_catalog.current_setting('sierradb.role'), true)"

_FIND_TABLES = """
    SELECT nspname::text, relname::text, row_security_active(pg_class.oid)
    FROM unnest(ARRAY[{names}]::text[]) WITH ORDINALITY AS wanted (name, number)
        LEFT JOIN pg_class ON pg_class.oid = to_regclass(name)
        LEFT JOIN pg_namespace ON pg_namespace.oid = relnamespace
    ORDER BY number"""

_CHECKPOINT_SCHEMAS = f"""
    SELECT name::text, name = current_schema()
    FROM unnest(current_schemas(true)) WITH ORDINALITY AS path (name, number)
    WHERE to_regclass(quote_ident(name) || '.{TABLE}') IS NOT NULL ORDER BY number"""

_ALL_CHECKPOINT_SCHEMAS = f"""
    SELECT nspname::text FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
    WHERE relname = '{TABLE}' AND relpersistence <> 't'
        AND has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(pg_class.oid, 'SELECT')
    ORDER BY array_position(current_schemas(false), nspname), nspname"""

_OCCUPIES_STORAGE = """
    SELECT pg_relation_size(root) > 0 OR EXISTS (SELECT FROM pg_partition_tree(root) WHERE pg_relation_size(relid) > 0)
    FROM to_regclass($1::text) AS root"""

_IDLE_SECONDS = """
    SELECT CASE WHEN state LIKE 'idle%' THEN extract(epoch FROM clock_timestamp() - state_change) ELSE 0 END::float8
    FROM pg_stat_activity WHERE pid = $1::text::integer AND pid <> pg_backend_pid()"""


class _IdleTimeout(NamedTuple):
    """The value that a connection has, and whether that value is a default of the server that must be lowered."""

    value: str = ""
    needs_limit: bool = False


_idle_timeouts: WeakKeyDictionary[Db, _IdleTimeout] = WeakKeyDictionary()  # pg_settings takes a millisecond


class PostgresDialect(Dialect):
    row_lock = "FOR UPDATE"

    def __init__(self, session: Session) -> None:
        super().__init__(session)
        self._isolation = self._search_path = self._role = self._lock_timeout = ""  # as the transaction has found them

    def parameter(self, number: int) -> str:
        return f"${number}"

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[None]:
        async with self.session.reading(deadline) as is_nested:
            await self._begin(deadline, limits_idle_time=not is_nested)
            if is_nested and self._isolation != "read committed":
                raise ValueError(IN_TRANSACTION)
            yield
            if is_nested:
                await self.session.execute(self._restore_lock_timeout())

    @asynccontextmanager
    async def transaction(self, deadline: Deadline, locked_table: str | None = None) -> AsyncIterator[None]:
        async with self.session.transaction(deadline):
            if locked_table:
                await self._lock_before_snapshot(locked_table, deadline)
            await self._begin(deadline, limits_idle_time=True)
            yield

    @asynccontextmanager
    async def running_handlers(self, then: Callable[[], Awaitable[None]]) -> AsyncIterator[None]:
        await self.session.execute(f"{self._restore_lock_timeout()}; {_PREVENT_COMMIT}")
        async with self.session.supervising_handlers():
            yield
        restore_search_path = _RESTORE_SEARCH_PATH.format(original=_literal(self._search_path))
        restore_role = _RESTORE_ROLE.format(original=_literal(self._role))
        try:
            has_other_role = await self.session.execute(f"{_ALLOW_COMMIT}; {restore_search_path}; {restore_role}")
        except Exception as error:
            if self.session.sql_state(error) == _NO_SUCH_CURSOR:  # another transaction has begun after a rollback
                raise RuntimeError(TRANSACTION_RULE) from error
            raise
        await then()
        if has_other_role:
            await self.session.execute(_RESUME_HANDLER_ROLE)  # for deferred triggers

    async def find_tables(self, names: Sequence[TableName]) -> list[Table | None]:
        parameters = ", ".join(self.parameter(number + 1) for number in range(len(names)))
        rows = await self.session.query(_FIND_TABLES.format(names=parameters), *(name.sql for name in names))
        return [Table(as_text(schema), as_text(name), is_active) if name else None for schema, name, is_active in rows]

    async def checkpoint_schemas(self) -> list[CheckpointSchema]:
        rows = await self.session.query(_CHECKPOINT_SCHEMAS)
        return [CheckpointSchema(as_text(name), bool(is_current)) for name, is_current in rows]

    async def all_checkpoint_schemas(self) -> list[str]:
        return [as_text(name) for (name,) in await self.session.query(_ALL_CHECKPOINT_SCHEMAS)]

    async def occupies_storage(self, table: TableName) -> bool:
        ((is_occupied,),) = await self.session.query(_OCCUPIES_STORAGE, table.sql)
        return bool(is_occupied)

    @asynccontextmanager
    async def ignoring(self, is_expected: Callable[[BaseException], bool]) -> AsyncIterator[None]:
        await self.session.execute("SAVEPOINT sierradb_probe")
        async with super().ignoring(is_expected):
            yield
        await self.session.execute("ROLLBACK TO sierradb_probe; RELEASE sierradb_probe")

    def is_table_missing(self, error: BaseException) -> bool:
        return self.session.sql_state(error) in _MISSING

    def is_temporary(self, error: BaseException) -> bool:
        return self.session.sql_state(error) in _TEMPORARY

    def is_contention(self, error: BaseException) -> bool:
        return self.session.sql_state(error) in (*_TEMPORARY, _CANCELED, *_CREATED_CONCURRENTLY)

    def is_forbidden(self, error: BaseException) -> bool:
        return self.session.sql_state(error) == _FORBIDDEN

    def is_policy_failure(self, error: BaseException) -> bool:
        return self.session.sql_state(error).startswith(_POLICY_FAILURES)

    def is_snapshot_stale(self, error: BaseException) -> bool:
        return self.session.sql_state(error) == _SERIALIZATION_FAILURE

    def is_connection_unusable(self, error: BaseException) -> bool:
        return self.session.sql_state(error).startswith(_UNUSABLE)

    async def idle_seconds(self, backend: int) -> float | None:
        rows = await self.session.query(_IDLE_SECONDS, str(backend))
        return float(rows[0][0]) if rows else None

    async def _begin(self, deadline: Deadline, *, limits_idle_time: bool) -> None:
        known = _idle_timeouts.get(self.session.connection, _IdleTimeout())
        replaced = known.value if limits_idle_time and known.needs_limit else ""
        (row,) = await self.session.query(_BEGIN, _lock_millis(deadline), replaced, str(_IDLE_MILLIS))
        self.backend = int(row[0])
        self._isolation, self._search_path, self._role, self._lock_timeout, idle_timeout = map(as_text, row[1:6])
        if limits_idle_time and idle_timeout != known.value:
            is_limited = bool(await self.session.query(_LIMIT_DEFAULT_IDLE_TIME))
            _idle_timeouts[self.session.connection] = _IdleTimeout(idle_timeout, is_limited)

    async def _lock_before_snapshot(self, table: str, deadline: Deadline) -> None:
        """Any query would take the snapshot, but SHOW, SET and LOCK do not."""
        ((original,),) = await self.session.query("SHOW lock_timeout")
        if _idle_timeouts.get(self.session.connection, _IdleTimeout()).needs_limit:
            await self.session.execute(f"SET LOCAL idle_in_transaction_session_timeout = {_IDLE_MILLIS}")
        await self.session.execute(
            f"SET LOCAL lock_timeout = {_lock_millis(deadline)}; LOCK TABLE {table} IN EXCLUSIVE MODE; "
            f"SET LOCAL lock_timeout = {_literal(as_text(original))}"
        )

    def _restore_lock_timeout(self) -> str:
        return f"SET LOCAL lock_timeout = {_literal(self._lock_timeout)}"


def _lock_millis(deadline: Deadline) -> str:
    return str(max(math.ceil(1000 * deadline.remaining()), _MIN_LOCK_MILLIS))


def _literal(text: str) -> str:
    """Several statements can share a round trip only without parameters."""
    return "E'" + text.replace("\\", "\\\\").replace("'", "''") + "'"
