// The text of a request says what to do; see workers_test.go.
import { once } from "node:events";
import { createServer } from "node:http";
import { connect } from "@ringmaster/client";
import { PermanentError, worker } from "@ringmaster/client/worker";
import { api } from "./api.js";

const { NODES = "", TOKEN, NODE_WORKER = "", WORKER_SECRET = "" } = process.env;
const client = connect(api, { nodes: NODES.split(","), token: TOKEN });
const failedTasks = new Set<string>();

const tasks = worker(api, [btoa("the secret of last year, 32 bytes"), WORKER_SECRET], {
  job: {
    async Node({ text, number }, task) {
      const counter = client.actor("counter", task.key);
      if (text === "permanent") throw new PermanentError("never");
      if (text === "reject") throw new PermanentError("no money", "declined");
      while (text === "call") await counter.call("Add", { delta: number });
      if (text === "resume" && task.lastReport === undefined) {
        failedTasks.add(task.id);
        await task.report(1);
        await task.report(2);
        throw new Error("this failure is part of the test");
      }
      if (text === "resume") {
        await task.report((task.lastReport ?? 0n) + 1n);
        return { text: failedTasks.has(task.id) && task.attempt > 1 ? "same ID" : "other ID", number: 3 };
      }
      if (text === "survive" && task.lastReport) return { text: "survived", number: task.lastReport };
      if (text === "survive" || text === "wait") {
        const aborted = once(task.signal, "abort");
        await task.report(1);
        await aborted;
        await task.report(2).catch(() => counter.call("Add", { delta: 1 }));
      }
      return { text: "incremented", number: number + 1n };
    },
  },
});
const { hostname, port } = new URL(NODE_WORKER);
const server = createServer(tasks).listen(Number(port), hostname);
process.on("SIGTERM", () => server.close());
