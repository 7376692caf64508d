import asyncio
from pathlib import Path
from uuid import uuid4

TOUR = Path(__file__).with_name("tour.py")


def test_decisions_of_the_manual(url):
    program = TOUR.read_text(encoding="utf-8")
    prefix = uuid4().hex[:12]
    program = (
        program.replace("redis://127.0.0.1:9090", url).replace("account:{", "manual:{").replace(":{", ":{" + prefix)
    )
    names = {}
    exec(program, names)
    asyncio.run(names["main"]())
    with names["store"] as store:
        assert len(store.read(f"manual:{{{prefix}bob}}")) == 1
