"""The rules of routing, without connections."""

import re
from uuid import UUID, uuid5

import pytest
import redis
from fake_cluster import UP_SINCE, node_line, partition_lines, stream_in
from sierradb._routing.endpoint import Endpoint
from sierradb._routing.identity import Membership
from sierradb._routing.partition_key import partition_of
from sierradb._routing.router import Router
from sierradb._routing.schedule import RefreshSchedule
from sierradb._routing.topology import Topology

LEADERS = partition_lines([0, 1, 2])


def new_router(*urls, **options):
    return Router([Endpoint.of_url(url, options, is_async=False) for url in urls], discovers=True)


def verify(router, node, index, cluster_id=b"a"):
    router.on_hello(node, Membership(cluster_id, index, 3))
    node.is_verified = True


def report(router, *lines):
    info = node_line(0, "node0:1") + "".join(lines) + LEADERS
    return router.on_topology(Topology.parse(info, b"a", uses_tls=router.template.uses_tls))


def address_for(router, *partitions):
    node = router.route([stream_in(partition) for partition in partitions])
    return node and node.endpoint.address


@pytest.fixture
def router():
    router = new_router("redis://node0:1")
    verify(router, router.current, 0)
    report(router, node_line(1, "node1:1"), node_line(2, "node2:1"))
    for index in (1, 2):
        verify(router, router.nodes[index], index)
    return router


@pytest.mark.parametrize("stream", ["order-1", "größe", "a{b}c{d}", "a{}b{c}", "a{b", "}a{b}", "{{a}}"])
@pytest.mark.parametrize("partitions", [3, 1024, 65536])
def test_partition_follows_the_formula_of_the_manual(stream, partitions):
    tag = re.match("[^{]*{([^}]+)}", stream)
    key = uuid5(UUID("219bd637-e279-53e9-9e2b-eabe5d9120cc"), tag[1] if tag else stream)
    expected = (key.int >> 46 & 0xFFFF) % partitions
    assert partition_of(stream, partitions) == partition_of(stream.encode(), partitions) == expected


def test_streams_need_a_common_leader(router):
    assert [address_for(router, partition) for partition in range(3)] == [None, "node1:1", "node2:1"]
    assert address_for(router, 1, 2) is address_for(router) is None
    router.on_leader(2, 1)
    assert address_for(router, 1, 2) == "node1:1"


def test_failed_node_is_unused_until_it_is_verified(router):
    first, second, third = router.nodes
    router.on_failure(second)
    report(router, node_line(1, "node1:1"), node_line(2, "node2:1"))
    assert (address_for(router, 1), router.node_after(first)) == (None, third)
    verify(router, second, 1)
    assert (address_for(router, 1), router.node_after(first)) == ("node1:1", second)


def test_node_that_is_reported_as_down_serves_only_for_failover(router):
    report(router, node_line(1, "node1:1", "down"), node_line(3, "node3:1", "down"))
    assert [node.endpoint.address for node in router.nodes] == ["node0:1", "node1:1"]
    assert (address_for(router, 1), router.node_after(router.current)) == (None, router.nodes[1])


@pytest.mark.parametrize(
    "lines", ["", node_line(1, "node1:1", up_since=UP_SINCE + 1), node_line(1, "node1:1") + "cluster_refusal_1:fenced"]
)
def test_removed_restarted_or_refused_node_is_retired(router, lines):
    former = router.current = router.nodes[1]
    assert report(router, node_line(2, "node2:1"), lines, "\r\n") == [former]
    assert (router.current, address_for(router, 1)) == (router.nodes[0], None)


def test_listed_address_is_preferred_unless_it_leads_to_several_nodes():
    router = new_router("redis://node0:1", "redis://tunnel:1")
    for index, node in enumerate(router.nodes):
        verify(router, node, index)
    report(router, node_line(1, "node1:1"))
    assert (address_for(router, 1), len(router.nodes)) == ("tunnel:1", 2)

    for index in (2, 1):
        verify(router, router.nodes[1], index)
    report(router, node_line(1, "node1:1"))
    verify(router, router.nodes[2], 1)
    assert address_for(router, 1) == "node1:1"


def test_listed_node_of_another_cluster_is_no_route():
    router = new_router("redis://node0:1", "redis://other:1")
    verify(router, router.current, 0)
    verify(router, router.nodes[1], 1, b"b")
    report(router)
    assert address_for(router, 1) is None


@pytest.mark.parametrize("membership", [None, Membership(b"b", 0, 3)])
def test_routes_end_when_the_current_address_leads_to_another_store(router, membership):
    router.on_hello(router.current, membership)
    assert (address_for(router, 1), router.node_after(router.current)) == (None, router.current)


def test_new_store_ends_the_use_of_the_discovered_nodes(router):
    listed, discovered, _ = router.nodes
    router.on_failure(listed)
    router.start_over()
    router.on_failover(discovered)  # by a request that was in flight
    assert (router.current, router.home, router.nodes) == (listed, None, [listed])


@pytest.mark.parametrize(("state", "returns"), [("up", True), ("down", False)])
def test_listed_node_becomes_current_again_unless_it_is_cut_off(router, state, returns):
    listed = router.current
    router.on_failure(listed)
    verify(router, listed, 0)
    report(router, node_line(0, "node0:1", state), node_line(1, "node1:1"))
    assert (router.current is listed) == returns


@pytest.mark.parametrize(
    ("urls", "expected"),
    [
        (["redis://node0:1"], [("node1:1", False), ("node2:1", False)]),
        (["redis://node0:1", "rediss://node0:2"], [("node1:2", True), ("::1:2", True)]),
    ],
)
def test_discovered_addresses_keep_the_kind_of_connection(urls, expected):
    router = new_router(*urls)
    both, plain = node_line(1, "node1:1", tls_address="node1:2"), node_line(2, "node2:1")
    report(router, both, plain, node_line(3, "[::1]:2", tls_address="[::1]:2"))
    assert [(node.endpoint.address, node.endpoint.uses_tls) for node in router.nodes[len(urls) :]] == expected


def test_custom_connection_class_stays_on_the_listed_addresses():
    class Custom(redis.Connection):
        pass

    assert not new_router("redis://node0:1", connection_class=Custom).discovers


def test_interval_doubles_and_a_change_shortens_it():
    now = 0
    schedule = RefreshSchedule(lambda: now)
    assert not schedule.is_due()
    refreshes = []
    for now in range(105):
        if now in (0, 100, 101):
            schedule.hasten()
        while schedule.is_due():
            refreshes.append(now)
            schedule.on_refresh()
    assert refreshes == [0, 1, 3, 7, 15, 31, 61, 91, 100, 101, 102, 104]


def test_only_a_new_leader_hastens_the_refresh(router):
    router.schedule.stop()
    router.on_leader(1, 1)
    assert not router.schedule.is_due()
    router.on_leader(1, 2)
    assert router.schedule.is_due()
