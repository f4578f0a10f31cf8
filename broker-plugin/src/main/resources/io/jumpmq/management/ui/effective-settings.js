// The settings of an elastic queue that are in effect, and where each value comes from.

import { h } from "./dom.js";
import { count } from "./format.js";
import { help } from "./help.js";
import { card, table } from "./parts.js";

const MILLISECONDS = ["member-grace", "member-ttl", "delayed-retry-min", "delayed-retry-max", "deduplication-window"];

/** The text to show for each setting when it has no value. */
const UNSET = {
    "hash-header": "none: the key is the routing key",
    "delayed-retry-multiplier": "none: delays grow linearly",
    "delivery-limit": "none: retries never end",
    "deduplication-header": "x-deduplication-header, or else the message id",
};

function valueText({ key, value }) {
    if (value === null) {
        return UNSET[key] ?? "none";
    } else if (key === "delivery-limit") {
        return `${count(value)}, which gives up at failure ${count(value + 1)}`;
    } else if (value === "") {
        return "the default exchange";
    }
    const text = Number.isInteger(value) ? count(value) : String(value);
    return MILLISECONDS.includes(key) ? `${text} ms` : text;
}

const COLUMNS = [
    { title: "Setting", cell: setting => h("code", null, setting.key) },
    { title: "Value", cell: valueText },
    { title: "Source", cell: ({ source, policy }) => (policy === null ? source : `${source.replace("_", " ")} ${policy}`) },
];

export function settingsCard({ effective_settings: rows }) {
    return rows && card("Settings in effect", help("balance", "delivery limit", "give up", "deduplication window"), table({ caption: "Settings in effect", columns: COLUMNS, rows, key: setting => setting.key }));
}
