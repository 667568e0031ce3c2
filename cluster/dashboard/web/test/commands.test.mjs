// Tests how the page completes the commands in the API's texts. It needs no browser.
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";

// The page's modules start timers and read the location when they load.
const { outputFiles } = await build({
  entryPoints: [fileURLToPath(new URL("../src/commands.ts", import.meta.url))],
  bundle: true,
  write: false,
  format: "esm",
  define: { "import.meta.url": '"https://nodes.example/assets/x.js"', "location.origin": '"https://nodes.example"', setInterval: "Number" },
});
const { here, piecesOf } = await import(`data:text/javascript,${encodeURIComponent(outputFiles[0].text)}`);
const flags = ' --addr nodes.example:443 --certs-dir "${RINGMASTER_CERTS_DIR:-certs}"';

test("exactly the commands that have the flags get them", () => {
  const reference = new URL("../../../../docs/reference/commands/", import.meta.url);
  const sections = readdirSync(reference).flatMap((file) => readFileSync(new URL(file, reference), "utf8").split(/^## /m).slice(1));
  assert.ok(sections.length > 50);
  const wrong = sections.flatMap((section) => {
    const line = `ringmaster ${section.split("\n")[0]}`;
    const remote = section.includes("`--addr`") && section.includes("`--certs-dir`");
    return here(line) === (remote ? line + flags : line) ? [] : line;
  });
  assert.deepEqual(wrong, [], "see the list of local commands in src/commands.ts");
});

test("a command ends at its quote or with its sentence", () => {
  for (const [text, want] of [
    ["retry or discard it: ringmaster failing", ["retry or discard it: ", `<ringmaster failing${flags}>`]],
    ["see 'ringmaster tasks' and 'ringmaster explain RM-0108'; then wait", ["see ", `<ringmaster tasks${flags}>`, " and ", "<ringmaster explain RM-0108>", "; then wait"]],
    ["To add it: ringmaster keyring add k1. Done", ["To add it: ", `<ringmaster keyring add k1${flags}>`, ". Done"]],
    ["keep it: ringmaster node recommission 'a; b.'", ["keep it: ", `<ringmaster node recommission 'a; b.'${flags}>`]],
    ["ringmaster restore PATH  or  ringmaster restore --abort", [`<ringmaster restore PATH${flags}>`, "  or  ", `<ringmaster restore --abort${flags}>`]],
    ["this version of ringmaster knows no such state", ["this version of ringmaster knows no such state"]],
  ])
    assert.deepEqual(piecesOf(text).map((p) => (typeof p === "string" ? p : `<${p.command}>`)), want);
});
