"""Forks while a worker serves, as a task with a pool of processes does. The child must not act as the worker."""

import multiprocessing
import os
import signal
import socket
import threading
import time

from ringmaster_client import Worker

with socket.create_server(("127.0.0.1", 0)) as unused:
    address = unused.getsockname()
context = multiprocessing.get_context("fork")
started = context.Event()


def work() -> None:
    started.set()
    time.sleep(3600)


def listens() -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(address) == 0


def fork_and_stop() -> None:
    while not listens():
        time.sleep(0.01)
    with socket.create_connection(address) as connection:
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        while connection.recv(1024):  # the worker serves
            pass
    child.start()
    started.wait()
    os.kill(os.getpid(), signal.SIGTERM)


child = context.Process(target=work, daemon=True)
threading.Thread(target=fork_and_stop).start()
Worker(os.environ["WORKER_SECRET"]).serve(*address)
assert not listens(), "the child keeps the worker's port open"
child.terminate()
child.join()
assert child.exitcode == -signal.SIGTERM, f"the child has handled SIGTERM, and exited with {child.exitcode}"
