"""What a checkpoint records about its read model, in the JSON form that all clients share."""

import json
from dataclasses import dataclass

from .._events import ERASED
from .._feed import Filter, as_sequence

DEFINITION_PREFIX = "$definition:"


@dataclass(frozen=True)
class Selection:
    """The application's events that a read model applies."""

    names: frozenset[str]
    prefixes: frozenset[str]
    version: int

    @staticmethod
    def of(filter: Filter) -> Selection:
        if not isinstance(filter, Filter):
            raise TypeError(f"filter must be like Filter(names=['OrderPlaced']), not {filter!r}")
        names = frozenset(as_sequence(filter.names) or ()) - {ERASED}
        if not names:
            raise ValueError(
                "a read model needs the names of its events: pass Filter(names=[...]), "
                "and raise the filter's version if the read model exists"
            )
        prefixes = frozenset(as_sequence(filter.prefixes) or ())
        if not all(isinstance(text, str) for text in names | prefixes):
            raise TypeError(f"the names and prefixes of a read model must be strings, not those of {filter!r}")
        version = int(filter.version or 0)
        if version < 0:
            raise ValueError(f"the version of a filter must not be negative, but is {version}")
        return Selection(names, prefixes, version)

    def has_prefix_of(self, stream: str) -> bool:
        return not self.prefixes or stream.startswith(tuple(self.prefixes))

    def matches(self, stream: str, name: str) -> bool:
        return name in self.names and self.has_prefix_of(stream)


@dataclass(frozen=True)
class Definition:
    """The row `$definition:<name>`.

    Attributes:
        filled: The tables that had rows at the last commit.
        has_on_deletion: Whether the read model handles erasures, so that an erased event is no gap.
        is_fixed: Whether `reset` has stored the selection, which no instance of the same version may then replace.
    """

    tables: frozenset[str]
    filled: frozenset[str]
    selection: Selection
    has_on_deletion: bool = False
    is_fixed: bool = False

    @staticmethod
    def parse(text: str | None, version: int) -> Definition | None:
        """Ignores a definition of another version than the token's, because older clients change only the token."""
        try:
            fields = json.loads(text or "")
            selection = Selection(frozenset(fields["names"]), frozenset(fields["prefixes"]), fields["version"])
            tables, filled = frozenset(fields["tables"]), frozenset(fields["filled"])
        except ValueError, KeyError, TypeError:
            return None
        if selection.version != version or not tables:
            return None
        return Definition(tables, filled, selection, fields.get("on_deletion") is True, fields.get("fixed") is True)

    def to_json(self) -> str:
        fields: dict[str, object] = {
            "tables": sorted(self.tables),
            "filled": sorted(self.filled),
            "names": sorted(self.selection.names),
            "prefixes": sorted(self.selection.prefixes),
            "version": self.selection.version,
        }
        if self.has_on_deletion:
            fields["on_deletion"] = True
        if self.is_fixed:
            fields["fixed"] = True
        return json.dumps(fields, separators=(",", ":"))
