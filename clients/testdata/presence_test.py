"""Joins actors at three nodes, directly and through a proxy that watches the WebSockets."""

import contextlib
import io
import itertools
import multiprocessing
import select
import socket
import socketserver
import subprocess
import sys
import threading
import unittest
import warnings
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from unittest import mock
from urllib.parse import urlsplit

from ringmaster_client import Client, Received, RingmasterError
from ringmaster_client._inbox import Inbox

import api
from client_test import NODES, TIMEOUT, TOKEN, control
from presence_guide import show_notices

ROOM, CURSOR, NOTICE = api.room.presence, api.room.cursor_broadcast, api.room.notice_broadcast
PONG = b"\x8a"


class Proxy(socketserver.ThreadingTCPServer):
    """Passes connections to one node."""

    daemon_threads = True

    def __init__(self, node: str) -> None:
        super().__init__(("127.0.0.1", 0), Relay)
        self.node = urlsplit(node)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        # Changes what the node sends.
        self.edit: Callable[[bytes], bytes] = lambda data: data
        self.refuses = False
        self.clients: list[socket.socket] = []
        self.joins = threading.Semaphore(0)
        self.renewed, self.ponged = threading.Event(), threading.Event()

    def cut(self) -> None:
        self.refuses = True
        for client in self.clients:
            with contextlib.suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)


