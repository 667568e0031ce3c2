// Server-sent events over fetch. EventSource cannot send an Authorization header.
import { type Options, open } from "./api";

export interface ServerEvent {
  id: string;
  type: string;
  data: string;
}

/** events yields the events of a stream until it ends. alive is called for all received bytes. */
export async function* events(path: string, o: Options, alive: () => void = () => {}): AsyncGenerator<ServerEvent> {
  // With JSON accepted, a node answers problems with their status.
  const response = await open(path, { ...o, headers: { Accept: "text/event-stream, application/json", ...o.headers } });
  if (!response.body) return;
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  let event: ServerEvent = { id: "", type: "message", data: "" };
  try {
    for (;;) {
      const { done, value } = await reader.read();
      if (done) return;
      alive();
      const lines = (rest + value).split("\n");
      rest = lines.pop() ?? "";
      for (const raw of lines) {
        const line = raw.endsWith("\r") ? raw.slice(0, -1) : raw;
        if (line === "") {
          if (event.data) yield event;
          event = { id: event.id, type: "message", data: "" };
          continue;
        }
        const colon = line.indexOf(":");
        if (colon === 0) continue; // a comment
        const name = colon < 0 ? line : line.slice(0, colon);
        const text = colon < 0 ? "" : line.slice(colon + 1).replace(/^ /, "");
        if (name === "data") event.data += event.data ? `\n${text}` : text;
        else if (name === "event") event.type = text;
        else if (name === "id") event.id = text;
      }
    }
  } finally {
    reader.cancel().catch(() => {});
  }
}
