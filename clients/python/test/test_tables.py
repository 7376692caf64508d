"""A read model's tables, their schema and the definition that records them."""

import json
import logging
from uuid import uuid4

import psycopg
import pytest
from bookings import (
    CREATE,
    TABLES,
    booked,
    bookings,
    both_databases,
    clear,
    insert,
    only_postgres,
    only_sqlite,
    run_sql,
    stored_token,
)
from sierradb import Filter, ProjectionError, ReadModelTimeoutError, SierraError
from sierradb._projection.sql.postgres_dialect import PostgresDialect

LOSSES = [
    "DROP TABLE sierradb_read_models",
    "DELETE FROM sierradb_read_models",
    "DELETE FROM sierradb_read_models WHERE name = 'bookings'",
]


def definition(open_db):
    (text,) = run_sql(open_db, "SELECT token FROM sierradb_read_models WHERE name = '$definition:bookings'")
    return json.loads(text)


def prepend_to_path(db, quoted_schema):
    db.execute("SELECT set_config('search_path', $1 || ',' || current_schema(), false)", [quoted_schema])
    db.commit()


@pytest.fixture
def checkpoint_of_0_10(store, stream, outcome, open_db):
    """Stores the bookings with a token whose filter has no names, and without a definition."""
    token = next(page.token for page in store.follow(filter=Filter(prefixes=[stream])) if page.caught_up)
    run_sql(open_db, "CREATE TABLE sierradb_read_models (name TEXT NOT NULL PRIMARY KEY, token TEXT NOT NULL)")
    run_sql(open_db, f"INSERT INTO sierradb_read_models VALUES ('bookings', '{token}')")
    run_sql(open_db, "INSERT INTO bookings VALUES (0), (1)")


@pytest.fixture
def role(open_db):
    """A user that row-level security applies to."""
    name, (schema,) = f"test_{uuid4().hex}", run_sql(open_db, "SELECT current_schema()")
    run_sql(open_db, f"CREATE ROLE {name}; GRANT ALL ON SCHEMA {schema} TO {name}; GRANT ALL ON bookings TO {name}")
    yield name
    run_sql(open_db, f"DROP OWNED BY {name}; DROP ROLE {name}")


@both_databases
def test_definition_has_the_shared_form(catch_up, stream, open_db, db, caplog):
    caplog.set_level(logging.INFO, "sierradb")
    run_sql(open_db, 'CREATE TABLE "Größe.""1" (id INTEGER)')
    selection = Filter(prefixes=[stream, "a" + stream], names=["Canceled", "Booked"])
    for _ in range(2):
        catch_up(db, insert, filter=selection, tables=["BOOKINGS", '"Größe.""1"'])
    assert definition(open_db) == {
        "tables": ['Größe."1', "bookings"],
        "filled": ["bookings"],
        "names": ["Booked", "Canceled"],
        "prefixes": ["a" + stream, stream],
        "version": 0,
    }
    assert caplog.messages == ["the read model 'bookings' starts from the first event"]


@both_databases
@pytest.mark.parametrize("loss", LOSSES)
def test_lost_checkpoint_never_doubles_the_rows(store, stream, start, catch_up, outcome, open_db, db, loss):
    instance = start()
    store.wait_for("bookings", open_db, outcome, timeout=60)
    run_sql(open_db, loss)
    for project in (lambda: instance.result(60), lambda: catch_up(db, insert)):
        with pytest.raises(ProjectionError, match="applied twice.*reset with tables and filter$"):
            project()
    with pytest.raises(ReadModelTimeoutError, match="no read model"):
        store.wait_for("bookings", db, outcome, timeout=0)
    with pytest.raises(ProjectionError, match="pass tables and filter"):
        store.reset("bookings", db, pytest.fail, tables=TABLES)
    assert bookings(open_db) == [0, 1]

    store.reset("bookings", db, clear, tables=TABLES, filter=booked(stream))
    catch_up(db, insert)
    assert bookings(open_db) == [0, 1]


