import type { Entry } from "./entry.js";
import { type Transport } from "./transport.js";
/** Keeps a connection open for some queries. */
export declare class Stream {
    #private;
    readonly transport: Transport;
    readonly entries: Map<string, Entry>;
    constructor(transport: Transport);
    add(entry: Entry): void;
    remove(entry: Entry): void;
    restart(): void;
}
