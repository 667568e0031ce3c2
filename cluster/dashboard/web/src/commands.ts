// Command lines that reach the cluster of this page.
import { access, base, prefix, token } from "./api";
import { about, members } from "./cluster";
import { shell } from "./format";

/** local matches the commands that reject the flags for a cluster, mostly because they ask no node. */
const local =
  /^(generate|lab|new|completion|explain|help|version|config|audit|sim|chaos|backup (delete|inspect|keygen|list|verify)|access (init|list)|certs (client|init|node|secret|show)|subscription listen|workflow replay)( |$)|^(dev|debug|node|recover|backup|backup schedule|rebalance|upgrade|access|certs|keyring|actor|subscription|workflow)( -|$)/;

/** certsDir is the user's own setting, or else where 'ringmaster certs init' writes. The page can't know more. */
const certsDir = "${RINGMASTER_CERTS_DIR:-certs}";

const origin = () => new URL(base.value || location.origin);

const secure = () => about.value?.secure ?? origin().protocol === "https:";

/** proxied is true behind a proxy that commands can't use, because it has a prefix or changes the scheme. */
const proxied = () => (!base.value && prefix !== "") || secure() !== (origin().protocol === "https:");

/** address is the host and port at which programs reach the node that the page reads from. */
export function address(): string {
  const { hostname, port, protocol } = origin();
  const own = members.value.find((m) => m.node_id === about.value?.node_id)?.api_address;
  return proxied() && own ? own : `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`;
}

/** cli is a command line for the cluster of this page. */
export const cli = (command: string) => `ringmaster ${command} --addr ${shell(address())}${secure() ? ` --certs-dir "${certsDir}"` : ""}`;

/** here makes a command that the API has named reach the cluster of this page. */
export function here(line: string): string {
  const command = line.replace(/^ringmaster /, "");
  return command === line || local.test(command) || / --addr /.test(command) ? line : cli(command);
}

/** curl is a POST to a path of the API, with the same kind of credentials as the page's. */
export function curl(path: string, body?: string): string {
  const direct = secure() && !proxied();
  const lines = [
    `curl ${body === undefined ? "-X POST " : ""}${shell((base.value || location.origin + prefix) + path)}`,
    direct && `--cacert "${certsDir}/ca.crt"`,
    token.value ? '-H "Authorization: Bearer $RINGMASTER_TOKEN"' : direct && `--cert "${certsDir}/client.crt" --key "${certsDir}/client.key"`,
    body !== undefined && `-d ${shell(body)}`,
  ];
  return lines.filter(Boolean).join(" \\\n  ");
}

/** goDial connects a Go program to the cluster of this page. */
export function goDial(): string {
  const options = [secure() && ", client.WithTLS(tlsConfig)", token.value && ', client.WithToken(os.Getenv("RINGMASTER_TOKEN"))'];
  return `c, err := client.Dial(ctx, []string{${JSON.stringify(address())}}${options.filter(Boolean).join("")})\n`;
}

/** credentialsHint says what the commands of this page need in the terminal; empty: nothing. */
export function credentialsHint(): string {
  const files = secure() ? `Run it beside the directory "certs", or name your own in RINGMASTER_CERTS_DIR.` : "";
  return token.value && access.value?.mode !== "open" ? `${files} Put your token into RINGMASTER_TOKEN.`.trim() : files;
}

// In the API's texts, a command is in quotes, or else follows a colon and ends with its sentence.
const quoted = /'(ringmaster [a-z][^']*)'/;
const plain = /(?<=^|: | {2}or {2})(ringmaster(?: (?:'[^']*'|\\'|[^\s';,.]|[.,](?=\S))+)+)/;
const either = new RegExp(`${quoted.source}|${plain.source}`, "g");

/** Piece is text, or a command for this cluster. A quoted one is part of its sentence. */
export type Piece = string | { command: string; quoted: boolean };

/** piecesOf splits a text of the API at its commands. */
export function piecesOf(text: string): Piece[] {
  const pieces: Piece[] = [];
  let done = 0;
  for (const match of text.matchAll(either)) {
    pieces.push(text.slice(done, match.index), { command: here(match[1] ?? match[2]), quoted: match[1] !== undefined });
    done = match.index + match[0].length;
  }
  return [...pieces, text.slice(done)].filter(Boolean);
}
