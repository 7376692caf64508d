from contextlib import suppress

from sierradb import Event, Filter, NewEvent, Store, Transaction


def place(tx: Transaction, order: str) -> None:
    if not tx.read(order):
        tx.append(order, NewEvent("OrderPlaced", {"total": 12}))


def pay(tx: Transaction, order: str) -> str:
    if [event.name for event in tx.read(order)] != ["OrderPlaced"]:
        return "the order is not open"
    tx.append(order, NewEvent("OrderPaid"))
    return "paid"


def send_receipt(event: Event) -> None:
    print("receipt for", event.stream, flush=True)


with Store.connect("redis://127.0.0.1:9090") as store, suppress(KeyboardInterrupt):
    # Decide: however many processes try, the order is paid once.
    store.decide(place, "order-17")
    print(store.decide(pay, "order-17"))
    print(store.decide(pay, "order-17"))

    # Follow: build a read model from the events of all orders.
    statuses = {}
    for page in store.follow(filter=Filter(prefixes=["order-"])):
        for event in page.events:
            statuses[event.stream] = event.name
        if page.caught_up:
            break
    print(statuses)

    # Work: handle each payment at least once, until you press Ctrl-C.
    store.work("receipts", handler=send_receipt, filter=Filter(names=["OrderPaid"]))
