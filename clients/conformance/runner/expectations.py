"""Compares the result of a step with the case's expectation."""

import json
import re
from typing import Any

# The items of these lists may have more fields than the case states.
_RECORD_LISTS = ("events", "spans")


def difference(expected: dict[str, Any], result: dict[str, Any]) -> str | None:
    """Describes the first field that differs. A step must succeed unless the case states an error."""
    for field, wanted in {"error": None, **expected}.items():
        if not _matches(field, wanted, result):
            return f"expected {field} {_text(wanted)}, but the result is {_text(result)}"
    return None


def _matches(field: str, wanted: Any, result: dict[str, Any]) -> bool:
    if field == "error":
        return "error" in result if wanted == "ANY" else result.get("error") == wanted
    if field == "mentions":
        return re.search(wanted, result.get("message") or "", re.IGNORECASE) is not None
    if field not in result:
        return False
    if field in _RECORD_LISTS:
        return len(wanted) == len(result[field]) and all(map(_has_fields, wanted, result[field], strict=True))
    return _text(wanted) == _text(result[field])


def _has_fields(wanted: dict[str, Any], record: dict[str, Any]) -> bool:
    return all(field in record and _text(value) == _text(record[field]) for field, value in wanted.items())


def _text(value: Any) -> str:
    """Unlike `==`, a comparison of the texts distinguishes 1, 1.0 and true."""
    return json.dumps(value, sort_keys=True, ensure_ascii=False)
