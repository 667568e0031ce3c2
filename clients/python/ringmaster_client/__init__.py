"""Calls Ringmaster's actors and workflows, follows live queries, and runs tasks.

The package is not named ringmaster, because protoc generates a package of that name for gRPC clients.
"""

from ._attempt import Attempt, Canceled, PermanentError
from ._client import Client, Listed, Page
from ._error import Outcome, Rejection, RingmasterError
from ._live import Live
from ._member import Member, Received
from ._run import Failure, Run, RunStatus
from ._tokens import Broadcast, Command, Kind, Presence, Query, Read, Signal, Task, Workflow
from ._worker import Worker

__all__ = [
    "Attempt", "Broadcast", "Canceled", "Client", "Command", "Failure", "Kind", "Listed", "Live", "Member", "Outcome", "Page",
    "PermanentError", "Presence", "Query", "Read", "Received", "Rejection", "RingmasterError", "Run", "RunStatus", "Signal", "Task",
    "Worker", "Workflow",
]
