"""Uses the installed package against three nodes, and against mocks that fail in chosen ways."""

import http.client
import itertools
import math
import multiprocessing
import os
import signal
import socket
import ssl
import subprocess
import sys
import threading
import time
import unittest
import warnings
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from datetime import datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any
from unittest import mock
from urllib.request import urlopen
from uuid import uuid4

from ringmaster_client import Client, RingmasterError, Worker

import api

NODES, CONTROL, TOKEN = os.environ["NODES"].split(","), os.environ["CONTROL"], os.environ["TOKEN"]
TIMEOUT, BIG, ONE = 240, 2**63 - 1, api.AddRequest(delta=1)

Response = Callable[[], bytes]


def control(path: str) -> str:
    with urlopen(CONTROL + path, timeout=TIMEOUT) as response:
        return str(response.read().decode())


def terminating(method: Callable[..., None], completes: bool) -> Callable[..., None]:
    """Returns a method that gets SIGTERM at its end if it completes, and otherwise at its start."""

    def wrapper(*args: object) -> None:
        if completes:
            method(*args)
        signal.raise_signal(signal.SIGTERM)

    return wrapper


class ClientTest(unittest.TestCase):
    def setUp(self) -> None:
        self.client = self.enterContext(Client(NODES, token=TOKEN, timeout=TIMEOUT))

    def error_of(self, call: Callable[[], object]) -> RingmasterError:
        with self.assertRaises(RingmasterError) as caught:
            call()
        return caught.exception

    def serve(self, *responses: Response) -> tuple[Client, list[str]]:
        """Returns a client of a server that gives each response once, and the idempotency keys that the server gets."""
        keys: list[str] = []

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                self.rfile.read(int(self.headers["Content-Length"]))
                keys.append(self.headers["Idempotency-Key"])
                self.wfile.write(responses[len(keys) - 1]())

        server = self.enterContext(HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        return self.enterContext(Client([f"127.0.0.1:{server.server_port}"], timeout=math.inf)), keys

    def test_values_keep_their_types(self) -> None:
        key = "python: café 100%/?#"
        sent = api.StateKinds(
            plain_int64=-BIG - 1, plain_uint64=2**64 - 1, plain_bytes=b"\0\xff>", plain_enum="COLOR_RED", optional_sint64=0,
            repeated_float=[0.5, -math.inf], to_bytes={"a": b"1"}, from_int64={BIG: api.Leaf(text="\n", number=BIG)},
            flags=api.Flags(names={True: "yes", False: "no"}), oneof_message=api.StateKinds(repeated_fixed64=[BIG, 7]),
        )
        self.assertEqual(self.client.call(api.echo.kinds, key, sent), sent)
        self.assertEqual(self.client.call(api.echo.set, "..", BIG), BIG)
        self.assertEqual(self.client.call(api.echo.get, "..", max_lag=0.001), BIG)
        self.assertEqual(self.client.call(api.echo.value, key, {"a": [1, "2", None]}), {"a": [1, "2", None]})
        self.assertEqual(self.client.call(api.echo.value, key, {"a": b"a"}), {"a": "YQ=="})
        self.assertEqual(self.client.call(api.echo.bytes, key, b"\xfe"), b"\xfe")
        call = api.Call(payload=b"1", question=api.Question(list=api.ListActors(prefix="a")))
        self.assertEqual(self.client.call(api.echo.list, key, call), call)

    def test_mistakes_do_not_run(self) -> None:
        add, anonymous = api.counter.add, self.enterContext(Client(NODES))
        calls: list[tuple[str, Callable[[], object]]] = [
            ("invalid", lambda: self.client.call(add, "a", api.Leaf())),  # type: ignore[misc]
            ("invalid", lambda: self.client.call(add, None)),  # type: ignore[arg-type]
            ("invalid", lambda: self.client.call(add, "\ud800")),
            ("invalid", lambda: self.client.call(add, "a", api.AddRequest(delta=2**63))),
            ("invalid", lambda: self.client.call(add, "a", idempotency_key="é")),
            ("invalid", lambda: self.client.call(api.echo.value, "a", {"id": 2**53 + 1})),
            ("unauthenticated", lambda: anonymous.call(add, "a")),
        ]
        for code, call in calls:
            error = self.error_of(call)
            self.assertEqual((error.code, error.outcome), (code, "not_run"), error)
        for _ in range(2):
            self.assertEqual(self.client.call(add, "python-big", api.AddRequest(delta=BIG), idempotency_key="once").value, BIG)
        error = self.error_of(lambda: self.client.call(add, "python-big", ONE))
        self.assertEqual((error.outcome, error.rejection and error.rejection.code), ("rejected", "overflow"))

    def test_times_and_durations(self) -> None:
        moment: Any = datetime.fromisoformat("2027-01-02T16:04:05.250+01:00")
        duration: Any = timedelta(seconds=-1.5)
        self.assertEqual(self.client.call(api.echo.time, "a", moment), "2027-01-02T15:04:05.250Z")
        self.assertEqual(self.client.call(api.echo.duration, "a", duration), "-1.500s")

    def test_uuids_are_keys(self) -> None:
        key: Any = uuid4()
        for form in (key, str(key)):
            self.assertEqual(self.client.call(api.counter.add, form, ONE, idempotency_key=form).value, 1)
            self.assertEqual(self.client.read_together([api.counter.get.of(form)]), [api.Count(value=1)])

    def test_the_json_of_another_server_is_no_reply(self) -> None:
        client, _ = self.serve(lambda: b'HTTP/1.0 200 OK\r\n\r\n{"status": "ok"}', lambda: b'HTTP/1.0 200 OK\r\n\r\n{"value": "1"}')
        error = self.error_of(lambda: client.call(api.counter.add, "a"))
        self.assertEqual((error.code, error.outcome), ("bad_response", "unknown"))
        self.assertEqual(client.call(api.counter.add, "a").value, 1)  # a gateway may drop the node's headers

    def on_signal(self, handler: Callable[[], object]) -> Callable[[], None]:
        """Returns a function that interrupts the main thread with a handler."""
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, lambda *_: handler()))
        main = threading.get_ident()
        return lambda: signal.pthread_kill(main, signal.SIGUSR1)

    def test_the_timeout_of_a_signal_handler_ends_a_call(self) -> None:
        raised = threading.Event()

        def alarm() -> None:
            raised.set()
            raise TimeoutError("the caller's own limit")

        def interrupt_the_caller() -> bytes:
            interrupt()
            raised.wait(TIMEOUT)
            return b""

        interrupt = self.on_signal(alarm)
        client, _ = self.serve(interrupt_the_caller, lambda: b"HTTP/1.0 200 OK\r\n\r\n{}")
        self.assertRaisesRegex(TimeoutError, "own limit", client.call, api.counter.add, "a")

    def test_a_signal_handler_uses_the_client(self) -> None:
        def call_and_close() -> None:
            self.client.call(api.echo.get, "none")
            self.client.close()

        def interrupt_once(connection: socket.socket) -> bool:
            readable.side_effect = lambda _: False
            interrupt()
            return False

        interrupt = self.on_signal(call_and_close)
        self.client.call(api.echo.set, "signal", 1)
        with mock.patch("ringmaster_client._transport.is_readable", side_effect=interrupt_once) as readable:
            self.assertEqual(self.client.call(api.echo.get, "signal"), 1)

    def test_an_interrupted_live_query_loses_no_part_of_an_event(self) -> None:
        readline = http.client.HTTPResponse.readline

        def interrupt_after_the_name(response: http.client.HTTPResponse) -> bytes:
            line = readline(response)
            if line.startswith(b"event: rejected"):
                raise KeyboardInterrupt
            return line

        with self.client.follow(api.echo.get, "interrupted") as numbers:
            next(numbers)
            self.client.call(api.echo.set, "interrupted", -1)
            with mock.patch("http.client.HTTPResponse.readline", interrupt_after_the_name):
                self.assertRaises(KeyboardInterrupt, next, numbers)
            self.assertEqual(self.error_of(lambda: next(numbers)).code, "rejected")

    def test_closing_covers_the_connection_of_a_call_in_flight(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor() as pool:
            with Client([f"127.0.0.1:{server.getsockname()[1]}"], timeout=TIMEOUT) as client:
                call = pool.submit(lambda: client.call(api.echo.get, "a"))
                connection = self.enterContext(server.accept()[0])
                connection.settimeout(TIMEOUT)
                request = self.enterContext(connection.makefile("rb"))
                request.readline()
            connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\n\r\n7")
            self.assertEqual(call.result(TIMEOUT), 7)
            self.assertTrue(request.read().endswith(b"{}"))  # returns when the client has closed the connection

    def test_the_child_of_a_worker_is_no_worker(self) -> None:
        subprocess.run([sys.executable, "forking_worker.py"], check=True, timeout=TIMEOUT)

    def test_a_worker_stops_while_it_starts(self) -> None:
        self.addCleanup(signal.signal, signal.SIGTERM, signal.getsignal(signal.SIGTERM))
        for owner, name in [(socket.socket, "listen"), (threading.Thread, "start")]:
            for completes in [False, True]:
                with self.subTest(name, completes=completes), mock.patch.object(owner, name, terminating(getattr(owner, name), completes)):
                    try:
                        Worker(os.environ["WORKER_SECRET"]).serve("127.0.0.1", 0)
                    except KeyboardInterrupt:  # it would end all tests
                        self.fail("the signal's exception escaped")

    def test_tls_is_never_ignored(self) -> None:
        tls = ssl.create_default_context()
        self.assertRaisesRegex(ValueError, "not encrypted", Client, NODES, tls=tls)
        client = Client([NODES[0].removeprefix("http://")], token=TOKEN, tls=tls, timeout=0.2)
        self.assertIn("no answer from https://", self.error_of(lambda: client.call(api.echo.get, "a")).message)

    def test_an_untrusted_node_has_run_nothing(self) -> None:
        client = self.enterContext(Client([os.environ["UNTRUSTED"]], timeout=1))
        self.assertEqual(self.error_of(lambda: client.call(api.counter.add, "a", ONE)).outcome, "not_run")

    def test_a_worker_listens_on_ipv6(self) -> None:
        try:
            socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        except OSError:
            self.skipTest("this machine has no IPv6")
        with Worker(os.environ["WORKER_SECRET"]).server("::1", 0) as server:
            self.assertEqual(server.server_address[0], "::1")

    def test_no_retry_after_the_hour_of_deduplication(self) -> None:
        def sleep_for_an_hour() -> bytes:
            self.enterContext(mock.patch("time.time", return_value=time.time() + 3600))
            return b""

        client, keys = self.serve(sleep_for_an_hour)
        self.assertEqual((self.error_of(lambda: client.call(api.counter.add, "a")).outcome, len(keys)), ("unknown", 1))

    def test_tickets_are_renewed(self) -> None:
        tickets = itertools.chain(["not a token", "revoked"], (control("/ticket/cat/2") for _ in itertools.count()))
        renewed = threading.Event()

        def ticket() -> str:
            renewed.set()
            return next(tickets)

        cat = self.enterContext(Client(NODES, token=ticket, timeout=TIMEOUT))
        self.client.call(api.counter.add, "cathy/1", ONE)
        cat.call(api.counter.add, "cat/1", ONE)
        self.assertEqual([actor.key for actor in cat.list(api.counter.kind)], ["cat/1"])
        self.assertEqual(self.error_of(lambda: next(cat.follow(api.counter.get, "cathy/1"))).code, "forbidden")
        with ThreadPoolExecutor() as pool, cat.follow(api.counter.get, "cat/1") as counts:
            self.assertEqual(next(counts).value, 1)
            renewed.clear()
            second = pool.submit(lambda: next(counts))
            self.assertTrue(renewed.wait(TIMEOUT))
            self.client.call(api.counter.add, "cat/1", ONE)
            self.assertEqual(second.result(TIMEOUT), api.Count(value=2))
            rest = pool.submit(lambda: list(counts))
        self.assertEqual(rest.result(TIMEOUT), [])

    def test_lists_and_reads_of_one_moment(self) -> None:
        keys = [f"sheet/{i}" for i in range(229, 99, -1)]
        for key in keys:
            self.client.call(api.echo.set, key, BIG)
        listed = self.client.list(api.echo.kind, prefix="sheet/", descending=True, states=True)
        self.assertEqual([(actor.key, actor.state) for actor in listed], [(key, BIG) for key in keys])
        self.assertEqual(self.client.read_together([api.echo.get.of(keys[0]), api.echo.get.of("none")]), [BIG, 0])

    def test_workflows(self) -> None:
        run = self.client.workflow(api.job.workflow, "python-1")
        self.assertEqual(self.error_of(run.result).outcome, "rejected")
        self.assertEqual(run.start(api.Leaf(text="a", number=BIG - 1)).waiting, ["approval"])
        self.assertEqual(self.error_of(lambda: run.result(timeout=0.05)).code, "timeout")
        run.signal(api.job.approve, 1)
        self.assertEqual(run.result(), api.Leaf(text="a", number=BIG))
        self.assertEqual(run.status().result, run.result())

        steps = self.client.workflow(api.steps.workflow, "python-2")
        steps.start(3)
        self.assertEqual(steps.result(), 3)

        canceled = self.client.workflow(api.job.workflow, "python-3")
        canceled.start(api.Leaf())
        canceled.cancel("changed my mind")
        error = self.error_of(canceled.result)
        self.assertEqual((error.code, error.rejection and error.rejection.code), ("run_failed", "canceled"))

    def test_a_live_query_continues_after_a_rejection(self) -> None:
        with self.client.follow(api.echo.get, "python-live") as numbers:
            self.assertEqual(next(numbers), 0)
            for number, code in ((-1, "rejected"), (-2, "failed")):
                self.client.call(api.echo.set, "python-live", number)
                self.assertEqual(self.error_of(lambda: next(numbers)).code, code)
            self.client.call(api.echo.set, "python-live", BIG)
            self.assertEqual(next(numbers), BIG)

    def test_another_thread_closes_a_live_query(self) -> None:
        with ThreadPoolExecutor() as pool:
            for _ in range(100):
                with self.client.follow(api.echo.get, "none") as numbers:
                    next(numbers)
                    rest = pool.submit(lambda: list(numbers))
                    self.client.call(api.echo.get, "none")  # lets the other thread start to read
                self.assertEqual(rest.result(TIMEOUT), [])

    def in_children(self, count: int, function: Callable[[int], object]) -> None:
        """Runs a function in several forked processes at once."""
        children = [multiprocessing.get_context("fork").Process(target=function, args=(i,), daemon=True) for i in range(count)]
        with warnings.catch_warnings():
            warnings.simplefilter("ignore", DeprecationWarning)  # Python 3.12 warns of a fork with threads
            for child in children:
                child.start()
        for child in children:
            child.join(TIMEOUT)
            self.assertEqual(child.exitcode, 0)

    def test_forked_processes_get_their_own_replies(self) -> None:
        def use(child: int) -> None:
            with self.client, numbers:
                self.assertEqual(next(numbers), 1)
                for number in range(100 * child, 100 * child + 25):
                    self.assertEqual(self.client.call(api.echo.set, f"fork/{child}", number), number)

        with self.client.follow(api.echo.get, "fork") as numbers:
            self.assertEqual(next(numbers), 0)
            self.client.call(api.echo.set, "fork", 1)
            self.in_children(4, use)
            self.assertEqual((next(numbers), self.client.call(api.echo.get, "fork")), (1, 1))

    def test_fork_while_a_thread_renews_the_token(self) -> None:
        renewing, forked = threading.Event(), threading.Event()

        def token() -> str:
            if not renewing.is_set():
                renewing.set()
                forked.wait(TIMEOUT)
            return TOKEN

        with Client(NODES, token=token, timeout=TIMEOUT) as client, ThreadPoolExecutor() as pool:
            call = pool.submit(lambda: client.call(api.echo.get, "none"))
            renewing.wait(TIMEOUT)
            self.in_children(1, lambda _: client.call(api.echo.get, "none"))
            forked.set()
            self.assertEqual(call.result(TIMEOUT), 0)

    def test_commands_under_kills_take_effect_once(self) -> None:
        commands, keys, numbers = int(os.environ["COMMANDS"]), [f"python/{i}" for i in range(20)], itertools.count(1)
        per_key, per_round = commands // len(keys), commands // 10 * 3
        restarts: list[Future[Any]] = []

        def add(key: str) -> None:
            for want in range(1, per_key + 1):
                node, sent = divmod(next(numbers), per_round)
                if sent == per_round - 40:
                    restarts.append(pool.submit(control, f"/restart/{node}"))
                if per_round / 2 <= sent < per_round - 40 and restarts:  # the cluster is whole, and under load again, before a kill
                    restarts[-1].result()
                self.assertEqual(self.client.call(api.counter.add, key, ONE).value, want)

        with ThreadPoolExecutor(len(keys) + 2) as pool, self.client.follow(api.counter.get, keys[0]) as counts:
            seen = pool.submit(lambda: list(itertools.takewhile(lambda value: value < per_key, (count.value for count in counts))))
            list(pool.map(add, keys))
            self.assertEqual(seen.result(TIMEOUT), sorted(set(seen.result())))
        self.assertEqual(len([restart.result() for restart in restarts]), 3)
        self.assertEqual({count.value for count in self.client.read_together([api.counter.get.of(key) for key in keys])}, {per_key})


def load_tests(loader: unittest.TestLoader, tests: unittest.TestSuite, pattern: str | None) -> unittest.TestSuite:
    """Adds the tests of presence, which import this file."""
    import presence_test

    return unittest.TestSuite([loader.loadTestsFromModule(presence_test), tests])
