"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.decode = decode;
exports.encode = encode;
const decoders = {
    int64: BigInt,
    float: Number,
    bytes: (text) => Uint8Array.from(atob(text), (char) => char.charCodeAt(0)),
};
const encoders = {
    int64: integerText,
    float: (value) => (Object.is(value, -0) ? "-0" : Number.isFinite(value) ? value : String(value)),
    bytes: (value) => btoa(Array.from(bytesOf(value), (byte) => String.fromCharCode(byte)).join("")),
};
/** Stands for -0 outside of a float field, which JSON.stringify would write as 0. toJson refuses this string as a value. */
const negativeZero = "\ud800";
function integerText(value) {
    if (typeof value === "number" && !Number.isSafeInteger(value))
        throw new RangeError(`${value} is not a safe integer; use a bigint`);
    return String(value);
}
/** Returns a name such as "Map". Unlike instanceof, it also knows the values of another frame or a test's sandbox. */
function classOf(value) {
    return Object.prototype.toString.call(value).slice("[object ".length, -1);
}
function bytesOf(value) {
    const name = classOf(value);
    if (name.endsWith("ArrayBuffer"))
        return new Uint8Array(value);
    // Wider elements could stand for one byte each, or for several.
    if (ArrayBuffer.isView(value) && /8|DataView/.test(name))
        return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
    throw new TypeError(`got ${name} for a field of bytes; use a Uint8Array`);
}
/** Returns the conversion of a message's field, or of a map's value. */
function conversionAt(api, conversion, name) {
    const fields = api.messages[conversion];
    if (!fields)
        return conversion.slice("map:".length);
    // Nodes also accept the names in the proto file.
    const known = Object.hasOwn(fields, name) ? name : name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    return Object.hasOwn(fields, known) ? fields[known] : "";
}
/** Converts a message from its JSON form. */
function decode(api, conversion, json) {
    if (!conversion || json === null || json === undefined)
        return json;
    if (Array.isArray(json))
        return json.map((element) => decode(api, conversion, element));
    const scalar = decoders[conversion];
    if (scalar)
        return scalar(json);
    if (typeof json !== "object")
        return json;
    const fields = Object.entries(json);
    // A node of another release may lack a field. The copy keeps replies from sharing a list or a map.
    for (const [name, unset] of Object.entries(api.unset?.[conversion] ?? {})) {
        if (!Object.hasOwn(json, name))
            fields.push([name, JSON.parse(JSON.stringify(unset))]);
    }
    return Object.fromEntries(fields.map(([name, field]) => [name, decode(api, conversionAt(api, conversion, name), field)]));
}
/** Converts a value to its JSON form. It throws where JSON.stringify would write null or {}, which a node reads as unset. */
function toJson(api, conversion, value) {
    if (value === null || value === undefined)
        return value;
    const name = classOf(value);
    const isList = name === "Array" || name === "Set" || (conversion !== "bytes" && /\d\dArray/.test(name));
    if (isList)
        return Array.from(value, (element) => toJson(api, conversion, element));
    const scalar = encoders[conversion];
    if (scalar)
        return scalar(value);
    if ((name === "Number" || name === "Date") && !Number.isFinite(Number(value)))
        throw new RangeError(`this field cannot hold ${value}`);
    if (name === "String" && /\p{Surrogate}/u.test(value))
        throw new RangeError("a string has half of a surrogate pair");
    if (Object.is(value, -0))
        return negativeZero;
    if (["Boolean", "Number", "String", "Date"].includes(name))
        return value; // the node explains a wrong type
    const entries = name === "Map" ? [...value] : name === "Object" && propertiesOf(value, api.messages[conversion]);
    const { toJSON } = value;
    const usesToJSON = typeof toJSON === "function" && !ArrayBuffer.isView(value) && (!conversion || (entries && !entries.length));
    const replacement = usesToJSON ? toJSON.call(value) : value;
    if (replacement !== value)
        return toJson(api, conversion, replacement);
    if (!entries)
        throw new TypeError(`this field cannot hold a value of the type ${name}`);
    const fields = new Map(entries.map(([key, field]) => [keyOf(key), toJson(api, conversionAt(api, conversion, keyOf(key)), field)]));
    if (fields.size < entries.length)
        throw new RangeError("two keys of a map have the same text");
    // A node of another release refuses any field that it lacks, and a reply that is sent back has them all.
    return Object.fromEntries([...fields].filter(([name, field]) => !isUnset(api.unset?.[conversion]?.[name], field)));
}
/** Reports whether a field's JSON form is that of the unset field. */
function isUnset(unset, json) {
    if (!unset || typeof unset !== "object")
        return json === unset;
    return classOf(json) === classOf(unset) && !Object.keys(json).length;
}
/** Returns the data in an object. An instance of a class may also have methods, and getters for a message's fields. */
function propertiesOf(value, fields = {}) {
    if (!Object.getPrototypeOf(Object.getPrototypeOf(value) ?? Object.prototype))
        return Object.entries(value);
    return [...new Set([...Object.keys(value), ...Object.keys(fields)])]
        .map((name) => [name, value[name]])
        .filter(([, field]) => field !== undefined && typeof field !== "function");
}
function keyOf(key) {
    if (typeof key === "object" || key === undefined)
        throw new TypeError(`a map cannot have a key of the type ${classOf(key)}`);
    return integerText(key);
}
/** Returns the JSON text of a message. */
function encode(api, conversion, message = {}) {
    return JSON.stringify(toJson(api, conversion ?? "", message)).replaceAll(JSON.stringify(negativeZero), "-0");
}
