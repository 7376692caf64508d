"""The role `network`, which puts several stores behind the addresses that a client lists."""

from typing import Any
from urllib.parse import urlsplit

from forwarder import Forwarder
from store import Store


class Network:
    def __init__(self, urls: dict[str, str]) -> None:
        """Takes the URL of each store by its name."""
        self._ports = {name: urlsplit(url).port for name, url in urls.items()}
        self._stores = {name: Store(url) for name, url in urls.items()}
        self._forwarders: dict[str, Forwarder] = {}

    def listen(self, stores: list[str]) -> dict[str, Any]:
        forwarders = [Forwarder() for _ in stores]
        self._forwarders |= {forwarder.address: forwarder for forwarder in forwarders}
        addresses = [forwarder.address for forwarder in forwarders]
        self.switch(dict(zip(addresses, stores, strict=True)))
        return {"addresses": addresses, "ids": {name: store.id() for name, store in self._stores.items()}}

    def switch(self, stores: dict[str, str | None]) -> dict[str, Any]:
        for address, store in stores.items():
            self._forwarders[address].lead_to(self._ports[store] if store else None)
        return {}

    def locate(self, stream: str) -> dict[str, Any]:
        return {"stores": [name for name, store in self._stores.items() if store.has_events(stream)]}

    def close(self) -> None:
        for forwarder in self._forwarders.values():
            forwarder.close()
