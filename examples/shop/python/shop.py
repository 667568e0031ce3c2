"""Customers fill carts and check out until Ctrl-C. Each command takes effect exactly once.

Usage: shop.py HOST:PORT...
"""

import itertools
import signal
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor

import grpc

from shop_pb2 import AddItemRequest, CheckoutRequest
from shop_pb2_grpc import CartServiceStub

CUSTOMERS = 8
ITEMS = {"tea": 2, "cup": 1}
RETRY_SECONDS = 120
# A broken connection can cause any of the first three.
RETRYABLE = {
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.UNKNOWN,
    grpc.StatusCode.CANCELLED,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.RESOURCE_EXHAUSTED,
}


class Customer:
    def __init__(self, stubs):
        self.name = "customer-" + uuid.uuid4().hex[:8]
        self.stubs = itertools.cycle(stubs)
        self.orders = self.retries = self.replays = 0

    def command(self, method, request):
        """Tries one node after the other, always with the same idempotency key."""
        metadata = [("idempotency-key", str(uuid.uuid4()))]
        give_up = time.monotonic() + RETRY_SECONDS
        for attempt, stub in enumerate(self.stubs):
            try:
                reply, call = getattr(stub, method).with_call(request, metadata=metadata, timeout=5)
            except grpc.RpcError as error:
                if error.code() not in RETRYABLE or time.monotonic() > give_up:
                    raise
                self.retries += 1
                time.sleep(min(0.05 * attempt, 1))
            else:
                self.replays += "actor-replayed" in dict(call.initial_metadata())
                return reply

    def order(self):
        for product, quantity in ITEMS.items():
            self.command("AddItem", AddItemRequest(customer=self.name, product=product, quantity=quantity))
        order = self.command("Checkout", CheckoutRequest(customer=self.name))
        self.orders += 1
        if order.number != self.orders or dict(order.items) != ITEMS:
            raise RuntimeError(f"a command was lost or repeated in order {self.orders}: {order}")


def main(addresses):
    stubs = [CartServiceStub(grpc.insecure_channel(address)) for address in addresses]
    customers = [Customer(stubs) for _ in range(CUSTOMERS)]
    closing, output = threading.Event(), threading.Lock()
    signal.signal(signal.SIGINT, lambda *_: closing.set())

    def visit(customer):
        try:
            while not closing.is_set():
                customer.order()
                with output:
                    print(f"{customer.name} placed order {customer.orders}", flush=True)
        finally:
            closing.set()

    with ThreadPoolExecutor(CUSTOMERS) as pool:
        visits = pool.map(visit, customers)
        while not closing.is_set():
            time.sleep(0.1)  # Python handles signals only while the main thread runs.
        list(visits)  # raises their errors
    print(
        f"{sum(c.orders for c in customers)} orders, {sum(c.retries for c in customers)} retries,",
        f"{sum(c.replays for c in customers)} replies from an earlier attempt",
    )


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(sys.argv[1:])
