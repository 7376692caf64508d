"""The choice of a store, without connections."""

import pytest
from sierradb._routing.lineage import Answer, Lineage, Relation, StoreIdentity, TieError, choose_successor, elect

OWN, NOT_READY, SUCCESSOR, UNRELATED = Relation


def store(*ids, cluster=None):
    return StoreIdentity(ids[0] if ids else None, ids[1:], cluster)


A, B, C = store(b"a"), store(b"b"), store(b"c")
CHILD, SIBLING, GRANDCHILD = store(b"a1", b"a"), store(b"a2", b"a"), store(b"a11", b"a1", b"a")
OLD_SINGLE, OLD_X, OLD_Y = store(), store(cluster=b"x"), store(cluster=b"y")


@pytest.mark.parametrize(
    ("own", "left", "seen", "has_led_to_own", "expected"),
    [
        (A, (), A, False, OWN),
        (A, (), B, True, UNRELATED),
        (A, (), CHILD, False, SUCCESSOR),
        (A, (), GRANDCHILD, False, SUCCESSOR),
        (CHILD, (), SIBLING, False, SUCCESSOR),
        (CHILD, (), A, True, UNRELATED),
        (CHILD, (SIBLING,), SIBLING, True, UNRELATED),
        (A, (OLD_SINGLE,), CHILD, False, SUCCESSOR),
        (A, (), store(b""), True, NOT_READY),
        (A, (), store(cluster=b""), True, NOT_READY),
        (A, (), None, True, NOT_READY),
        (A, (), OLD_SINGLE, False, OWN),
        (OLD_SINGLE, (), A, False, OWN),
        (OLD_X, (), store(b"a", cluster=b"x"), False, OWN),
        (store(b"a", cluster=b"x"), (), OLD_X, False, OWN),
        (OLD_X, (), OLD_Y, False, UNRELATED),
        (OLD_X, (), OLD_Y, True, SUCCESSOR),
        (OLD_X, (), A, True, SUCCESSOR),
        (OLD_Y, (OLD_X,), OLD_X, True, UNRELATED),
    ],
)
def test_classification(own, left, seen, has_led_to_own, expected):
    assert Lineage(own, left).classify(seen, has_led_to_own=has_led_to_own) is expected


@pytest.mark.parametrize(
    ("votes", "pending", "expected"),
    [
        ([], 0, None),
        ([A], 0, A),
        ([A], 1, None),
        ([A, A], 1, A),
        ([B, A], 1, None),
        ([B, A, A], 0, A),
        ([B, A, A], 1, None),
        ([B, A, C, A], 0, A),
        ([OLD_Y, OLD_X], 0, OLD_Y),
        ([A, OLD_X], 0, A),
        ([OLD_Y, OLD_X, store(b"a", cluster=b"x")], 0, store(b"a", cluster=b"x")),
    ],
)
def test_election(votes, pending, expected):
    assert elect({f"node{number}:1": each for number, each in enumerate(votes)}, pending) == expected


def test_store_and_its_successor_tie():
    with pytest.raises(TieError, match=r"different stores: a at one:1, a1 at two:1\. List only the nodes of one store"):
        elect({"one:1": A, "two:1": CHILD}, 0)


UP, RESTORED, FOREIGN = Answer(A, OWN, 20, 0), Answer(CHILD, SUCCESSOR, 20, 10), Answer(B, UNRELATED, 20, 0)
DOWN, DOWN_EARLIER = Answer(asked_at=11), Answer(asked_at=9)


@pytest.mark.parametrize(
    ("listed", "discovered", "expected"),
    [
        ([RESTORED, RESTORED], [UP], CHILD),
        ([RESTORED, UP], [], None),
        ([RESTORED, DOWN], [UP], None),
        ([RESTORED, DOWN, FOREIGN], [DOWN], CHILD),
        ([RESTORED, DOWN_EARLIER], [], None),
        ([RESTORED, DOWN], [Answer()], None),
        ([FOREIGN], [RESTORED], None),
        ([Answer(SIBLING, SUCCESSOR, 20, 10), RESTORED, RESTORED], [], CHILD),
    ],
)
def test_following(listed, discovered, expected):
    assert choose_successor(listed, discovered) == expected
