"""Runs each transaction in a new session of the application's sessionmaker."""

import importlib
import inspect
from abc import abstractmethod
from collections.abc import AsyncIterator, Callable, Iterator, Mapping
from contextlib import AbstractContextManager, asynccontextmanager, contextmanager, suppress
from functools import cache
from typing import Any

from ..._concurrency.deadline import Deadline
from ..._routing.pool import Pool
from .await_check import AwaitCheck
from .session import TRANSACTION_RULE, Db, Session, TemporaryFailure
from .sqlalchemy_maker import Maker, blocking_session
from .sqlalchemy_pool import Checkout, call
from .time_limits import TimeLimits

sqlalchemy = importlib.import_module("sqlalchemy")

_MAX_FLUSHES = 100  # as in a commit of SQLAlchemy: a listener can change objects after each flush
_SESSION_RULE = f"{TRANSACTION_RULE}, and must not close its session. To recover from an error, use begin_nested"
_AUTOCOMMIT = (
    "the engine of db is in AUTOCOMMIT mode, but a read model and its checkpoint need one transaction: "
    "pass a sessionmaker whose engine has another isolation level"
)


class SqlAlchemySession(Session):
    """SQLAlchemy begins and ends each transaction, so that the application's options and listeners apply.

    The client's own statements go directly to the driver, through a subclass.
    """

    def __init__(self, maker: Maker, checkout: Checkout, pool: Pool, is_stopped: Callable[[], bool]) -> None:
        super().__init__(checkout.driver_connection)
        self.checkout = checkout
        self._maker = maker
        self._pool = pool
        self._limits = TimeLimits(self._descriptor, pool.watchdog, is_stopped)
        self._awaits = AwaitCheck("session.execute(...), session.delete(...) and so on")
        self._is_statement_unfinished = False  # a statement of the handler is running, or has failed
        # The objects of SQLAlchemy for the current transaction:
        self._bind: Any = None
        self._argument: Any = None  # a Session or an AsyncSession
        self._orm: Any = None  # the blocking Session
        self._transactions: tuple[Any, ...] = ()  # of the Session and of the Connection

    @asynccontextmanager
    async def reading(self, deadline: Deadline) -> AsyncIterator[bool]:
        async with self._orm_transaction():
            yield False

    @asynccontextmanager
    async def transaction(self, deadline: Deadline) -> AsyncIterator[None]:
        async with self._orm_transaction():
            yield
            with self._limits.for_commit():
                await self._call(self._orm.commit)

    @asynccontextmanager
    async def supervising_handlers(self) -> AsyncIterator[None]:
        for name in _coroutine_methods(self._argument.__class__):
            setattr(self._argument, name, self._awaits.tracked(getattr(self._argument, name)))
        with (
            self._maker.in_scope(self._argument),
            _listening(self._orm, "before_commit", self._before_commit),
            _listening(self._bind, "before_cursor_execute", self._before_statement),
            _listening(self._bind, "after_cursor_execute", self._after_statement),
        ):
            yield

    def handler_argument(self) -> Db:
        return self._argument

    async def finish_call(self) -> None:
        """Leaves the session empty, so that a handler behaves alike at any position in a page."""
        self._awaits.require_awaited()
        self.check_transaction()
        if self._orm.in_nested_transaction():
            raise RuntimeError("the handler has left a savepoint open: use begin_nested in a with statement")
        if self._is_statement_unfinished:
            await self._require_not_aborted()
        if self._has_changes():
            await self._call(self._flush)
        self._orm.expunge_all()

    def check_transaction(self) -> None:
        if not all(transaction.is_active for transaction in self._transactions) or not self._is_in_transaction():
            raise RuntimeError(_SESSION_RULE)

    def schema_translations(self) -> Mapping[str | None, str | None]:
        return self._bind.get_execution_options().get("schema_translate_map") or {}

    def is_awaiting_reply(self) -> bool:
        return self._is_statement_unfinished

    def discard(self) -> None:
        self.checkout.is_broken = True

    def cut_when(self, is_overdue: Callable[[], bool]) -> AbstractContextManager[None]:
        return self._limits.cut_when(is_overdue)

    @abstractmethod
    def _is_in_transaction(self) -> bool:
        """Returns the driver's view, which includes an aborted transaction."""

    def _descriptor(self) -> int | None:
        """Returns the connection's open socket, if any."""
        return None

    def _is_autocommit(self) -> bool:
        return bool(self.checkout.dbapi_connection.autocommit)

    async def _call(self, function: Callable[[], object]) -> Any:
        return await call(self._maker.engine, function)

    @asynccontextmanager
    async def _orm_transaction(self) -> AsyncIterator[None]:
        """Rolls back unless the code inside has committed."""
        try:
            with self._limits.for_reply():
                await self._call(self._begin)
            yield
        except BaseException as error:
            if not isinstance(error, Exception):  # a cancellation can leave a statement running
                self.discard()
            raise
        finally:
            with self._limits.for_reply():
                await self._call(self._end)

    def _begin(self) -> None:
        if self.checkout.is_broken:
            raise TemporaryFailure("the connection is lost")
        try:
            self._bind = self.checkout.connect(self._maker.engine)
        except sqlalchemy.exc.DisconnectionError as error:  # a listener has rejected the connection
            self.discard()
            raise TemporaryFailure(error) from error
        self._argument = self._maker.open_session(self._bind)
        self._orm = blocking_session(self._argument)
        self._transactions = (self._orm.begin(), self._orm.connection().get_transaction())
        if self._is_autocommit():
            raise ValueError(_AUTOCOMMIT)

    def _end(self) -> None:
        """Raises no error, which would hide the transaction's outcome."""
        bind, orm = self._bind, self._orm
        self._bind = self._argument = self._orm = None
        self._transactions = ()
        self._is_statement_unfinished = False
        self._awaits.forget()
        is_clean = False
        try:
            with suppress(Exception):
                if bind is not None and self.checkout.is_broken:
                    bind.invalidate()
                if orm is not None:
                    orm.bind = None  # a session that the application has kept must not join a later transaction
                    orm.close()
                if self.checkout.is_valid:
                    self.checkout.reset()
                    is_clean = True
                elif bind is not None:
                    bind.close()  # returns any connection that SQLAlchemy has opened as a replacement
        finally:
            if not is_clean:
                self.discard()

    def _has_changes(self) -> bool:
        return bool(self._orm.new or self._orm.dirty or self._orm.deleted)

    def _flush(self) -> None:
        for _ in range(_MAX_FLUSHES):
            self._orm.flush()
            if not self._has_changes():
                return
        raise RuntimeError(f"the session still has changes after {_MAX_FLUSHES} flushes: check its flush listeners")

    async def _require_not_aborted(self) -> None:
        try:
            await self.query("SELECT 1")
        except Exception as error:
            raise RuntimeError(_SESSION_RULE) from error
        self._is_statement_unfinished = False

    def _before_commit(self, session: Any) -> None:
        if not session.in_nested_transaction():
            raise RuntimeError(_SESSION_RULE)

    def _before_statement(self, *details: object) -> None:
        """After a rollback, some drivers would commit each further statement immediately."""
        if not self._is_in_transaction():
            raise RuntimeError(_SESSION_RULE)
        self._is_statement_unfinished = True

    def _after_statement(self, *details: object) -> None:
        self._is_statement_unfinished = False


@contextmanager
def _listening(target: object, event: str, listener: Callable[..., None]) -> Iterator[None]:
    sqlalchemy.event.listen(target, event, listener)
    try:
        yield
    finally:
        sqlalchemy.event.remove(target, event, listener)


@cache
def _coroutine_methods(kind: type) -> list[str]:
    names = (name for name in dir(kind) if not name.startswith("_"))
    return [name for name in names if inspect.iscoroutinefunction(inspect.getattr_static(kind, name))]
