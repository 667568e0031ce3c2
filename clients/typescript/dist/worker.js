import { createHmac, randomUUID, timingSafeEqual } from "node:crypto";
import { decode, encode } from "./convert.js";
import { textOf } from "./error.js";
/** Ends a task without further attempts. With a code, it is a rejection. */
export class PermanentError extends Error {
    name = "PermanentError";
    code;
    constructor(message, code = "") {
        super(message);
        this.code = String(code ?? "");
    }
}
/** A recorded request is useless after this many seconds. */
const tolerance = 5 * 60;
const bodyBytesMax = 64 << 20;
/** Tells the node and any proxy that a slow attempt is alive. */
const keepaliveInterval = 10_000;
const startsPerIteration = 4;
/** Nodes store less, and refuse a very long line. */
const messageLengthMax = 16 << 10;
const responseHeaders = { "Content-Type": "application/x-ndjson", "X-Accel-Buffering": "no" };
/**
 * Returns a request listener for `http.createServer` that runs tasks. `secret` is that of the behavior's
 * `webhook.Worker`. While you change it, pass the old and the new one.
 *
 * If a framework reads the request first, it must leave the body in `request.rawBody` or `request.body`.
 */
export function worker(api, secret, tasks) {
    const keys = [secret?.length ? secret : ""].flat().map(parseSecret);
    const functions = tasks;
    for (const [kind, ofKind] of Object.entries(functions)) {
        for (const name of Object.keys(ofKind ?? {})) {
            if (!api.kinds[kind]?.tasks?.[name])
                throw new Error(`the generated types have no task ${kind}.${name}`);
        }
    }
    return (request, response) => {
        if (isStopping(request))
            return refuse(response.setHeader("Worker-Stopping", "true"), 503, "the worker is stopping");
        if (request.method !== "POST")
            return void response.end("This is a worker for Ringmaster's tasks.\n");
        readBody(request, (body) => {
            if (!body)
                return refuse(response, 500, "the body was already read; pass it as request.rawBody");
            const mistake = verify(request, body, keys);
            if (mistake)
                return refuse(response, 401, mistake);
            startInTurn(() => response.closed || serve(api, functions, body, response).catch((thrown) => refuse(response, 400, textOf(thrown))));
        });
    };
}
/** A server that gets its connections from other code never listens. */
const listened = new WeakSet();
/** Reports whether a request's server is closed. Node.js keeps serving the connections that were busy at that time. */
function isStopping({ socket }) {
    const server = socket?.server; // a mocked request may have no socket
    if (!server)
        return false;
    if (server.listening)
        listened.add(server);
    return !server.listening && listened.has(server);
}
function readBody(request, done) {
    if (request.readableEnded || request.rawBody !== undefined) {
        done(restoreBody(request.rawBody ?? request.body));
        return;
    }
    const chunks = [];
    let size = 0;
    request.on("data", (chunk) => {
        size += chunk.length;
        if (size > bodyBytesMax)
            request.destroy();
        else
            chunks.push(chunk);
    });
    request.on("end", () => done(Buffer.concat(chunks)));
}
/** Returns the bytes of a body that a framework has read. For parsed JSON, the signature tells whether they are the node's. */
function restoreBody(body) {
    if (body === undefined)
        return undefined;
    if (typeof body === "string" || body instanceof Uint8Array)
        return Buffer.from(body);
    // JSON.stringify would drop the sign of zero. No text of a node has half of a surrogate pair.
    const text = JSON.stringify(body, (_, value) => (Object.is(value, -0) ? "\ud800" : value)).replaceAll('"\\ud800"', "-0");
    // Nodes write compact JSON with the keys in JavaScript's order, and escape these characters.
    return Buffer.from(text.replace(/[<>&\u2028\u2029]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, "0")}`));
}
const waiting = [];
/**
 * Starts few attempts in each iteration of the event loop. Node.js accepts only one connection in each, so with
 * long iterations, a request on a new connection would wait for seconds while others overtake it.
 */
function startInTurn(start) {
    if (waiting.push(start) === 1)
        setImmediate(startSome);
}
function startSome() {
    const some = waiting.splice(0, startsPerIteration);
    if (waiting.length)
        setImmediate(startSome);
    for (const start of some)
        start();
}
function parseSecret(text) {
    const encoded = text.trim().replace(/^whsec_/, "");
    const key = Buffer.from(encoded, "base64");
    if (key.length < 24 || key.length > 64 || key.toString("base64") !== encoded) {
        throw new Error("the worker's secret is missing or invalid; 'openssl rand -base64 32' creates one");
    }
    return key;
}
/** Checks a signature of Standard Webhooks, and returns what is wrong. */
function verify({ headers, body: parsed, rawBody }, body, keys) {
    const timestamp = headers["webhook-timestamp"];
    if (!(Math.abs(Date.now() / 1000 - Number(timestamp)) <= tolerance)) {
        return "the timestamp is missing, or differs from the worker's clock by more than 5 minutes";
    }
    const signatures = String(headers["webhook-signature"]).split(" ");
    for (const key of keys) {
        const digest = createHmac("sha256", key).update(`${headers["webhook-id"]}.${timestamp}.`).update(body).digest("base64");
        const want = Buffer.from(`v1,${digest}`);
        if (signatures.some((got) => Buffer.byteLength(got) === want.length && timingSafeEqual(Buffer.from(got), want)))
            return undefined;
    }
    const hint = parsed && !rawBody ? ", or a parser has changed the body; pass its bytes as request.rawBody" : "";
    return `the signature does not match the worker's secret${hint}`;
}
/** Also closes the connection, so that a load balancer can pass the node's next request to another process. */
function refuse(response, status, message) {
    if (!response.headersSent)
        response.writeHead(status, { ...responseHeaders, Connection: "close" });
    response.end(`${JSON.stringify({ error: { message } })}\n`);
}
/** Cancels each attempt whose function runs, by the token in its response. */
const cancelers = new Map();
async function serve(api, functions, text, response) {
    const body = JSON.parse(text.toString());
    if (!body.cancel)
        return run(api, functions, body, response);
    const cancel = cancelers.get(body.cancel);
    if (!cancel)
        return refuse(response, 404, "the attempt does not run in this process");
    cancel();
    response.writeHead(202).end();
}
async function run(api, functions, body, response) {
    const { id, kind, key, label, attempt, task: name, request, last_report } = body;
    const perform = functions[kind]?.[name];
    const types = api.kinds[kind]?.tasks?.[name];
    if (!perform || !types)
        return refuse(response, 404, `the worker has no task ${kind}.${name}`);
    const [requestType, resultType, reportType] = types;
    // Most functions never look at the signal, which takes long to create.
    let cancellation;
    let canceled = false;
    const cancel = () => {
        canceled = true;
        cancellation?.abort(new Error("the node has ended the attempt"));
    };
    const keepalive = setInterval(() => response.write("\n"), keepaliveInterval);
    response.on("close", () => {
        clearInterval(keepalive);
        if (!response.writableEnded)
            cancel();
    });
    const send = async (progress) => {
        if (response.writableEnded)
            throw new Error("the attempt has already ended");
        const line = `{"report":${encode(api, reportType, progress)}}\n`;
        if (!canceled && !response.write(line))
            await drained(response);
        if (canceled)
            throw task.signal.reason;
    };
    const task = {
        id,
        kind,
        key,
        label,
        attempt,
        lastReport: decode(api, reportType, last_report),
        get signal() {
            cancellation ??= new AbortController();
            if (canceled)
                cancel();
            return cancellation.signal;
        },
        report(progress) {
            const sent = send(progress);
            // A callback cannot await its report, and an unhandled rejection would end the process.
            sent.catch((thrown) => {
                if (!canceled && !response.writableEnded)
                    console.error(`a report of task ${kind}.${name} failed:`, thrown);
            });
            return sent;
        },
    };
    const token = randomUUID();
    response.writeHead(200, { ...responseHeaders, "Worker-Cancel": token });
    response.flushHeaders();
    cancelers.set(token, cancel);
    let last;
    try {
        last = resultLine(api, resultType, await perform(decode(api, requestType, request), task));
    }
    catch (thrown) {
        const error = describe(thrown);
        if (!canceled && !error.permanent)
            console.error(`attempt ${attempt} of task ${kind}.${name} failed:`, thrown);
        last = JSON.stringify({ error });
    }
    finally {
        cancelers.delete(token);
        clearInterval(keepalive);
    }
    response.end(`${last}\n`);
}
function resultLine(api, type, result) {
    try {
        return `{"result":${encode(api, type, result)}}`;
    }
    catch (thrown) {
        // Another attempt would repeat the function's effects, and fail again.
        throw new PermanentError(`the result does not encode: ${textOf(thrown)}`);
    }
}
/** Waits until the node has read more, or has gone. */
function drained(response) {
    return new Promise((resolve) => {
        const done = () => {
            response.off("drain", done).off("close", done);
            resolve();
        };
        response.on("drain", done).on("close", done);
    });
}
/** As in Go, the rejection of a called actor ends the task. */
function describe(thrown) {
    const final = thrown instanceof AggregateError && thrown.errors.map(describe).find((error) => error.permanent);
    if (final)
        return final;
    const { name, code, rejection } = (thrown ?? {});
    if (name === "RingmasterError" && rejection && code === "rejected")
        return { ...rejection, permanent: true };
    const message = textOf(thrown).slice(0, messageLengthMax);
    if (thrown instanceof PermanentError)
        return { message, code: String(code ?? ""), permanent: true };
    return { message };
}
