import asyncio
import re
import sqlite3
import threading
from pathlib import Path
from uuid import uuid4

PAGE = Path(__file__).parents[3] / "docs/develop/python.md"


def test_decisions_of_the_manual(url):
    program = "\n".join(re.findall(r"```python\n(.*?)```", PAGE.read_text(encoding="utf-8"), re.DOTALL))
    prefix = uuid4().hex[:12]
    program = (
        program.replace("redis://127.0.0.1:9090", url).replace("account:{", "manual:{").replace(":{", ":{" + prefix)
    )
    names = {"sqlite3": sqlite3, "threading": threading}
    exec(program, names)
    asyncio.run(names["main"]())
    with names["store"] as store:
        assert len(store.read(f"manual:{{{prefix}bob}}")) == 1
