"""Customers fill carts and check out until Ctrl-C. Each command takes effect exactly once.

Usage: shop.py HOST:PORT...
"""

import signal
import sys
import threading
import uuid
from concurrent.futures import ThreadPoolExecutor

from ringmaster_client import Client

import api

CUSTOMERS = 8
ITEMS = {"tea": 2, "cup": 1}

closing, output = threading.Event(), threading.Lock()


def visit(client: Client) -> int:
    """Places orders for one customer, and returns their number."""
    customer, orders = "customer-" + uuid.uuid4().hex[:8], 0
    try:
        while not closing.is_set():
            for product, quantity in ITEMS.items():
                client.call(api.cart.add_item, customer, api.AddItemRequest(product=product, quantity=quantity))
            order = client.call(api.cart.checkout, customer)
            orders += 1
            if order.number != orders or order.items != ITEMS:
                raise RuntimeError(f"a command was lost or repeated in order {orders}: {order}")
            with output:
                print(f"{customer} placed order {orders}", flush=True)
    finally:
        closing.set()
    return orders


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    signal.signal(signal.SIGINT, lambda *_: closing.set())
    with Client(sys.argv[1:], timeout=120) as shop, ThreadPoolExecutor(CUSTOMERS) as pool:
        visits = pool.map(visit, [shop] * CUSTOMERS)
        while not closing.wait(0.1):
            pass  # Python handles signals only while the main thread runs
        print(sum(visits), "orders")
