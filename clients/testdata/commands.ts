// Node.js and the page both run this test.
import type { Client } from "@ringmaster/client";
import type { Kinds } from "./api.js";

export const keys = 20;

/** Sends commands while each node is killed once. It throws unless each took effect exactly once. */
export async function addUnderKills(client: Client<Kinds>, prefix: string, commands: number, control: string): Promise<void> {
  const [perKey, round] = [commands / keys, (commands / 10) * 3];
  let sent = 0;
  let restart: Promise<unknown> = Promise.resolve();
  const add = async (key: string) => {
    const counter = client.actor("counter", key);
    for (let want = 1n; want <= perKey; want++) {
      const [node, position] = [Math.floor(++sent / round), sent % round];
      if (position === round - keys * 2) restart = restart.then(() => fetch(`${control}/restart/${node}`));
      // The cluster is whole, and under load again, before the next kill.
      if (position >= round / 2 && position < round - keys * 2) await restart;
      const { value } = await counter.call("Add", { delta: 1 });
      if (value !== want) throw new Error(`${key}: got ${value}, want ${want}`);
    }
  };
  const all = Array.from({ length: keys }, (_, i) => `${prefix}/${i}`);
  await Promise.all(all.map(add));
  await restart;
  const counts = await client.readTogether(all.map((key) => client.actor("counter", key).query("Get")));
  if (counts.some(({ value }) => value !== BigInt(perKey))) throw new Error(`the final values are ${counts.map(({ value }) => value)}`);
}
