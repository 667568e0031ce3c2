import { createHmac, timingSafeEqual } from "node:crypto";
import { decode, encode } from "./convert.js";
import { RingmasterError, textOf } from "./error.js";
/** Ends a task without further attempts. With a code, it is a rejection. */
export class PermanentError extends Error {
    code;
    name = "PermanentError";
    constructor(message, code = "") {
        super(message);
        this.code = code;
    }
}
/** A recorded request is useless after this many seconds. */
const tolerance = 5 * 60;
const bodyBytesMax = 64 << 20;
/** Tells the node and any proxy that a slow attempt is alive. */
const keepaliveInterval = 10_000;
const startsPerIteration = 4;
const responseHeaders = { "Content-Type": "application/x-ndjson", "X-Accel-Buffering": "no" };
/**
 * Returns a request listener for `http.createServer` that runs tasks. `secret` is that of the behavior's
 * `webhook.Worker`. While you change it, pass the old and the new one.
 */
export function worker(api, secret, tasks) {
    const keys = [secret ?? ""].flat().map(parseSecret);
    const functions = tasks;
    for (const [kind, ofKind] of Object.entries(functions)) {
        for (const name of Object.keys(ofKind ?? {})) {
            if (!api.kinds[kind]?.tasks?.[name])
                throw new Error(`the generated types have no task ${kind}.${name}`);
        }
    }
    return (request, response) => {
        if (request.method !== "POST")
            return void response.end("This is a worker for Ringmaster's tasks.\n");
        if (request.readableEnded)
            return refuse(response, 500, "the body was already read; put the worker before any body parser");
        const chunks = [];
        let size = 0;
        request.on("data", (chunk) => {
            size += chunk.length;
            if (size > bodyBytesMax)
                request.destroy();
            else
                chunks.push(chunk);
        });
        request.on("end", () => {
            const body = Buffer.concat(chunks);
            const mistake = verify(request, body, keys);
            if (mistake)
                return refuse(response, 401, mistake);
            startInTurn(() => response.closed || run(api, functions, body, response).catch((thrown) => refuse(response, 400, textOf(thrown))));
        });
    };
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
function verify({ headers }, body, keys) {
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
    return "the signature does not match the worker's secret";
}
function refuse(response, status, message) {
    if (!response.headersSent)
        response.writeHead(status, responseHeaders);
    response.end(`${JSON.stringify({ error: { message } })}\n`);
}
async function run(api, functions, body, response) {
    const { id, kind, key, label, attempt, task: name, request, last_report } = JSON.parse(body.toString());
    const perform = functions[kind]?.[name];
    const types = api.kinds[kind]?.tasks?.[name];
    if (!perform || !types)
        return refuse(response, 404, `the worker has no task ${kind}.${name}`);
    const [requestType, resultType, reportType] = types;
    // Most functions never look at the signal, which takes long to create.
    let cancellation;
    let canceled = false;
    const cancel = () => cancellation?.abort(new Error("the node has ended the attempt"));
    const keepalive = setInterval(() => response.write("\n"), keepaliveInterval);
    response.on("close", () => {
        clearInterval(keepalive);
        canceled = !response.writableEnded;
        if (canceled)
            cancel();
    });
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
        async report(progress) {
            if (response.writableEnded)
                throw new Error("the attempt has already ended");
            const line = `{"report":${encode(api, reportType, progress)}}\n`;
            if (!canceled && !response.write(line))
                await drained(response);
            if (canceled)
                throw task.signal.reason;
        },
    };
    response.writeHead(200, responseHeaders);
    let last;
    try {
        last = `{"result":${encode(api, resultType, await perform(decode(api, requestType, request), task))}}`;
    }
    catch (thrown) {
        const error = describe(thrown);
        if (!canceled && !error.permanent)
            console.error(`attempt ${attempt} of task ${kind}.${name} failed:`, thrown);
        last = JSON.stringify({ error });
    }
    clearInterval(keepalive);
    response.end(`${last}\n`);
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
    if (thrown instanceof RingmasterError && thrown.rejection && thrown.code === "rejected")
        return { ...thrown.rejection, permanent: true };
    if (thrown instanceof PermanentError)
        return { message: thrown.message, code: thrown.code, permanent: true };
    return { message: textOf(thrown) };
}
