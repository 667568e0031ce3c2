"""Shows each feature of a call with grpcio. Usage: tour_grpc.py HOST:PORT"""

import sys
import uuid
from urllib.parse import quote

import grpc

from shop_pb2 import AddItemRequest, GetCartRequest, GetSalesRequest
from shop_pb2_grpc import CartServiceStub, ProductServiceStub

channel = grpc.insecure_channel(sys.argv[1])
carts, products = CartServiceStub(channel), ProductServiceStub(channel)
customer = str(uuid.uuid4())


def add(label, quantity, *metadata):
    request = AddItemRequest(customer=customer, product="tea", quantity=quantity)
    try:
        cart, call = carts.AddItem.with_call(request, metadata=metadata, timeout=60)
    except grpc.RpcError as error:
        headers = dict(error.trailing_metadata())
        if "actor-code" not in headers:
            raise
        print(f"{label}:", error.code().name.lower(), headers.get("actor-rejection", headers["actor-code"]))
    else:
        headers = dict(call.initial_metadata())
        print(f"{label}:", cart.items["tea"], "replayed" if "actor-replayed" in headers else "new")
    return headers


receipt = add("command", 2, ("idempotency-key", "a"))
add("retry", 2, ("idempotency-key", "a"))
add("same key, other request", 3, ("idempotency-key", "a"))
add("rejection", -1)
add("outcome", 2, ("idempotency-key", "a"), ("outcome", "resolve"))
add("outcome of a lost command", 2, ("idempotency-key", "b"), ("outcome", "resolve"))
add("its late arrival", 2, ("idempotency-key", "b"))

read = f"stale; max-lag=1m; min-index={receipt['actor-index']}"
cart, call = carts.GetCart.with_call(GetCartRequest(customer=customer), metadata=[("read", read)], timeout=60)
print("stale read:", cart.items["tea"], "lag", dict(call.initial_metadata())["actor-lag"])

sales = products.GetSales(GetSalesRequest(), metadata=[("product-id", quote("café 100%"))], timeout=60)
print("key in a header:", sales.sold)
