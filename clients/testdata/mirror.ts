// Sends back what it reads, first as a client and then as a worker; see generated_messages_test.go.
import assert from "node:assert/strict";
import { createServer } from "node:http";
import { connect } from "@ringmaster/client";
import { worker } from "@ringmaster/client/worker";
import { api, type Specimen } from "./api.js";

const { NODES = "", TOKEN, NODE_WORKER = "", WORKER_SECRET = "" } = process.env;
const [prefix, count] = process.argv.slice(2);
const client = connect(api, { nodes: NODES.split(","), token: TOKEN });
const added = { addedPlainString: "set" } as Partial<Specimen>;

for (let i = 0; i < Number(count); i++) {
  const specimen = await client.actor("mirror", String(i)).call("Get");
  // The types promise each field, even if the node lacks it.
  if ("addedRepeatedString" in api.messages.Specimen) assert.deepEqual(Reflect.get(specimen, "addedRepeatedString"), []);
  await client.actor("mirror", `${prefix}/${i}`).call("Set", specimen);
}
await assert.rejects(client.actor("mirror", "refused").call("Set", added), { code: "invalid", message: /has no field/ });

const tasks = worker(api, WORKER_SECRET, {
  relay: { Node: async (specimen, task) => (task.key.endsWith("/refused") ? added : specimen) },
});
const { hostname, port } = new URL(NODE_WORKER);
const server = createServer(tasks).listen(Number(port), hostname);
process.on("SIGTERM", () => server.close());
