import type { Api } from "./types.js";
/** Converts a message from its JSON form. */
export declare function decode<T>(api: Api, conversion: string | undefined, json: unknown): T;
/** Returns the JSON text of a message. */
export declare function encode(api: Api, conversion: string | undefined, message?: unknown): string;
