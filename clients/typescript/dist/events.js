import { decode } from "./convert.js";
import { RingmasterError } from "./error.js";
/** Some public events of one actor. Creating this description sends nothing. */
export class Events {
    session;
    id;
    #types;
    #from;
    constructor(
    /** What the actors of its client share. */
    session, 
    /** Descriptions of the same events have equal IDs. */
    id, types, from = "now") {
        this.session = session;
        this.id = id;
        this.#types = types;
        this.#from = from;
    }
    /** Calls a listener once with each event, in order and through failovers, until the returned function is called. */
    subscribe(listener, { onGap, onError = console.error } = {}) {
        const { socket } = this.session.transport;
        let from = this.#from;
        let failures = 0;
        let reported = "";
        let stopped = false;
        const notify = (call) => queueMicrotask(() => stopped || call());
        const report = (problem) => {
            if (problem.code !== reported)
                notify(() => onError(new RingmasterError(problem)));
            reported = problem.code;
        };
        const subscription = {
            request: () => `"type":"events",${this.id},"from":${JSON.stringify(from)}`,
            lost: (problem, failures) => socket.isLasting(failures) && report(problem),
            receive: ({ type, error, name, data, time, position, gap }) => {
                if (type === "end" && error) {
                    const isFinal = !socket.retry(subscription, error, ++failures);
                    if (isFinal)
                        void socket.remove(subscription);
                    if (isFinal || socket.isLasting(failures))
                        report(error);
                }
                if (!position)
                    return;
                from = position;
                failures = 0;
                reported = "";
                if (gap && onGap)
                    notify(onGap);
                if (type !== "event")
                    return;
                const event = { type: name, data: decode(this.session.api, this.#types?.[name]?.[0], data), time, position };
                notify(() => listener(event));
            },
        };
        socket.add(subscription);
        return () => {
            stopped = true;
            void socket.remove(subscription);
        };
    }
}
