// Runs the tour over Connect and gRPC-Web. The nodes need --allow-origin with the page's origin.
import { createConnectTransport, createGrpcWebTransport } from "@connectrpc/connect-web";
import { tour } from "./tour.js";

const baseUrl = `http://${new URLSearchParams(location.search).get("node") ?? "localhost:7420"}`;
const output = document.createElement("pre");
output.textContent = await Promise.all([createConnectTransport({ baseUrl }), createGrpcWebTransport({ baseUrl })].map(tour)).then(
  (results) => results.join("\n"),
  String,
);
document.body.append(output);
