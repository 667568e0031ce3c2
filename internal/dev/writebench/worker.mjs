// The worker of worker.go, which puts the package and the types beside it.
import { createServer } from "node:http";
import { worker } from "@ringmaster/client/worker";
import { api } from "./api.mjs";

const [host, port] = process.env.WORKER_ADDRESS.split(":");
createServer(worker(api, process.env.WORKER_SECRET, { steps: { Increment: (count) => count + 1 } })).listen(Number(port), host);
