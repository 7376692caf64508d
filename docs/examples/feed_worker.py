"""A member of the consumer group billing, which leaves on SIGTERM. Start several, with different names.

    python feed_worker.py worker-1

Needs the Python client. For another host or a login, set STORE_URL to redis://user:password@host:port.
"""

import os
import signal
import sys
import threading

from sierradb import Event, Store


def handle(event: Event) -> None:
    print(event.stream, event.version, event.name, flush=True)


store = Store.connect(os.environ.get("STORE_URL", "redis://127.0.0.1:9090"))
stop = threading.Event()
signal.signal(signal.SIGTERM, lambda *_: stop.set())
store.work("billing", sys.argv[1], handle, stop=stop)
