// Runs the tour over gRPC and Connect. Usage: node gen/node.js HOST:PORT
import { createConnectTransport, createGrpcTransport } from "@connectrpc/connect-node";
import { tour } from "./tour.js";

const baseUrl = `http://${process.argv[2]}`;
console.log(await tour(createGrpcTransport({ baseUrl })));
console.log(await tour(createConnectTransport({ baseUrl, httpVersion: "1.1" })));