class Relay(socketserver.BaseRequestHandler):
    server: Proxy

    def handle(self) -> None:
        proxy, hellos = self.server, 0
        proxy.clients.append(self.request)
        with contextlib.suppress(OSError), socket.create_connection((proxy.node.hostname, proxy.node.port or 80)) as node:
            while not proxy.refuses:
                source = select.select([self.request, node], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data:
                    return
                if source is node:
                    self.request.sendall(proxy.edit(data))
                else:
                    node.sendall(data)
                hellos += data.count(b'"hello"')  # the client's frames are masked
                if hellos > 1:
                    proxy.renewed.set()
                if b'"joined"' in data:
                    proxy.joins.release()
                if data.startswith(PONG):
                    proxy.ponged.set()


class PresenceTest(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(Client(NODES, token=TOKEN, timeout=TIMEOUT))
        self.key = "open/" + self.id()

    def proxy(self, node: int) -> Proxy:
        proxy = self.enterContext(Proxy(NODES[node]))
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        self.addCleanup(proxy.shutdown)
        return proxy

    def client_at(self, *urls: str, token: str | Callable[[], str] = TOKEN) -> Client:
        return self.enterContext(Client(urls, token=token, timeout=TIMEOUT))

    @contextlib.contextmanager
    def fails(self, code: str) -> Iterator[None]:
        with self.assertRaises(RingmasterError) as caught:
            yield
        self.assertEqual(caught.exception.code, code)

    def expect_log(self, expected: str) -> None:
        with self.client.follow(api.room.log, self.key, timeout=TIMEOUT) as logs:
            self.assertEqual(next(log for log in logs if log.count(" ") >= expected.count(" ")), expected)

    def test_members_exchange_broadcasts(self) -> None:
        client, cursor = self.client_at(NODES[0]), api.Leaf(text="é", number=2**63 - 1)
        with client.join(ROOM, self.key) as first, client.join(ROOM, self.key) as second:
            self.assertTrue(first.connected)
            self.assertFalse(first.wait(0))
            first.broadcast(CURSOR, cursor)
            for member in first, second:
                self.assertEqual(next(member.broadcasts(NOTICE, CURSOR, timeout=TIMEOUT)), Received("Cursor", cursor, first.id, "admin"))
            with self.fails("timeout"):
                next(first.broadcasts(CURSOR, timeout=0.01))
            with self.fails("forbidden"):
                first.broadcast(NOTICE, "only the actor may")
            with self.fails("too_large"):
                first.broadcast(CURSOR, api.Leaf(text="x" * 5000))
        self.assertTrue(first.wait(TIMEOUT))
        self.assertFalse(first.connected)
        self.assertEqual(list(first.broadcasts(CURSOR)), [])
        self.expect_log("+admin +admin -admin:CLOSED -admin:CLOSED ")

    def test_the_manual(self) -> None:
        client = self.client_at(NODES[0])
        with client.join(ROOM, "lobby") as other, contextlib.redirect_stdout(io.StringIO()) as out, ThreadPoolExecutor() as pool:
            showing = pool.submit(show_notices, client)
            sender = next(other.broadcasts(CURSOR, timeout=TIMEOUT)).client
            while not out.getvalue() and not showing.done():  # a broadcast between nodes may get lost
                client.call(api.room.say, "lobby", api.Leaf(text="closing"))
            client.call(api.room.dismiss, "lobby", sender)
            with self.fails("not_member"):
                showing.result(TIMEOUT)
        self.assertEqual(set(out.getvalue().split()), {"closing"})

    def test_refused_joins(self) -> None:
        with self.fails("rejected"):
            self.client.join(ROOM, self.key, api.Leaf(text="rude"))
        with self.fails("unauthenticated"):
            self.client_at(*NODES, token=lambda: "wrong").join(ROOM, self.key)
        with self.fails("forbidden"):
            self.client_at(*NODES, token=control("/room-ticket/ann/3600")).join(ROOM, "private")
        with self.fails("bad_response"):
            self.client_at(NODES[0] + "/v1/wrong").join(ROOM, self.key)
        proxy = self.proxy(0)
        proxy.cut()
        with self.assertRaises(RingmasterError) as caught:
            self.client_at(proxy.url).join(ROOM, self.key, timeout=0.1)
        self.assertEqual(caught.exception.outcome, "not_run")

    def test_a_member_outlives_its_node_and_answers_pings(self) -> None:
        first, second = self.proxy(0), self.proxy(1)
        second.refuses = True
        with self.client_at(first.url, second.url).join(ROOM, self.key) as member:
            second.refuses = False
            control("/restart/0")
            first.cut()  # or the member could return to its node
            self.assertTrue(second.joins.acquire(timeout=TIMEOUT))
            self.assertTrue(second.ponged.wait(TIMEOUT))
            self.assertFalse(member.wait(0))
            self.expect_log("+admin ")

    def test_a_member_leaves_a_silent_node(self) -> None:
        proxy = self.proxy(0)
        proxy.edit = lambda data: data.replace(b'"heartbeat_ms":5000', b'"heartbeat_ms":  50')
        with self.client_at(proxy.url).join(ROOM, self.key):
            for _ in range(2):
                self.assertTrue(proxy.joins.acquire(timeout=TIMEOUT))
            self.expect_log("+admin ")

    def test_an_ended_membership_is_not_resumed(self) -> None:
        proxy = self.proxy(0)
        with self.client_at(proxy.url).join(ROOM, self.key) as member:
            proxy.cut()
            self.client.call(api.room.dismiss, self.key, member.id)
            with self.client.follow(api.room.members, self.key, timeout=TIMEOUT) as counts:
                self.assertIn(0, counts)
            proxy.refuses = False
            with self.fails("not_member"):
                member.wait(TIMEOUT)
        self.assertEqual(self.client.call(api.room.log, self.key).count("+"), 1)

    def test_tickets_are_renewed_on_the_open_socket(self) -> None:
        proxy = self.proxy(0)
        tickets = itertools.chain(["refused"], itertools.cycle([control(f"/room-ticket/ann/{seconds}") for seconds in (3600, 3700)]))
        self.enterContext(mock.patch("ringmaster_client._credentials._lifetime", return_value=0.2))
        with self.client_at(proxy.url, token=lambda: next(tickets)).join(ROOM, self.key):
            self.assertTrue(proxy.renewed.wait(TIMEOUT))
        self.expect_log("+ann -ann:CLOSED ")

    def test_a_join_outlasts_a_backoff(self) -> None:
        proxy = self.proxy(0)
        refusal = b'{"id":1,"type":"end","error":{"code":"failed","message":"backing off","retry_after_ms":1}}'
        frames = [bytes([0x81, len(refusal)]) + refusal]
        proxy.edit = lambda data: frames.pop() if frames and b'"joined"' in data else data
        with self.client_at(proxy.url).join(ROOM, self.key):
            self.assertEqual(frames, [])

    def test_a_command_is_repeated_only_as_the_same_user(self) -> None:
        self.enterContext(mock.patch("ringmaster_client._credentials._lifetime", return_value=0))

        def say_as_ann_then(user: str) -> None:
            proxy = self.proxy(0)
            errors = [b"HTTP/1.1 502 Bad Gateway\r\nConnection: close\r\nContent-Length: 0\r\n\r\n"]
            proxy.edit = lambda data: errors.pop() if errors else data
            client = self.client_at(proxy.url, token=lambda: control("/room-ticket/" + ("ann/3600" if errors else f"{user}/3700")))
            client.call(api.room.say, self.key, api.Leaf())

        say_as_ann_then("ann")
        with self.assertRaises(RingmasterError) as caught:
            say_as_ann_then("bob")
        self.assertEqual((caught.exception.code, caught.exception.outcome), ("canceled", "unknown"))

    def test_a_forked_process_leaves_the_membership_alone(self) -> None:
        def in_child() -> None:
            self.assertFalse(member.connected)
            self.assertRaises(RuntimeError, member.wait)
            member.close()
            self.client.join(ROOM, self.key).close()

        with self.client.join(ROOM, self.key) as member, warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # Python 3.12 warns of a fork with threads
            child = multiprocessing.get_context("fork").Process(target=in_child, daemon=True)
            child.start()
            child.join(TIMEOUT)
            self.assertEqual(child.exitcode, 0)
            self.expect_log("+admin +admin -admin:CLOSED ")

    def test_unread_broadcasts_displace_only_their_own_type(self) -> None:
        inbox = Inbox()
        for number in range(1026):
            inbox.put({"name": "Cursor" if number else "Notice", "data": number})
        self.assertEqual([inbox.take(["Cursor", "Notice"], 0)["data"] for _ in range(2)], [0, 2])

    def test_only_presence_needs_websockets(self) -> None:
        script = f"""
import sys
sys.modules["websockets"] = None
import api, ringmaster_client
print("imported")
ringmaster_client.Client({NODES}).join(api.room.presence, "none")
"""
        result = subprocess.run([sys.executable, "-c", script], capture_output=True, text=True, timeout=TIMEOUT)
        self.assertEqual(result.stdout, "imported\n")
        self.assertIn("pip install websockets", result.stderr)