@both_databases
def test_running_instance_starts_again_if_its_rows_are_lost_too(store, start, outcome, open_db, db, caplog):
    start()
    store.wait_for("bookings", open_db, outcome, timeout=60)
    db.execute("DELETE FROM sierradb_read_models")
    clear(db)
    db.commit()
    store.wait_for("bookings", open_db, outcome, timeout=60)
    assert bookings(open_db) == [0, 1]
    assert "starts from the first event" in caplog.text


@both_databases
@pytest.mark.parametrize(("fault", "message"), [("DELETE FROM", "but is empty"), ("DROP TABLE", "does not exist")])
def test_emptied_or_missing_table_is_noticed(store, start, catch_up, outcome, book, open_db, db, fault, message):
    instance = start()
    store.wait_for("bookings", open_db, outcome, timeout=60)
    run_sql(open_db, f"{fault} bookings")
    with pytest.raises(ProjectionError, match=message):
        catch_up(db, pytest.fail)
    book()
    with pytest.raises(ProjectionError, match=message):
        instance.result(60)


@both_databases
def test_handler_may_empty_its_table(catch_up, book, open_db, db):
    catch_up(db, insert)
    book()
    catch_up(db, lambda db, event: clear(db))
    book()
    catch_up(db, insert)
    assert bookings(open_db) == [3]


@both_databases
def test_other_tables_need_a_higher_version_and_the_rows(catch_up, stream, open_db, db):
    catch_up(db, insert)
    run_sql(open_db, "CREATE TABLE other (version INTEGER)")
    with pytest.raises(ProjectionError, match="Raise the filter's version to 1"):
        catch_up(db, insert, tables=["bookings", "other"])
    with pytest.raises(ProjectionError, match="its new tables are empty"):
        catch_up(db, insert, tables=["other"], filter=booked(stream, 1))
    catch_up(db, insert, tables=["bookings", "other"], filter=booked(stream, 1))
    assert definition(open_db)["tables"] == ["bookings", "other"]


@only_postgres
@pytest.mark.parametrize("is_qualified", [True, False])
def test_schemas_never_share_a_checkpoint(store, catch_up, outcome, tenant, open_db, db, is_qualified):
    table = f"{tenant[1]}.bookings"
    catch_up(db, insert)
    run_sql(open_db, CREATE.replace("bookings", table))
    options = {"tables": [table]} if is_qualified else {}
    if not is_qualified:
        prepend_to_path(db, tenant[1])
    with pytest.raises(ReadModelTimeoutError):
        store.wait_for("bookings", db, outcome, timeout=0, **options)
    with pytest.raises(ProjectionError, match="no checkpoint"):
        store.reset("bookings", db, pytest.fail, **options)

    catch_up(db, lambda db, event: db.execute(f"INSERT INTO {table} VALUES (7)"), **options)
    store.wait_for("bookings", db, outcome, timeout=60, **options)
    assert run_sql(open_db, f"SELECT version FROM {table}") == [7, 7]
    store.reset("bookings", db, lambda db: db.execute(f"TRUNCATE {table}"), **options)
    assert stored_token(open_db, f"{tenant[1]}.sierradb_read_models") == ""
    assert stored_token(open_db)


@only_postgres
def test_checkpoint_is_beside_its_tables_wherever_they_are_on_the_path(store, catch_up, outcome, tenant, open_db, db):
    run_sql(open_db, f"CREATE TABLE {tenant[1]}.other (id INTEGER)")
    prepend_to_path(db, tenant[1])
    with pytest.raises(ProjectionError, match="must be in one schema"):
        catch_up(db, insert, tables=["bookings", "other"])
    catch_up(db, insert)
    store.wait_for("bookings", db, outcome, timeout=60)
    assert stored_token(open_db)


