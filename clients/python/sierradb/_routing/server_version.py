"""The oldest server release that the client works with."""

import re

import redis

from .._errors import is_retryable, translate
from .._protocol import Command, Reply

INFO_SERVER: Command = ("INFO", "server")

_MIN_MAJOR = 0
_MIN_MINOR = 11  # a pre-release counts as its release
_VERSION = re.compile(rb"sierradb_version:((\d+)\.(\d+)\S*)")


def check_server_version(info: Reply) -> None:
    """Rejects a server only if its reply to `INFO_SERVER` reports an older release.

    The release stays unknown if the user may not run INFO, or if the server is a development build.
    """
    if isinstance(info, redis.ResponseError):
        if is_retryable(translate(info), is_write=False):
            raise info
        return
    version = _VERSION.search(info)
    if version and (int(version[2]), int(version[3])) < (_MIN_MAJOR, _MIN_MINOR):
        raise redis.ResponseError(
            f"the server runs SierraDB {version[1].decode()}, which is too old: "
            f"upgrade the server to {_MIN_MAJOR}.{_MIN_MINOR}.0 or later"
        )
