export { Actor } from "./actor.js";
export { Client, connect } from "./client.js";
export { RingmasterError } from "./error.js";
export { Query } from "./query.js";
export { Run } from "./run.js";