@only_sqlite
def test_schema_is_an_attached_database_of_sqlite(store, catch_up, outcome, db):
    db.execute("ATTACH ':memory:' AS größe")
    db.execute("CREATE TABLE größe.other (id)")
    catch_up(db, insert, tables=["größe.other"])
    store.wait_for("bookings", db, outcome, timeout=0)
    assert db.execute("SELECT name FROM main.sqlite_master").fetchall() == [("bookings",)]
    with pytest.raises(ProjectionError, match="does not exist"):
        catch_up(db, insert, tables=["missing.other"])


@both_databases
@pytest.mark.usefixtures("checkpoint_of_0_10")
def test_checkpoint_of_0_10_keeps_its_position(store, catch_up, stream, outcome, book, open_db, db):
    store.wait_for("bookings", db, outcome, timeout=60)
    book()
    with pytest.raises(SierraError, match="records no tables and names: raise the filter's version to 1"):
        catch_up(db, insert)
    catch_up(db, insert, filter=booked(stream, 1))
    assert (bookings(open_db), definition(open_db)["version"]) == ([0, 1, 2], 1)


@only_postgres
@pytest.mark.usefixtures("checkpoint_of_0_10")
def test_checkpoint_of_0_10_in_another_schema_is_moved_by_hand(store, catch_up, stream, outcome, tenant, open_db, db):
    run_sql(open_db, f"ALTER TABLE bookings SET SCHEMA {tenant[1]}")
    prepend_to_path(db, tenant[1])
    with pytest.raises(ReadModelTimeoutError):
        store.wait_for("bookings", db, outcome, timeout=0)
    with pytest.raises(ProjectionError, match="stop all instances") as raised:
        catch_up(db, pytest.fail, filter=booked(stream, 1))
    assert run_sql(open_db, f"SELECT to_regclass('{tenant[1]}.sierradb_read_models')") == [None]
    run_sql(open_db, str(raised.value).partition("and run: ")[2])
    catch_up(db, pytest.fail, filter=booked(stream, 1))
    store.wait_for("bookings", db, outcome, timeout=60)


@only_postgres
def test_handler_may_switch_to_a_role_without_access_to_the_checkpoint(catch_up, role, open_db, db):
    run_sql(
        open_db,
        f"""CREATE FUNCTION require_role() RETURNS trigger LANGUAGE plpgsql
                AS 'BEGIN ASSERT current_user = ''{role}''; RETURN NULL; END';
            CREATE CONSTRAINT TRIGGER at_commit AFTER INSERT ON bookings INITIALLY DEFERRED
                FOR EACH ROW EXECUTE FUNCTION require_role()""",
    )
    catch_up(db, lambda db, event: (db.execute(f"SET LOCAL ROLE {role}"), insert(db, event)))
    assert definition(open_db)["filled"] == ["bookings"]


@only_postgres
def test_user_who_may_not_create_the_checkpoint_table_gets_its_statement(catch_up, role, open_db, db):
    (schema,) = run_sql(open_db, "SELECT current_schema()")
    run_sql(open_db, f"REVOKE CREATE ON SCHEMA {schema} FROM {role}")
    db.execute(f"SET ROLE {role}")
    db.commit()
    with pytest.raises(ProjectionError, match="may not create") as raised:
        catch_up(db, pytest.fail)
    run_sql(open_db, str(raised.value).partition("migrations: ")[2])
    run_sql(open_db, f"GRANT SELECT, INSERT, UPDATE ON sierradb_read_models TO {role}")
    catch_up(db, insert)
    assert bookings(open_db) == [0, 1]


@only_postgres
def test_row_security_may_depend_on_the_handler(catch_up, book, role, open_db, db):
    def handle(db, event):
        db.execute("SET LOCAL app.tenant = 1")
        insert(db, event)

    run_sql(open_db, "ALTER TABLE bookings ENABLE ROW LEVEL SECURITY")
    run_sql(open_db, "CREATE POLICY own ON bookings USING (version * 0 + 1 = current_setting('app.tenant')::int)")
    db.execute(f"SET ROLE {role}")
    db.commit()
    for _ in range(2):
        catch_up(db, handle)
        book()
    assert bookings(open_db) == [0, 1, 2]

    db.execute("SET app.tenant = 1; DELETE FROM sierradb_read_models")
    db.commit()
    with pytest.raises(ProjectionError, match="applied twice"):
        catch_up(db, handle)
    assert db.info.transaction_status == psycopg.pq.TransactionStatus.IDLE


