"""Fills 1,000 carts over one stream of calls. Usage: bulk.py HOST:PORT"""

import queue
import sys
import uuid

import grpc

from ringmaster.batch_pb2 import Call, StreamRequest
from ringmaster.batch_pb2_grpc import BatchServiceStub
from shop_pb2 import AddItemRequest, Cart

CARTS, IN_FLIGHT = 1000, 256
run = uuid.uuid4().hex


def add_item(number):
    customer = f"{run}-{number}"
    request = AddItemRequest(customer=customer, product="tea", quantity=-1 if number == 7 else 2)
    return Call(
        id=number, kind="cart", key=customer, method="AddItem", payload=request.SerializeToString(),
        idempotency_key="first item", timeout_ms=60_000,
    )


requests: queue.SimpleQueue[StreamRequest] = queue.SimpleQueue()
sent, tea = 0, 0


def send(count):
    """Sends the next calls in one message, and closes the client's side after the last."""
    global sent
    numbers = range(sent, min(sent + count, CARTS))
    sent = numbers.stop
    requests.put(StreamRequest(calls=map(add_item, numbers)) if numbers else None)


send(IN_FLIGHT)
for response in BatchServiceStub(grpc.insecure_channel(sys.argv[1])).Stream(iter(requests.get, None)):
    send(len(response.results))
    for result in response.results:
        if result.HasField("error"):
            print(f"call {result.id}:", result.error.code, result.error.rejection.code)
        else:
            tea += Cart.FromString(result.payload).items["tea"]
print("tea in all carts:", tea)
