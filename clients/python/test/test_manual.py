import asyncio
import runpy
from decimal import Decimal
from pathlib import Path
from uuid import uuid4

from sierradb import NewEvent

TOUR = Path(__file__).with_name("tour.py")
SHOP = Path(__file__).parents[3] / "docs" / "examples" / "shop.py"


def test_decisions_of_the_manual(url):
    program = TOUR.read_text(encoding="utf-8")
    prefix = uuid4().hex[:12]
    program = (
        program.replace("redis://127.0.0.1:9090", url).replace("account:{", "manual:{").replace(":{", ":{" + prefix)
    )
    names = {}
    exec(program, names)
    asyncio.run(names["main"]())
    names["test_deposits_add_up"]()
    names["deposit_in_a_trace"]()
    with names["store"] as store:
        assert len(store.read(f"manual:{{{prefix}bob}}")) == 1
        wallet = f"wallet:{{{prefix}ada}}"
        store.append(wallet, NewEvent("Deposited", {"sum": "1.50"}))
        assert store.fold(wallet, dict, names["add_deposit"]) == {"CHF": Decimal(5), "EUR": Decimal("1.50")}


def test_last_step_of_the_tutorial():
    runpy.run_path(str(SHOP))["test_order_is_either_paid_or_expired"]()
