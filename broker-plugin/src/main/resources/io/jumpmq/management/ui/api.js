// The broker's HTTP API, relative to this page, so that it works behind a proxy's path.

import { sentence } from "./format.js";
import { parseJson, toJson } from "./json.js";

const STORED = "jumpmq.credentials";

/** An answer other than 2xx, or none at all (status 0). */
export class ApiError extends Error {
    constructor(status, error, reason) {
        super(reason);
        this.status = status;
        this.error = error;
    }
}

/** Keeps what to log in with, for this tab only. */
export function remember(user, password) {
    const bytes = new TextEncoder().encode(`${user}:${password}`);
    sessionStorage.setItem(STORED, btoa(String.fromCharCode(...bytes)));
}

export function forget() {
    sessionStorage.removeItem(STORED);
}

export function remembered() {
    return sessionStorage.getItem(STORED) !== null;
}

function segment(text) {
    // Browsers resolve "." and ".." even when percent-encoded: a queue named ".." would turn a request into another one.
    if (text === "." || text === "..") {
        throw new ApiError(0, "unaddressable", `A browser cannot address an object named “${text}”: use the command line.`);
    }
    return encodeURIComponent(text);
}

const NOUNS = { queues: "queue", exchanges: "exchange", rings: "ring", users: "user", "user-limits": "user", vhosts: "virtual host", connections: "connection", channels: "channel", nodes: "node" };

function missing([resource, ...names]) {
    const hasVhost = ["queues", "exchanges", "rings"].includes(resource);
    const name = names[hasVhost ? 1 : 0];
    return Object.hasOwn(NOUNS, resource) && name !== undefined && (names.length <= 3 || names[2] === "bindings")
        ? `The ${NOUNS[resource]} “${name}” does not exist${hasVhost ? ` in the virtual host “${names[0]}”` : ""}.`
        : "The broker has not found this object. Another user or an application may have removed it meanwhile.";
}

/** The broker's reason as a sentence. Some reasons are only codes, because tools expect those of RabbitMQ. */
function explained(reason, path) {
    const known = new Map([
        ["Not Found", missing(path)],
        ["vhost_not_found", "The virtual host does not exist."],
        ["vhost_or_user_not_found", `The user “${path[2]}” or the virtual host “${path[1]}” does not exist.`],
        ["Not administrator user", "You need the tag “administrator” for this."],
        ["Not monitor user", "You need the tag “monitoring” for this."],
        ["Not management user", "You need a tag such as “management” to use these pages."],
        ["User not authorised to access object", "You need the tag “policymaker” for this."],
        ["User not authorised to access virtual host", "You have no permissions in this virtual host."],
    ]);
    return known.get(reason) ?? sentence(reason.replace(/^(\d{3} )?[A-Z_]{5,} - /, "").trim());
}

/**
 * Asks the broker.
 *
 * @param path the names of the path below `api/`, not encoded
 * @param query an object, whose empty values are left out, or URLSearchParams
 * @param asBytes whether to return a successful answer unread, as a Blob
 * @returns the document, or `{created}` if the answer has none
 */
export async function call(method, path, { query = {}, body, headers = {}, signal, asBytes } = {}) {
    const given = Object.entries(query).filter(([, value]) => value !== null && value !== "");
    const parameters = query instanceof URLSearchParams ? query : new URLSearchParams(given);
    const url = `api/${path.map(segment).join("/")}${parameters.size > 0 ? `?${parameters}` : ""}`;
    let response;
    try {
        response = await fetch(url, {
            method,
            signal,
            credentials: "omit",
            cache: "no-store",
            headers: {
                authorization: `Basic ${sessionStorage.getItem(STORED) ?? ""}`,
                "x-requested-with": "JumpMQ",
                ...(body === undefined ? {} : { "content-type": "application/json" }),
                ...headers,
            },
            body: body === undefined || body instanceof Blob ? body : toJson(body),
        });
    } catch (error) {
        if (error.name === "AbortError") {
            throw error;
        }
        throw new ApiError(0, "unreachable", "Cannot reach the broker.");
    }
    if (asBytes && response.ok) {
        return response.blob();
    }
    const text = await response.text();
    let document;
    try {
        document = text === "" ? { created: response.status === 201 } : parseJson(text);
    } catch {
        throw new ApiError(response.status, "unreadable", `The response to ${method} ${url} is not valid JSON.`);
    }
    if (!response.ok) {
        const reason = (typeof document?.reason === "string" && document.reason) || `The broker has answered with the HTTP status ${response.status}`;
        throw new ApiError(response.status, document?.error ?? "", explained(reason, path));
    }
    return document;
}

/** Lets the browser save a Blob as a file. */
export function download(name, blob) {
    const url = URL.createObjectURL(blob);
    Object.assign(document.createElement("a"), { href: url, download: name }).click();
    // The browser has begun by the next turn.
    setTimeout(() => URL.revokeObjectURL(url));
}
