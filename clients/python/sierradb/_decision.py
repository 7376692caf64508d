"""The attempts of a decision, and the receipts that make requests idempotent."""

import hashlib
from dataclasses import dataclass, field

from ._attempt import Attempt
from ._concurrency.turns import Contender
from ._errors import ErasedEventError, KeyReusedError, RetryTimeoutError, SierraError
from ._events import ERASED, Event, NewEvent
from ._json import Json, parse, serialize
from ._metadata import Metadata
from ._routing.call import Call
from ._streams.reads import Range
from ._streams.writes import Appended

RECEIPT = "RequestCompleted"


@dataclass(frozen=True)
class Outcome[T]:
    """What `execute` has done.

    Attributes:
        result: The value that the decision returned. With a request key, this is always the value's JSON form.
        versions: The last version that the decision appended to each stream.
        repeated: Whether the outcome is that of an earlier request with the same key.
        partition: The partition of the decision's events, or None if nothing was appended.
        sequence: The partition sequence of the last event, which with a request key is the receipt.
        read_positions: The sequence of the newest event that the decision has read in each partition.
    """

    result: T
    versions: dict[str, int]
    repeated: bool = False
    partition: int | None = field(default=None, compare=False)
    sequence: int | None = field(default=None, compare=False)
    read_positions: dict[int, int] = field(default_factory=dict, compare=False, repr=False, kw_only=True)


class Execution:
    """Everything around the calls of a decision, which the stores make themselves."""

    def __init__(self, call: Call, key: str | None, fingerprint: str | bytes | None, metadata: object) -> None:
        if key is None and fingerprint is not None:
            raise ValueError("a fingerprint needs a key")
        if key is not None and fingerprint is None:
            raise TypeError("a key needs a fingerprint: pass the request's path and body as fingerprint")
        self._call = call
        self._key = key
        self._digest = _digest(fingerprint)
        self.attempt = Attempt(call, Metadata(metadata, call.tracing.capture()), earlier={})
        self._contender = Contender(call.turns)

    def __enter__(self) -> Execution:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        is_refusal = isinstance(error, Exception) and not isinstance(error, RetryTimeoutError)
        self._contender.leave(has_decided=error is None or is_refusal)

    async def earlier_outcome(self, key: str) -> Outcome[Json] | None:
        """Looks for the key's receipt. The attempt then conflicts with any concurrent repetition."""
        (receipts,) = await self.attempt.read([Range(key, last=1)], allow_trimmed=True, allow_erased=True)
        return self._outcome_of(receipts[0]) if receipts else None

    async def commit[T](self, result: T) -> Outcome[T] | None:
        """Stores the attempt's events. After a conflict, prepares the next attempt and returns None."""
        if self._key is not None:
            return await self._commit_with_receipt(self._key, result)
        appended = await self._commit_or_restart()
        if appended is None:
            return None
        return self._outcome(result, appended.versions, appended)

    async def restart_after(self, error: Exception) -> bool:
        """Prepares the next attempt if inconsistent reads may have caused the decision's exception."""
        if isinstance(error, (RetryTimeoutError, ErasedEventError)) or await self.attempt.is_current():
            return False
        await self._restart(None)
        return True

    async def _commit_or_restart(self) -> Appended | None:
        if self._call.turns.queues:
            for stream in self.attempt.updated_streams():
                if self._contender.must_yield(stream):
                    await self._restart(stream)
                    return None
        appended = await self.attempt.commit()
        if appended is None:
            await self._restart(self.attempt.contended_stream)
        return appended

    async def _restart(self, contended_stream: str | None) -> None:
        self.attempt = self.attempt.successor()
        await self._call.wait_after_conflict(self._contender, contended_stream)

    async def _commit_with_receipt(self, key: str, result: object) -> Outcome[Json] | None:
        versions = await self.attempt.pin_versions()
        if key in versions:
            raise ValueError(f"the decision appends to its key {key!r}: give each request a stream of its own")
        receipt = serialize({"fingerprint": self._digest, "result": result, "versions": versions})
        self.attempt.append(key, [NewEvent(RECEIPT, receipt)])
        appended = await self._commit_or_restart()
        if appended is None:
            return None
        return self._outcome(parse(receipt)["result"], versions, appended)

    def _outcome[T](self, result: T, versions: dict[str, int], appended: Appended) -> Outcome[T]:
        return Outcome(
            result,
            versions,
            partition=appended.partition,
            sequence=appended.sequence,
            read_positions=self.attempt.read_positions(),
        )

    def _outcome_of(self, receipt: Event) -> Outcome[Json]:
        if receipt.name == ERASED:
            raise SierraError(f"ERASED the request {self._key} was completed, but its result is erased")
        if receipt.name != RECEIPT:
            raise SierraError(f"INVALIDARG {self._key} has other events: give each request a stream of its own")
        if receipt.data["fingerprint"] not in (self._digest, None):  # older clients have allowed keys without one
            raise KeyReusedError(f"KEYREUSED {self._key} belongs to a request with another fingerprint: use a new key")
        return Outcome(
            receipt.data.get("result"),
            receipt.data["versions"],
            repeated=True,
            partition=receipt.partition,
            sequence=receipt.sequence,
            read_positions=self.attempt.read_positions(),
        )


def _digest(fingerprint: str | bytes | None) -> str | None:
    if fingerprint is None:
        return None
    if isinstance(fingerprint, str):
        fingerprint = fingerprint.encode()
    if not isinstance(fingerprint, (bytes, bytearray)):
        raise TypeError(f"a fingerprint must be str or bytes, not {type(fingerprint).__name__}")
    return hashlib.sha256(fingerprint).hexdigest()
