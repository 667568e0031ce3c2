// The type checker reads this file: JavaScript gets the same types.
import { connect } from "@ringmaster/client";
import { api } from "./javascript/api.js";

const counter = connect(api, { nodes: ["localhost:7420"] }).actor("counter", "a");
/** @type {bigint} */
export const value = (await counter.call("Add", { delta: 1 })).value;
// @ts-expect-error: no such field
await counter.call("Add", { amount: 1 });
