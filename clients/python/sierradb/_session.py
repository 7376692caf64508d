"""The checkpoint table of read models, on one connection of the application's driver."""

from abc import ABC, abstractmethod
from contextlib import AbstractAsyncContextManager
from typing import Any, TypeAlias

from ._deadline import Deadline

Db: TypeAlias = Any  # a connection, a pool or a function: the client depends on no driver

TABLE = "sierradb_read_models"
CREATE_TABLE = f"CREATE TABLE IF NOT EXISTS {TABLE} (name TEXT PRIMARY KEY, token TEXT NOT NULL)"
INSERT_ROW = f"INSERT INTO {TABLE} (name, token) VALUES (?, '') ON CONFLICT DO NOTHING"
SELECT_TOKEN = f"SELECT token FROM {TABLE} WHERE name = ?"
REPLACE_TOKEN = f"UPDATE {TABLE} SET token = ? WHERE name = ? AND token = ?"

IN_TRANSACTION = "the connection is inside a transaction: commit first, or pass a connection that no other code uses"
TRANSACTION_RULE = "a handler must not commit, roll back, or ignore an error that aborts the transaction"


class Session(ABC):
    """Each method leaves the connection's settings and transaction state as it has found them."""

    def __init__(self, connection: Db) -> None:
        self.connection = connection

    @abstractmethod
    async def read_token(self, name: str, deadline: Deadline) -> str | None:
        """Returns the latest committed token, or None if the table or the row is missing."""

    @abstractmethod
    async def create_checkpoint(self, name: str, deadline: Deadline) -> None:
        """Creates the table and the row, unless another instance does so first."""

    @abstractmethod
    def advance(self, name: str, old: str, new: str, deadline: Deadline) -> AbstractAsyncContextManager[bool]:
        """Returns a transaction that replaces the token, and that the code inside cannot commit.

        The value is False if the stored token is not `old`.
        """

    @abstractmethod
    def check_transaction(self) -> None:
        """Raises an error if a handler has broken the transaction."""

    @abstractmethod
    def is_temporary(self, error: BaseException) -> bool:
        """Returns whether a later transaction can succeed."""

    def is_lost(self) -> bool:
        return False


def as_text(value: str | bytes) -> str:
    """Both drivers can be configured to return text as bytes."""
    return value if isinstance(value, str) else value.decode()
