// The components of docs/guides/other-languages.md. They are built with each version of React that the package allows.
import { connect } from "@ringmaster/client";
import { useLive } from "@ringmaster/client/react";
import { StrictMode, version } from "react";
import { createRoot } from "react-dom/client";
import { api } from "./api.js";
import { Room } from "./room.js";

export function show(nodes: string[], token: string, timeout: number): string {
  const client = connect(api, { nodes, token, timeout });
  function App() {
    const tally = client.actor("counter", `react/${version}`);
    const { data } = useLive(tally.query("Get"));
    return (
      <button type="button" onClick={() => tally.call("Add", { delta: 1 })}>
        {data?.value.toString()}
      </button>
    );
  }
  createRoot(document.body.appendChild(document.createElement("div"))).render(
    <StrictMode>
      <App />
      <Room client={client} name={`react/${version}`} />
    </StrictMode>,
  );
  return version;
}
