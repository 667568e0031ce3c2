// Builds the dashboard into ../dist: one script, one stylesheet and the page, each
// compressed. Names contain a hash of the content, so browsers can cache them forever.
// It also builds the page of 'lab --play' into the dist of its server.
//
//   node build.mjs           writes dist
//   node build.mjs --check   fails if dist does not match the source
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, extname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";
import { build } from "esbuild";

const here = dirname(fileURLToPath(import.meta.url));
const dist = join(here, "..", "dist");
const playDist = join(here, "../../../internal/playground/server/dist");
// The limit for the script and the stylesheet together, compressed.
const budget = 120_000;
const compression = { level: 9 };

/** compile bundles a script with its stylesheet. define replaces global names by expressions. */
export const compile = (entry, define = {}) =>
  build({
    absWorkingDir: here,
    entryPoints: [entry],
    define,
    bundle: true,
    minify: true,
    charset: "utf8",
    format: "esm",
    target: ["es2022"],
    jsx: "automatic",
    jsxImportSource: "preact",
    legalComments: "none",
    outdir: "out",
    write: false,
    logLevel: "warning",
  });

/** bundle returns the files of dist by name, not compressed. */
export async function bundle() {
  const result = await compile("src/main.tsx");
  const files = new Map();
  const name = {};
  for (const { path, contents } of result.outputFiles) {
    const ext = path.endsWith(".css") ? "css" : "js";
    const hash = createHash("sha256").update(contents).digest("hex").slice(0, 12);
    name[ext] = `assets/dashboard-${hash}.${ext}`;
    files.set(name[ext], Buffer.from(contents));
  }
  const page = readFileSync(join(here, "index.html"), "utf8").replace("{{css}}", name.css).replace("{{js}}", name.js);
  files.set("index.html", Buffer.from(page));
  files.set("assets/licenses.txt", Buffer.from(licenses([...preact, "uplot"])));
  return files;
}

/** bundlePlay returns the files of the playground's page. Without engine, the site's WebAssembly, the page asks its server. */
export async function bundlePlay(engine = null) {
  const result = await compile("src/play/main.tsx", { ENGINE: JSON.stringify(engine) });
  const files = new Map(result.outputFiles.map(({ path, contents }) => [`play${extname(path)}`, Buffer.from(contents)]));
  files.set("index.html", readFileSync(join(here, "src/play/index.html")));
  files.set("licenses.txt", Buffer.from(licenses(preact)));
  return files;
}

const preact = ["preact", "@preact/signals", "@preact/signals-core"];

/** licenses returns the license texts of the bundled packages, which must accompany them. */
function licenses(bundled) {
  return bundled
    .map((name) => {
      const folder = join(here, "node_modules", name);
      const { version } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
      return `${name} ${version}\n\n${readFileSync(join(folder, "LICENSE"), "utf8").trim()}\n`;
    })
    .join("\n----\n\n");
}

function stored(dist) {
  const files = new Map();
  for (const folder of ["", "assets"]) {
    const path = join(dist, folder);
    if (!existsSync(path)) continue;
    for (const entry of readdirSync(path)) {
      if (entry.endsWith(".gz")) files.set(join(folder, entry.slice(0, -3)), gunzipSync(readFileSync(join(path, entry))));
    }
  }
  return files;
}

/** publish writes files into a dist, or with --check compares them. */
function publish(dist, files) {
  let size = 0;
  for (const [name, content] of files) {
    if (/\.(js|css)$/.test(name)) size += gzipSync(content, compression).length;
  }
  const summary = `${(size / 1000).toFixed(1)} kB of compressed JavaScript and CSS`;
  if (size > budget) throw new Error(`${summary}: more than ${budget / 1000} kB`);
  if (process.argv.includes("--check")) {
    const old = stored(dist);
    const differs = [...new Set([...files.keys(), ...old.keys()])].filter((name) => !files.get(name)?.equals(old.get(name) ?? Buffer.alloc(0)));
    if (differs.length > 0) throw new Error(`dist does not match its source; run make dashboard (${differs.join(", ")})`);
    console.log(`dist matches its source: ${summary}`);
    return;
  }
  rmSync(dist, { recursive: true, force: true });
  for (const [name, content] of files) {
    mkdirSync(dirname(join(dist, name)), { recursive: true });
    writeFileSync(join(dist, `${name}.gz`), gzipSync(content, compression));
  }
  console.log(summary);
}

async function main() {
  publish(dist, await bundle());
  publish(playDist, await bundlePlay());
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  main().catch((error) => {
    console.error(String(error.message ?? error));
    process.exit(1);
  });
}
