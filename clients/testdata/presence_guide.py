"""The manual's example of presence. presence_test.py runs it."""

from ringmaster_client import Client

import api


def show_notices(client: Client) -> None:
    with client.join(api.room.presence, "lobby") as member:
        member.broadcast(api.room.cursor_broadcast, api.Leaf(number=3))
        for notice in member.broadcasts(api.room.notice_broadcast):  # raises if the membership is lost
            print(notice.data)
