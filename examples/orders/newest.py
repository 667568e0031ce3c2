"""Prints the unshipped orders, newest first, with one request for each 20. Usage: newest.py HOST:PORT"""

import json
import sys
from urllib.parse import urlencode
from urllib.request import urlopen

query = {"where": "status in (STATUS_OPEN, STATUS_PAID)", "order": "desc", "states": "true", "limit": 20}
while True:
    with urlopen(f"http://{sys.argv[1]}/v1/actors/purchase?{urlencode(query)}") as response:
        page = json.load(response)
    for order in page["actors"]:
        print(order["key"], order["state"]["status"], order["state"]["cents"])
    if not page["next"]:
        break
    query["after"] = page["next"]
