"""A read model has all events of its filter, also after a wider filter or a reset."""

from functools import partial

import pytest
from bookings import BOOKED, booked, bookings, both_databases, clear, insert, only_sqlite, run_sql, stored_token
from sierradb import ExpiredError, Filter, MissedEventsError, NewEvent, SierraError, SupersededError
from sierradb._projection.missed_events import MissedEventSearch

CANCELED = NewEvent("Canceled")


def ignore(db, event):
    return None


@pytest.fixture
def wider(stream):
    return partial(Filter, prefixes=[stream], names=["Booked", "Canceled"], version=1)


@only_sqlite
def test_only_added_events_before_the_checkpoint_are_missed(store, stream, catch_up, wider, open_db, db):
    for other in ("a" + stream, "b" + stream + "~"):
        store.append(other, BOOKED, CANCELED)
    catch_up(db, insert)
    store.append(stream, CANCELED)
    with pytest.raises(MissedEventsError, match="Booked, version 0 of 'a"):
        catch_up(db, insert, filter=wider(prefixes=[stream, "a" + stream], names=["Booked"]))
    catch_up(db, insert, filter=wider(prefixes=[stream[:-1], "b" + stream]))
    assert bookings(open_db) == [0, 1, 2]


@both_databases
def test_event_that_the_old_release_passes_during_the_search(store, stream, catch_up, wider, open_db, monkeypatch):
    search = MissedEventSearch.require_none_before

    async def search_and_get_overtaken(*arguments):
        await search(*arguments)
        monkeypatch.undo()
        store.append(stream, CANCELED)
        catch_up(open_db, insert)

    catch_up(open_db, insert)
    monkeypatch.setattr(MissedEventSearch, "require_none_before", search_and_get_overtaken)
    with pytest.raises(MissedEventsError):
        catch_up(open_db, insert, filter=wider())
    assert "." not in stored_token(open_db)


@only_sqlite
@pytest.mark.parametrize("removal", [["EERASE", "-", "+"], ["ETRIM", "ALL"]])
def test_removed_events_that_a_wider_filter_may_add_are_a_gap(store, command, stream, catch_up, wider, db, removal):
    store.append(stream + "other", CANCELED)
    catch_up(db, insert)
    command(removal[0], stream + "other", *removal[1:])
    with pytest.raises(ExpiredError, match="other"):
        catch_up(db, insert, filter=wider())
    catch_up(db, insert, filter=wider(), allow_expired=True)


@only_sqlite
def test_definition_of_another_version_is_ignored(store, stream, catch_up, wider, open_db, db):
    store.append(stream, CANCELED)
    catch_up(db, insert)
    run_sql(open_db, "UPDATE sierradb_read_models SET token = token || '.1' WHERE name = 'bookings'")
    catch_up(db, insert, filter=wider(version=2))


@only_sqlite
def test_filter_of_a_reset_binds_the_instances_of_its_version(store, stream, catch_up, wider, open_db, db):
    catch_up(db, insert, filter=booked(stream, 1))
    with pytest.raises(SupersededError, match="Nothing was cleared"):
        store.reset("bookings", db, pytest.fail, filter=wider(version=0))
    store.reset("bookings", db, clear, filter=wider())
    with pytest.raises(SierraError, match="another filter"):
        catch_up(db, pytest.fail, filter=booked(stream, 1))
    catch_up(db, insert, filter=wider())

    store.reset("bookings", db, clear)
    catch_up(db, insert, filter=booked(stream, 1))
    assert bookings(open_db) == [0, 1]


@only_sqlite
@pytest.mark.parametrize("acceptance", [{"allow_expired": True}, {"on_deletion": ignore}])
def test_only_erased_events_of_the_filter_are_a_gap(store, stream, catch_up, open_db, db, acceptance):
    for other, event in ((stream + "other", CANCELED), (stream + "other~", BOOKED), ("other" + stream, BOOKED)):
        store.append(other, event)
    store.erase(stream + "other")
    store.erase("other" + stream)
    catch_up(db, insert)
    store.append(stream + "erased", BOOKED)
    store.erase(stream + "erased")
    with pytest.raises(ExpiredError, match="event Booked, version 0 .* was erased .* pass on_deletion"):
        catch_up(db, insert)
    catch_up(db, insert, filter=booked(stream, 1), **acceptance)
    assert bookings(open_db) == [0, 1]


@only_sqlite
def test_reset_with_on_deletion_stops_only_at_a_partial_trim(store, command, stream, catch_up, db):
    catch_up(db, insert, on_deletion=ignore)
    store.erase(stream)
    store.reset("bookings", db, clear)
    command("ETRIM", stream, "ALL")
    store.reset("bookings", db, clear)
    store.append(stream, BOOKED, BOOKED)
    command("ETRIM", stream, "KEEP", 1)
    with pytest.raises(ExpiredError):
        store.reset("bookings", db, pytest.fail)


@only_sqlite
def test_reset_without_a_recorded_filter_checks_all_streams(store, command, stream, catch_up, open_db, db):
    catch_up(db, insert)
    run_sql(open_db, "DELETE FROM sierradb_read_models WHERE name <> 'bookings'")
    store.append("other" + stream, BOOKED)
    command("ETRIM", "other" + stream, "ALL")
    with pytest.raises(ExpiredError, match="pass filter"):
        store.reset("bookings", db, pytest.fail)
    store.reset("bookings", db, clear, filter=booked(stream))
    catch_up(db, insert)
    assert bookings(open_db) == [0, 1]
