// The hooks for presence, as the manual shows them.
import type { Client } from "@ringmaster/client";
import { useBroadcast, useEvents, usePresence } from "@ringmaster/client/react";
import { useState } from "react";
import type { Kinds } from "./api.js";

export function Room({ client, name }: { client: Client<Kinds>; name: string }) {
  const room = client.actor("room", name);
  const presence = room.presence();
  const { connected, id, error } = usePresence(presence);
  const [news, setNews] = useState("");
  useBroadcast(presence, "Cursor", ({ text }, from) => from.client !== id && setNews(`${from.caller} types ${text}`));
  useEvents(room.events(["state.Leaf"], { from: "start" }), ({ data }) => setNews(data.text));
  return (
    <label>
      <input disabled={!connected} onChange={({ target }) => presence.broadcast("Cursor", { text: target.value })} />
      {error?.message ?? news}
    </label>
  );
}
