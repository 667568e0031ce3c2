// Tests a secure cluster with tokens, and with an OIDC provider that the test runs.
import assert from "node:assert/strict";
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { appendFileSync, cpSync, mkdirSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { executable, launch, open, review, shot } from "./browser.mjs";
import { freePorts, start, workflowProgram } from "./nodes.mjs";
import { commandIn, paste } from "./terminal.mjs";

const skip = executable ? false : "no Chromium: apt-get install chromium, or set CHROMIUM";
const keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
const tokens = {};

let issuer;
let provider;
let nodes;
let browser;
before(async () => {
  if (skip) return;
  const [port] = await freePorts(1);
  issuer = `http://127.0.0.1:${port}`;
  const documents = {
    "/.well-known/openid-configuration": { issuer, jwks_uri: `${issuer}/keys`, id_token_signing_alg_values_supported: ["RS256"] },
    "/keys": { keys: [{ ...keys.publicKey.export({ format: "jwk" }), kid: "k1", alg: "RS256", use: "sig" }] },
  };
  provider = createServer((request, response) => response.setHeader("Content-Type", "application/json").end(JSON.stringify(documents[request.url] ?? {})));
  await once(provider.listen(port, "127.0.0.1"), "listening");
  const prepare = (command, dir) => {
    for (const role of ["admin", "viewer", "caller"]) tokens[role] = command("access", "token", `the-${role}`, "--role", role).trim();
    appendFileSync(join(dir, "certs/access.yaml"), `oidc:\n  - {issuer: "${issuer}", audience: ringmaster, name: email, grants: [{value: sre, role: operator}]}\n`);
  };
  nodes = await start({ secure: true, source: workflowProgram, flags: ["--allow-chaos", "--partitions", "16"], prepare });
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await nodes?.end();
  provider?.close().closeAllConnections();
});

function jwt(claims) {
  const encode = (value) => Buffer.from(JSON.stringify(value)).toString("base64url");
  const now = Math.floor(Date.now() / 1000);
  const text = `${encode({ alg: "RS256", kid: "k1", typ: "JWT" })}.${encode({ iss: issuer, aud: "ringmaster", sub: "1", email: "sam@example.com", groups: ["sre"], iat: now, exp: now + 3600, ...claims })}`;
  return `${text}.${sign("sha256", Buffer.from(text), keys.privateKey).toString("base64url")}`;
}

const command = (...args) => nodes.command(...args, "--certs-dir", "certs", "--addr", nodes.address(0));

async function visit(t, path) {
  const { page, errors } = await open(browser, nodes.url(0) + path, { ignoreHTTPSErrors: true });
  t.after(async () => {
    await page.close();
    assert.deepEqual(errors, []);
  });
  const signIn = async (token) => {
    await page.getByLabel("Token").fill(token);
    await page.keyboard.press("Enter");
  };
  return { page, signIn, dialog: page.getByRole("dialog") };
}

test("nothing of a user stays after the sign-out", { skip }, async (t) => {
  assert.throws(() => command("call", "probe/p", "Crash", '"card 4111"'));
  const { page, signIn } = await visit(t, "/actors");
  await signIn(tokens.admin);
  await page.getByText("card 4111").first().waitFor();
  await page.getByRole("button", { name: "Sign out the-admin" }).click();
  await page.evaluate(() => new MutationObserver(() => (window.leaked ||= /card 4111|the-admin/.test(document.body.textContent))).observe(document.body, { subtree: true, childList: true, characterData: true }));
  await signIn("€");
  await page.getByRole("alert").getByText("invalid token").waitFor();
  assert.doesNotMatch(await page.locator("body").textContent(), /does not answer|HEALTHY|via n1/);
  await review(page, "10-invalid-token");
  await signIn(tokens.caller);
  await page.getByRole("heading", { name: "No access" }).waitFor();
  await shot(page, "10-caller");
  await page.getByRole("button", { name: "Sign out the-caller" }).click();
  await signIn(tokens.viewer);
  await page.getByText("hidden: needs read_state").first().waitFor();
  assert.equal(await page.evaluate(() => window.leaked), false);
});

test("a viewer is offered nothing, and asks for nothing, that its role forbids", { skip }, async (t) => {
  command("workflow", "start", "trip/t1", "{}");
  const { page, signIn } = await visit(t, "/");
  await signIn(tokens.viewer);
  await page.getByRole("button", { name: "Sign out the-viewer" }).waitFor();
  const refused = [];
  page.on("response", (r) => [401, 403].includes(r.status()) && refused.push(r.url()));
  for (const [path, text] of [
    ["/", "Latest events"], ["/actors?kind=trip", "t1"], ["/workflows?kind=trip", "t1"], ["/workflows/trip/t1", "needs the permission"], ["/failing", "needs the permission"],
    ["/backups", "No backups are scheduled"], ["/subscriptions", "needs the role admin"], ["/history?node=none", "No events match"], ["/actors/counter/c", "Calling this actor needs"], ["/chaos", "needs the role admin"],
  ]) {
    await page.goto(nodes.url(0) + path);
    await page.getByRole("main").getByText(text).filter({ visible: true }).first().waitFor();
    await page.getByRole("navigation").getByRole("link", { name: "Tasks" }).waitFor();
    assert.equal(await page.getByRole("button", { name: /^(Call|Query|Delete|Stop|Isolate|Discard|Cancel)\b/ }).count(), 0, path);
    if (["/chaos", "/actors/counter/c"].includes(path)) await shot(page, `15-viewer-${path.split("/")[1]}`);
  }
  assert.deepEqual(refused, []);
});

test("the commands of a secure cluster work as copied", { skip }, async (t) => {
  const { page, signIn, dialog } = await visit(t, "/actors/counter/copied?method=Add");
  await signIn(tokens.admin);
  await page.getByLabel("delta").fill("1");
  const snippet = () => page.getByRole("region", { name: "Same call as code" }).textContent();
  assert.match(await paste(nodes, await snippet()), /"1"/);

  // Someone who has only the CA's certificate and a token.
  mkdirSync(join(nodes.dir, "mine"));
  cpSync(join(nodes.dir, "certs/ca.crt"), join(nodes.dir, "mine/ca.crt"));
  const env = { RINGMASTER_CERTS_DIR: "mine", RINGMASTER_TOKEN: tokens.admin };
  assert.match(await paste(nodes, await snippet(), env), /"2"/);
  await page.getByRole("button", { name: "curl" }).click();
  assert.match(await paste(nodes, await snippet(), env), /"3"/);
  await page.goto(`${nodes.url(0)}/chaos`);
  await page.getByRole("button", { name: "Heal n2" }).click();
  assert.match(await paste(nodes, await commandIn(dialog), env), /faults of n2 end/);
  await shot(page, "13-secure-curl");
});

test("a JWT of an OIDC provider signs in with its role, until the provider's word is refused", { skip }, async (t) => {
  const { page, signIn, dialog } = await visit(t, "/nodes");
  await signIn(jwt({ aud: "another" }));
  await page.getByRole("alert").getByText("needs a valid client certificate or token").waitFor();
  const token = jwt();
  await signIn(token);
  await page.getByRole("button", { name: "Sign out sam@example.com" }).waitFor();
  await page.getByRole("button", { name: "Drain n2" }).click();
  await shot(page, "13-oidc-dialog");
  await dialog.getByRole("button", { name: "Drain n2" }).click();
  await paste(nodes, await commandIn(page.locator(".notice")), { RINGMASTER_TOKEN: token });
  await page.getByRole("navigation").getByRole("link", { name: "History" }).click();
  await page.getByText("sam@example.com requested: drain n2").waitFor();
  await page.getByText("sam@example.com requested: undrain n2").waitFor();

  // From here on, the node gets a token that has expired.
  await page.route("**/v1/**", (r) => r.continue({ headers: { ...r.request().headers(), authorization: `Bearer ${jwt({ exp: 1 })}` } }));
  await page.getByRole("navigation").getByRole("link", { name: "Releases" }).click();
  await page.getByRole("heading", { name: "Sign in" }).waitFor();
  assert.doesNotMatch(await page.locator("body").textContent(), /sam@example.com|HEALTHY|being drained/);
  await shot(page, "10-oidc-expired");
});
