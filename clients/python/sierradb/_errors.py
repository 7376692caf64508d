"""The client's exceptions, and the classification of error replies."""

import re

from redis import exceptions

from ._events import Event


class SierraError(Exception):
    """An error of the store."""

    @property
    def code(self) -> str:
        """The first word of the message, such as NOPERM."""
        return str(self).partition(" ")[0]


class WrongVersionError(SierraError):
    """A stream is not at the expected version. `current` is -1 for an empty stream."""

    def __init__(self, message: str) -> None:
        super().__init__(message)
        version = re.match(r"WRONGVER current stream version is (\d+)", message)
        self.current = int(version[1]) if version else -1
        self.stream = message.partition(" and stream id ")[2]


class DivergedError(SierraError):
    """The store no longer has the events that a token has passed. Rebuild from an empty token."""


class TrimmedError(SierraError):
    """The requested range of a stream lacks some of its events."""


class ErasedEventError(SierraError):
    """A fold, or a read of a decision, has met an erased event."""


class DiskFullError(SierraError):
    """Nothing was stored, because the server's disk is full or cannot be written."""


class KeyReusedError(SierraError):
    """The request key belongs to a request with another fingerprint."""


class ProjectionError(SierraError):
    """A read model cannot continue, and its transaction was rolled back. `event` is set if a handler has failed."""

    def __init__(self, message: str, event: Event | None = None) -> None:
        super().__init__(message)
        self.event = event


class SupersededError(SierraError):
    """The read model's checkpoint has a higher filter version than this instance."""


class MissedEventsError(SierraError):
    """A read model has already passed events that its new filter adds."""


class ExpiredError(SierraError):
    """Events that a consumer needs have expired or are lost, or events that a read model needs are erased."""


class ReadModelTimeoutError(SierraError):
    """A decision is stored, but the read model does not show the decision yet."""


class RetryTimeoutError(SierraError):
    """The retries have ended. If `outcome_unknown`, the events may have been stored."""

    def __init__(self, cause: object, outcome_unknown: bool = True) -> None:
        super().__init__(f"TIMEOUT {'the outcome is unknown' if outcome_unknown else 'nothing was stored'}: {cause}")
        self.outcome_unknown = outcome_unknown
        self._cause = str(cause)

    def __reduce__(self) -> tuple[object, ...]:
        return type(self), (self._cause, self.outcome_unknown)


_TOO_MANY_CLIENTS = "max number of clients reached"
_SEALED = "CLUSTERDOWN this store is sealed"
_NOTHING_DONE = {"ACTORSTOPPED", "CLUSTERDOWN", "INSUFFICIENTREPLICAS", "MAILBOXFULL", "TRYAGAIN"}
_OUTCOME_UNKNOWN = {"CONNECTION", "QUORUMFAILED", "TIMEOUT", "UNKNOWN", "WRITEERR"}

# redis-py replaces these codes with exception classes. Subclasses come first.
_CODES: dict[type[Exception], str] = {
    exceptions.AuthenticationError: "NOAUTH",
    exceptions.ClusterDownError: "CLUSTERDOWN",
    exceptions.ExecAbortError: "EXECABORT",
    exceptions.NoPermissionError: "NOPERM",
    exceptions.OutOfMemoryError: "OOM",
    exceptions.TryAgainError: "TRYAGAIN",
    exceptions.ConnectionError: "CONNECTION",
    exceptions.InvalidResponse: "CONNECTION",
    exceptions.TimeoutError: "CONNECTION",
    OSError: "CONNECTION",
}


def translate(error: Exception) -> SierraError:
    """Converts an exception of redis-py or of a socket."""
    reply = re.sub(r"^EXECABORT (?=[A-Z]+ )", "", _original_reply(error))
    match reply.partition(" ")[0]:
        case "WRONGVER":
            return WrongVersionError(reply)
        case "DIVERGED":
            return DivergedError(reply)
        case "DBOPFAILED" if "appends resume when" in reply:
            return DiskFullError(reply)
        case _:
            return SierraError(reply)


def _original_reply(error: Exception) -> str:
    message = str(error)
    if message == _TOO_MANY_CLIENTS:
        return f"ERR {message}"
    if isinstance(error, exceptions.AuthenticationError) and message.startswith("invalid"):
        return f"WRONGPASS {message}"
    for kind, code in _CODES.items():
        if isinstance(error, kind):
            return f"{code} {message}"
    has_code = message.partition(" ")[0].isupper()
    return message if has_code else f"ERR {message}"


def is_outcome_unknown(error: SierraError) -> bool:
    """Returns whether a write that has failed with this error may be stored."""
    return error.code in _OUTCOME_UNKNOWN


def is_retryable(error: SierraError, *, is_write: bool) -> bool:
    """Returns whether to repeat a request unchanged."""
    if isinstance(error, DiskFullError):
        return not is_write
    if str(error).startswith(_SEALED):
        return False
    return error.code in _NOTHING_DONE or is_outcome_unknown(error) or str(error) == f"ERR {_TOO_MANY_CLIENTS}"
