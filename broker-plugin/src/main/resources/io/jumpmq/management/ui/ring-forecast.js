// What a change of a ring would do, and the question before it.

import { confirmHarm } from "./dialogs.js";
import { h } from "./dom.js";
import { counted, percent, someOf } from "./format.js";
import { incomplete } from "./outage.js";
import { banner, warning } from "./parts.js";

const MAX_HOT_KEYS = 5;
const MAX_WEIGHT_GROUPS = 6;
const CRITICAL = ["unroutable", "keys_down", "down_behind_exchange", "delivery_stopped", "empty", "stranded"];

const isCritical = ({ kind }) => CRITICAL.includes(kind);

/** The broker's warnings about a ring or a change, the critical ones first. */
export function warningBanners(warnings) {
    return [
        warnings.filter(isCritical).map(({ kind, message }, i) => banner("critical", `${kind} ${i}`, "Warning:", `${message}.`)),
        warnings.filter(one => !isCritical(one)).map(({ kind, message }, i) => warning(`${kind} ${i}`, "Warning:", `${message}.`)),
    ];
}

export const allWarnings = preview => [...preview.warnings, ...(preview.minimal?.warnings ?? [])];

/** Continues a sentence about the share of keys; empty if the ring has had no traffic. */
export function withMessages(change) {
    const share = change.moved_message_share;
    return share === null ? "" : `, with about ${percent(share)} of the messages`;
}

/** The weights that change, the largest change first. Destinations with the same change are named together, and small changes are folded. */
export function weightChanges(destinations) {
    const size = d => Math.abs(d.weight_after - d.weight_before);
    const changed = destinations.filter(d => size(d) > 0).sort((a, b) => size(b) - size(a));
    const groups = [...Map.groupBy(changed, d => `${d.weight_before} → ${d.weight_after}`)];
    const text = some => some.map(([change, group]) => `${someOf(group.map(d => d.destination))}: ${change}`).join("; ");
    const rest = groups.slice(MAX_WEIGHT_GROUPS);
    return [text(groups.slice(0, MAX_WEIGHT_GROUPS)), rest.length > 0 && h("details", null, h("summary", null, counted(rest.length, "smaller change")), text(rest))];
}

/** Everything that a previewed change does, the most important first. */
export function forecast(preview) {
    const { moved_hot_keys: keys, minimal } = preview;
    const hotKey = (key, i) => [i > 0 && "; ", h("code", null, key.key), ` (${percent(key.share)}, ${key.from ?? "no queue"} → ${key.to ?? "no queue"})`];
    const [weights, smaller] = weightChanges(preview.destinations);
    return [
        h("p", null, h("b", null, percent(preview.moved)), ` of the keys move${withMessages(preview)}. The minimum for these shares is ${percent(preview.moved_minimum)}.`),
        warningBanners(allWarnings(preview)),
        preview.wait !== null && h("p", { class: preview.wait.seconds === null && "problem" }, preview.wait.description),
        weights && h("div", null, h("b", null, minimal ? "Scaled weights: " : "Weights: "), weights, smaller),
        minimal && h("p", null, minimal.description),
        keys.length > 0 &&
            h("p", null, h("b", null, "Hot keys that move: "), keys.slice(0, MAX_HOT_KEYS).map(hotKey), keys.length > MAX_HOT_KEYS && `; and ${keys.length - MAX_HOT_KEYS} more`),
        incomplete(preview.unanswered_nodes),
    ];
}

/** @param options `minimal` scales the weights, and `retire` moves the backlogs of the queues that leave */
export function previewWeights(view, vhost, ring, weights, options) {
    return view.send("POST", ["rings", vhost, ring, "preview"], { body: { weights, ...options } });
}

/** Asks before any change of a ring. Resolves to the confirmed preview, or to null. */
export function confirmRingChange({ introduction, ...question }, preview) {
    const told = shown => [introduction && h("p", null, introduction), forecast(shown)];
    return confirmHarm({ ...question, preview, told, harm: shown => shown.stranded_messages + shown.warnings.filter(isCritical).length });
}

/** The query that lets a confirmed change move paused keys. */
export const consentOf = preview => ({ ignore_pauses: preview.warnings.some(one => one.kind === "paused_keys") });

/** Sets the weights of a confirmed preview, unless the ring has changed since. */
export function setWeights(view, vhost, ring, preview, body) {
    return view.send("PUT", ["rings", vhost, ring, "weights"], { body: { ...body, if_epoch: preview.before.epoch }, query: consentOf(preview) });
}

/** The notice after a change. */
export const outcomeOf = result => `${percent(result.moved)} of the keys moved${withMessages(result)}, epoch ${result.after.epoch}.`;