@only_postgres
def test_schema_that_is_dropped_meanwhile_does_not_hide_a_lost_checkpoint(catch_up, open_db, db, monkeypatch):
    list_schemas = PostgresDialect.all_checkpoint_schemas

    async def list_with_dropped_schema(dialect):
        return ["dropped", *await list_schemas(dialect)]

    monkeypatch.setattr(PostgresDialect, "all_checkpoint_schemas", list_with_dropped_schema)
    run_sql(open_db, "INSERT INTO bookings VALUES (0)")
    with pytest.raises(ProjectionError, match="applied twice"):
        catch_up(db, insert)


def secure(open_db, db, role):
    """Hides all bookings from `db`, unless it sets the tenant."""
    run_sql(open_db, f"GRANT ALL ON bookings TO {role}; ALTER TABLE bookings ENABLE ROW LEVEL SECURITY")
    run_sql(open_db, "CREATE POLICY own ON bookings USING (current_setting('app.tenant', true) = 'acme')")
    db.execute(f"SET ROLE {role}")
    db.commit()


def insert_as_tenant(db, event):
    db.execute("SET LOCAL app.tenant = 'acme'")
    insert(db, event)


@only_postgres
@pytest.mark.parametrize("is_partitioned", [False, True])
def test_lost_checkpoint_never_doubles_hidden_rows(store, stream, catch_up, role, open_db, db, is_partitioned):
    if is_partitioned:
        run_sql(open_db, f"DROP TABLE bookings; {CREATE} PARTITION BY LIST (version)")
        run_sql(open_db, "CREATE TABLE part PARTITION OF bookings DEFAULT")
    secure(open_db, db, role)
    with pytest.raises(ProjectionError, match="ZeroDivisionError"):  # leaves a dead row
        catch_up(db, lambda db, event: (insert_as_tenant(db, event), 1 / 0))
    catch_up(db, insert_as_tenant)
    run_sql(open_db, "DROP TABLE sierradb_read_models")
    for _ in range(2):
        with pytest.raises(ProjectionError, match="hidden.*applied twice"):
            catch_up(db, insert_as_tenant)
    store.reset("bookings", db, lambda db: db.execute("TRUNCATE bookings"), tables=TABLES, filter=booked(stream))
    catch_up(db, insert_as_tenant)
    assert bookings(open_db) == [0, 1]


@only_postgres
def test_hidden_rows_may_belong_to_another_read_model(store, stream, catch_up, role, open_db, db):
    secure(open_db, db, role)
    catch_up(db, insert_as_tenant)
    store.project("other", db, insert_as_tenant, booked(stream), tables=TABLES, until_caught_up=True)
    assert bookings(open_db) == [0, 0, 1, 1]


def test_mistakes(connect, server):
    valid = {"name": "bookings", "db": print, "handler": insert, "filter": booked("order-"), "tables": TABLES}
    for mistake, message in [
        ({"filter": Filter(prefixes=["order-"])}, r"pass Filter\(names="),
        ({"filter": Filter(names=["$erased"])}, r"pass Filter\(names="),
        ({"tables": []}, "pass tables="),
        ({"tables": None}, "must be a list"),
        ({"tables": "bookings"}, "must be a list"),
        ({"tables": ["a.b.c"]}, "must list names"),
        ({"tables": [7]}, "must list names"),
        ({"name": "$definition:bookings"}, "must not start with"),
    ]:
        with pytest.raises((TypeError, ValueError), match=message):
            connect(server.url).project(**valid | mistake)
