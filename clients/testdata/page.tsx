// Fifty live counters of an end user whose tickets last three seconds.
import { connect } from "@ringmaster/client";
import { useLive } from "@ringmaster/client/react";
import { StrictMode, useState } from "react";
import { createRoot } from "react-dom/client";
import { api } from "./api.js";
import { addUnderKills } from "./commands.js";

const parameters = new URLSearchParams(location.search);
const nodes = parameters.getAll("node");
const timeout = 240_000;
const client = connect(api, { nodes, timeout, token: async (signal) => (await fetch("/ticket/bob/3", { signal })).text() });

function Counter({ id }: { id: string }) {
  const counter = client.actor("counter", id);
  const { data, error, connected } = useLive(counter.query("Get"));
  return (
    <button type="button" id={id} data-connected={connected} onClick={() => counter.call("Add", { delta: 1 })}>
      {error?.code ?? data?.value}
    </button>
  );
}

function Page() {
  const [ids, setIds] = useState(Array.from({ length: 50 }, (_, i) => `bob/${i}`));
  return (
    <>
      <input onChange={({ target }) => setIds([...ids.slice(1), target.value])} />
      {ids.map((id) => (
        <Counter key={id} id={id} />
      ))}
    </>
  );
}

const token = parameters.get("token");
if (token) {
  const admin = connect(api, { nodes, timeout, token });
  const result = await addUnderKills(admin, "browser", Number(parameters.get("commands")), "").then(() => "passed", String);
  await admin.actor("echo", `browser: ${result.slice(0, 200)}`).call("Set", 1);
  await admin.actor("counter", "browser-ended").call("Add", { delta: 1 });
} else {
  createRoot(document.getElementById("root") as HTMLElement).render(
    <StrictMode>
      <Page />
    </StrictMode>,
  );
}
