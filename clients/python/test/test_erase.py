"""Erasures against a fake server."""


def test_erase_warns_of_receipts_that_may_remain(connect, server, caplog):
    store = connect(server.url)
    server.defaults["EERASE"] = {"events": 3}
    assert store.erase("a") == 3
    assert "receipts" not in caplog.text

    server.defaults["EERASE"] = {"events": 3, "unchecked_events": 2}
    assert store.erase("a") == 3
    assert "the receipts of 2 events of 'a' may remain" in caplog.text
