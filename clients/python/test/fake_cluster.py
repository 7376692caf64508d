"""Fake servers that describe themselves as the nodes of a cluster."""

import hmac
import ssl
from itertools import count

from fake_server import FakeServer
from sierradb._routing.partition_key import partition_of

UP_SINCE = 1700000000000


def stream_in(partition, partitions=3):
    return next(stream for number in count() if partition_of(stream := f"cart-{number}", partitions) == partition)


def proof(cluster_id, index, up_since, challenge):
    return hmac.new(cluster_id.encode(), f"{index} {up_since} {challenge}".encode(), "sha256").hexdigest()


def node_line(index, address, state="up", up_since=UP_SINCE, tls_address=""):
    fields = f"state={state},up_since_millis={up_since},address=10.0.0.1:7000,client_address={address}"
    return f"cluster_node_{index}:{fields},tls_address={tls_address}\r\n"


def partition_lines(leaders):
    return "".join(f"cluster_partition_{each}:leader={leader},term=1\r\n" for each, leader in enumerate(leaders))


class FakeNode(FakeServer):
    tls = None
    tls_address = ""

    def __init__(self, cluster, index):
        super().__init__()
        self.cluster = cluster
        self.index = index
        self.up_since = UP_SINCE
        self.state = "up"
        self.advertised = self.url.removeprefix("redis://")
        self.defaults |= {"HELLO": self.hello, "INFO": self.info, "EIDENTIFY": self.identify}

    def use_tls(self, certificate, key):
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(certificate, key)
        self.tls_address, self.advertised = self.advertised, ""
        self.url = f"rediss://{self.tls_address}"

    def get_request(self):
        sock, address = super().get_request()
        if self.tls:
            sock = self.tls.wrap_socket(sock, server_side=True, do_handshake_on_connect=False)
        return sock, address

    def line(self):
        return node_line(self.index, self.advertised, self.state, self.up_since, self.tls_address)

    def hello(self, command):
        return {"proto": 3, "num_partitions": 3, "node": self.index, "cluster_id": self.cluster.id} | self.cluster.store

    def info(self, command):
        if command[1] != "cluster":
            return "sierradb_version:0.11.0"
        return "".join(node.line() for node in self.cluster.nodes) + partition_lines(self.cluster.leaders)

    def identify(self, command):
        return proof(self.cluster.id, self.index, self.up_since, command[1])


class FakeCluster:
    """Three nodes, each of which leads the partition with its index."""

    def __init__(self, cluster_id="cluster-a"):
        self.id = cluster_id
        self.store = {}  # the fields of HELLO that 0.11.0 lacks
        self.leaders = [0, 1, 2]
        self.nodes = [FakeNode(self, index) for index in range(3)]

    def close(self):
        for node in self.nodes:
            node.close()
