// Builds the playground as a static page of the site: the page, a Web Worker, and the simulator as WebAssembly.
//
//   node site.mjs DIRECTORY
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { gzipSync } from "node:zlib";
import { bundlePlay, compile } from "./build.mjs";

const root = fileURLToPath(new URL("../../..", import.meta.url));
const out = resolve(process.argv[2]);
// The limit for the compressed WebAssembly, which each visitor downloads.
const budget = 10_000_000;

const go = (args, env) => execFileSync("go", args, { cwd: root, env: { ...process.env, ...env }, stdio: ["ignore", "pipe", "inherit"] });

/** hashed returns a name with a hash of the content, so that a cache never mixes two builds. */
const hashed = (name, content) => name.replace("*", createHash("sha256").update(content).digest("hex").slice(0, 12));

function webAssembly() {
  const file = join(out, "engine.wasm");
  go(["build", "-trimpath", "-ldflags=-s -w", "-o", file, "./internal/playground/wasm"], { GOOS: "js", GOARCH: "wasm" });
  const packed = gzipSync(readFileSync(file), { level: 9 });
  rmSync(file);
  return packed;
}

rmSync(out, { recursive: true, force: true });
mkdirSync(out, { recursive: true });
const wasm = webAssembly();
const summary = `the playground's WebAssembly has ${(wasm.length / 1e6).toFixed(2)} MB, compressed`;
if (wasm.length > budget) throw new Error(`${summary}: more than ${budget / 1e6} MB`);

const goRoot = String(go(["env", "GOROOT"])).trim();
const worker = Buffer.concat([
  readFileSync(join(goRoot, "lib/wasm/wasm_exec.js")),
  (await compile("src/play/worker.ts")).outputFiles[0].contents,
]);
const [, release] = /^const version = "(.+)"$/m.exec(readFileSync(join(root, "cmd/version.go"), "utf8"));
// The worker unpacks the file, since static hosts seldom compress WebAssembly. Some would unpack a name that ends with .gz.
const engine = { worker: hashed("worker-*.js", worker), wasm: hashed("engine-*.bin", wasm), bytes: wasm.length, release };
const files = (await bundlePlay(engine)).set(engine.worker, worker).set(engine.wasm, wasm);
for (const [name, content] of files) writeFileSync(join(out, name), content);
console.log(summary);
