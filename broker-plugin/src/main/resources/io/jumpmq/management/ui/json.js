// JSON with 64-bit integers, which JavaScript's numbers would round.

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;
// While JSON is read or written, such an integer is a string with this prefix, which no client can know.
const MARK = `exact${crypto.getRandomValues(new Uint32Array(4)).join("")}:`;

/** An integer beyond 2^53. It is shown and sent with all its digits, and is rounded only in arithmetic. */
export class Exact extends Number {
    constructor(digits) {
        super(digits);
        this.toString = () => digits;
        this.toJSON = () => MARK + digits;
    }
}

export const isObject = value => typeof value === "object" && value !== null && !Array.isArray(value) && !(value instanceof Exact);

export function parseJson(text) {
    if (!/(?<![\d.])\d{16}/.test(text)) {
        return JSON.parse(text);
    }
    const marked = text.replace(TOKEN, token => (/^-?[1-9]\d*$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${MARK}${token}"` : token));
    return JSON.parse(marked, (key, value) => (typeof value === "string" && value.startsWith(MARK) ? new Exact(value.slice(MARK.length)) : value));
}

export const toJson = value => JSON.stringify(value)?.replace(new RegExp(`"${MARK}(-?\\d+)"`, "g"), "$1");

/** What differs between two objects, as a merge patch (RFC 7396): a field that is gone has the value null. */
export function difference(before, after) {
    const changed = Object.keys({ ...before, ...after }).map(name => {
        const [old, now] = [before[name], after[name]];
        return [name, isObject(old) && isObject(now) ? difference(old, now) : toJson(old) === toJson(now) ? undefined : (now ?? null)];
    });
    const fields = changed.filter(([, value]) => value !== undefined);
    return fields.length === 0 ? undefined : Object.fromEntries(fields);
}

/** An object with a merge patch applied. */
export function patched(object, changes = {}) {
    const changed = Object.entries(changes).map(([name, value]) => [name, isObject(value) && isObject(object[name]) ? patched(object[name], value) : value]);
    return Object.fromEntries([...new Map([...Object.entries(object), ...changed])].filter(([name]) => changes[name] !== null));
}
