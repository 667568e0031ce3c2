// The Web Worker that runs the simulator. Its first message is an Engine, and each further one a request as JSON.
import type { Cause, Engine, FromWorker } from "./types";

// The build puts Go's wasm_exec.js before this script.
declare const Go: new () => { argv: string[]; importObject: WebAssembly.Imports; run(instance: WebAssembly.Instance): Promise<void> };
declare const ringmasterPlay: (request: string) => string;

const post = (message: FromWorker) => postMessage(message);
const fail = (cause: Cause, error: unknown) => post({ cause, failure: error instanceof Error ? error.message : String(error) });

async function load(engine: Engine): Promise<void> {
  const response = await fetch(engine.wasm);
  if (!response.ok || !response.body) throw new TypeError(`status ${response.status}`);
  let loaded = 0;
  const counter = new TransformStream<Uint8Array<ArrayBuffer>, BufferSource>({
    transform(chunk, next) {
      loaded += chunk.length;
      post({ loaded });
      next.enqueue(chunk);
    },
  });
  const code = response.body.pipeThrough(counter).pipeThrough(new DecompressionStream("gzip"));
  const go = new Go();
  go.argv = ["playground", engine.release];
  const source = new Response(code, { headers: { "Content-Type": "application/wasm" } });
  const { instance } = await WebAssembly.instantiateStreaming(source, go.importObject);
  go.run(instance).then(
    () => fail("program", "the program has ended"),
    (error) => fail("program", error),
  );
}

/** causeOf explains a failure of load. Fetching and unpacking report theirs as a TypeError, or as an aborted stream. */
const causeOf = (error: unknown): Cause => (error instanceof TypeError || error instanceof DOMException ? "download" : "browser");

let ready: Promise<void> | undefined;

addEventListener("message", ({ data }: MessageEvent<Engine | string>) => {
  if (typeof data !== "string") {
    ready = load(data);
    return;
  }
  ready
    ?.then(
      () => post({ reply: ringmasterPlay(data) }),
      (error) => fail(causeOf(error), error),
    )
    .catch((error) => fail("program", error));
});
