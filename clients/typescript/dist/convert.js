const decoders = {
    int64: BigInt,
    float: Number,
    bytes: (text) => Uint8Array.from(atob(text), (char) => char.charCodeAt(0)),
};
const encoders = {
    int64(value) {
        if (typeof value === "number" && !Number.isSafeInteger(value))
            throw new RangeError(`${value} is not a safe integer; use a bigint`);
        return String(value);
    },
    float: (value) => (Number.isFinite(value) ? value : String(value)),
    bytes: (value) => btoa(Array.from(value, (byte) => String.fromCharCode(byte)).join("")),
};
function convert(api, scalars, conversion, value) {
    if (!conversion || value === null || value === undefined)
        return value;
    if (Array.isArray(value))
        return value.map((element) => convert(api, scalars, conversion, element));
    const scalar = scalars[conversion];
    if (scalar)
        return scalar(value);
    if (typeof value !== "object")
        return value; // the node explains the mistake
    const fields = api.messages[conversion];
    const conversionOf = (name) => (fields ? (Object.hasOwn(fields, name) ? fields[name] : "") : conversion.slice("map:".length));
    return Object.fromEntries(Object.entries(value).map(([name, field]) => [name, convert(api, scalars, conversionOf(name), field)]));
}
/** Converts a message from its JSON form. */
export function decode(api, conversion, json) {
    return convert(api, decoders, conversion, json);
}
/** Returns the JSON text of a message. */
export function encode(api, conversion, message = {}) {
    return JSON.stringify(convert(api, encoders, conversion, message));
}
