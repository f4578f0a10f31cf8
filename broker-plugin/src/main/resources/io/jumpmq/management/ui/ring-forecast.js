// What a ring change does to the ring's traffic.

import { confirmHarm } from "./dialogs.js";
import { h } from "./dom.js";
import { percent } from "./format.js";
import { incomplete } from "./outage.js";
import { table, warning } from "./parts.js";
import { waitEstimate } from "./ring-order.js";
import { pauseWarning } from "./ring-pauses.js";

const ROWS = 5;
const route = key => `${key.from ?? "(unroutable)"} → ${key.to ?? "(unroutable)"}`;
const COLUMNS = [
    { title: "Hot key", cell: key => [h("code", null, key.key), h("br"), h("small", null, route(key))] },
    { title: "Messages", numeric: true, cell: key => percent(key.share) },
];

/** Continues a sentence about the share of keys; empty if the ring has had no traffic. */
export function withMessages(change) {
    const share = change.moved_message_share;
    return share === null ? "" : `, with about ${percent(share)} of the messages`;
}

/** The broker's warnings about a ring or a change. */
export const warningBanners = warnings => warnings.map(({ kind, message }) => warning(`${kind} ${message}`, "Warning:", `${message}.`));

export const previewWeights = (view, vhost, ring, weights) => view.send("POST", ["rings", vhost, ring, "preview"], { body: { weights } });

/** Asks before any change of a ring. Resolves to the confirmed preview, or to null. */
export function confirmRingChange(question, preview) {
    return confirmHarm({ ...question, preview, told: forecast, harm: ({ warnings }) => warnings.filter(one => ["empty", "stranded"].includes(one.kind)).length });
}

/** The least possible movement, the warnings, the share of messages, the hot and paused keys that move, and an ordered ring's wait. */
export function forecast(preview) {
    const { moved_message_share: share, moved_hot_keys: keys } = preview;
    return h(
        "div",
        null,
        h("p", null, "Minimum for these shares: ", h("b", { class: "whole" }, percent(preview.moved_minimum))),
        warningBanners(preview.warnings),
        share !== null &&
            h("p", null, "The keys that move carry about ", h("b", { class: "whole" }, percent(share)), " of the messages."),
        keys.length > 0 && table({ caption: "Hot keys that move", columns: COLUMNS, rows: keys.slice(0, ROWS) }),
        keys.length > ROWS && h("p", { class: "muted" }, `And ${keys.length - ROWS} more.`),
        pauseWarning(preview),
        incomplete(preview.unanswered_nodes),
        preview.wait !== null && waitEstimate(preview.wait),
    );
}
