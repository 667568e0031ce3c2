"""Shows each feature of a call with the standard library alone. Usage: tour_http.py HOST:PORT"""

import json
import sys
import uuid
from urllib.error import HTTPError
from urllib.parse import quote
from urllib.request import Request, urlopen

customer = str(uuid.uuid4())


def post(method, message, headers):
    headers = {"Request-Timeout": "60s", **headers}
    with urlopen(Request(f"http://{sys.argv[1]}/shop.{method}", json.dumps(message).encode(), headers)) as response:
        return json.load(response), response.headers


def add(label, quantity, headers):
    try:
        cart, receipt = post("CartService/AddItem", {"customer": customer, "product": "tea", "quantity": quantity}, headers)
    except HTTPError as error:
        print(f"{label}:", json.load(error)["code"], error.headers["Actor-Rejection"] or error.headers["Actor-Code"])
        return error.headers
    print(f"{label}:", cart["items"]["tea"], "replayed" if receipt["Actor-Replayed"] else "new")
    return receipt


index = add("command", 2, {"Idempotency-Key": "a"})["Actor-Index"]
add("retry", 2, {"Idempotency-Key": "a"})
add("same key, other request", 3, {"Idempotency-Key": "a"})
add("rejection", -1, {})
add("outcome", 2, {"Idempotency-Key": "a", "Outcome": "resolve"})
add("outcome of a lost command", 2, {"Idempotency-Key": "b", "Outcome": "resolve"})
add("its late arrival", 2, {"Idempotency-Key": "b"})

cart, headers = post("CartService/GetCart", {"customer": customer}, {"Read": f"stale; max-lag=1m; min-index={index}"})
print("stale read:", cart["items"]["tea"], "lag", headers["Actor-Lag"])

sales, _ = post("ProductService/GetSales", {}, {"Product-Id": quote("café 100%")})
print("key in a header:", sales["sold"])
