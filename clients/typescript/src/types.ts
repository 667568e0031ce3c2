/** The conversions of the messages of some methods, by method. */
export type Methods = Record<string, readonly string[]>;

/** What a generated file says about a kind. Each text names a conversion. */
export interface KindSchema {
  state?: string;
  input?: string;
  result?: string;
  commands?: Methods;
  queries?: Methods;
  signals?: Methods;
  tasks?: Methods;
  join?: string;
  broadcasts?: Methods;
  events?: Methods;
}

/** The value `api` of the file that `ringmaster kinds types` generates. */
export interface Api<Kinds = unknown> {
  types: Kinds;
  kinds: Record<string, KindSchema>;
  messages: Record<string, Record<string, string>>;
  /** The JSON form of each message's unset fields. A file from an older release lacks it. */
  unset?: Record<string, Record<string, unknown>>;
}

/**
 * A message that a program sends. It may leave out any field, and use a safe number for a bigint.
 *
 * At run time, the client also converts `ArrayBuffer`, `DataView`, typed arrays, `Map`, `Set`, `Date`, and instances with getters or
 * `toJSON`. It refuses, as `invalid`: an invalid `Date`, objects such as a `Promise` or a `Blob`, text for bytes, bytes for text,
 * an inexact integer, map keys with the same text, and `NaN` or an infinity outside of a float field.
 */
export type Input<T> = T extends bigint
  ? bigint | number
  : T extends Uint8Array
    ? T | ArrayBuffer
    : T extends (infer Element)[]
      ? readonly Input<Element>[]
      : T extends object
        ? { [Field in keyof T]?: Input<T[Field]> | Inherited<Field> }
        : T;

/** An object without a field such as toString has the method of that name. */
type Inherited<Field> = Part<typeof Object.prototype, Field, never>;

/** A part of a kind or a method, or `Missing`. */
export type Part<T, Name, Missing = Record<never, never>> = Name extends keyof T ? T[Name] : Missing;

/** The request of a method. */
export type RequestOf<Method> = Input<Part<Method, "0", never>>;

/** The reply of a method. */
export type ReplyOf<Method> = Part<Method, "1", never>;

/** A request, which is optional if it is an object, and further arguments. */
export type Arguments<Request, Rest extends unknown[] = []> = [Request] extends [object]
  ? [request?: Request, ...Rest]
  : [request: Request, ...Rest];
