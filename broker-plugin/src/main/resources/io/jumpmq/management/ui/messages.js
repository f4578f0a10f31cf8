// The forms that peek at a queue's messages and redrive dead letters.

import { download } from "./api.js";
import { actionButton, confirm, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { bytes, count, counted, dateTime } from "./format.js";
import { checkbox, field, form, textInput } from "./forms.js";
import { facts, pairs, table, unbroken } from "./parts.js";

const MOST_SHOWN = 50_000;

/** A message that was fetched or peeked at. */
export function shownMessage(message, index = 0) {
    const encoding = message.payload_encoding === "base64" ? "base64" : "text";
    const payload = new Blob([encoding === "base64" ? Uint8Array.from(atob(message.payload), one => one.charCodeAt(0)) : message.payload]);
    const isWhole = payload.size >= message.payload_bytes;
    return h(
        "article",
        { class: "message", "aria-label": `Message ${index + 1}` },
        facts([
            ["Exchange", message.exchange === "" ? "(default exchange)" : message.exchange],
            ["Routing key", h("code", null, message.routing_key)],
            "redelivered" in message && ["Redelivered", message.redelivered ? "yes" : "no"],
            "due_at" in message && ["Due", dateTime(message.due_at)],
            ["Payload", `${bytes(message.payload_bytes)}, ${encoding}`],
            ["Properties", pairs(message.properties)],
        ]),
        h("pre", { tabindex: 0 }, message.payload.slice(0, MOST_SHOWN)),
        !isWhole && h("p", null, `A peek shows only the first ${counted(payload.size, "byte")}. “Get messages” lets you save the whole payload.`),
        isWhole && message.payload.length > MOST_SHOWN && h("p", null, `Only the first ${count(MOST_SHOWN)} characters are shown.`),
        isWhole && payload.size > 0 && actionButton("Save the payload", () => download(`message-${index + 1}`, payload)),
    );
}

/** Explains why a get or a move found no message. */
export function whyNoMessage({ messages_ready: ready, messages_unacknowledged: unacknowledged }) {
    if (ready > 0) {
        const cause = "wait for an acknowledgement, a retry, a paused key or a ring change";
        return `No message can be fetched now: all ${count(ready)} that are ready ${cause}. Peek shows them.`;
    }
    return unacknowledged > 0 ? "All messages are with consumers, unacknowledged." : "The queue is empty.";
}

/** A key that the API gives as `key` and `hex`. */
export function shownKey({ key, hex }) {
    if (key === null) {
        return [h("code", null, hex), h("small", null, " (hex)")];
    }
    return key === "" ? "(none)" : unbroken(key, h("code", null, key));
}

/** The fields for a key. `value()` returns the key in the API's format, or null if it is empty. */
export function keyFields(label, hint, attributes) {
    const text = textInput(attributes);
    const hex = checkbox("Hexadecimal bytes", {});
    return {
        elements: [field(label, text, `${hint ?? ""} If the queue lists its keys as TENANT/KEY, use that form.`.trim()), hex.element],
        value: () => (text.value === "" ? null : { [hex.input.checked ? "hex" : "key"]: text.value }),
    };
}

/** Peeks at the first message with a key. The key may be the empty string. */
export function firstOfKey(view, vhost, name, key) {
    return view.get(["queues", vhost, name, "keys", "first"], new URLSearchParams(key));
}

/** @param keyActions skips the message that is shown */
export function peekForm(view, vhost, name, keyActions, isPaused) {
    const position = textInput({ type: "number", min: 1, max: 10_000, value: "1", required: true });
    const key = keyFields("Or the first with key");
    const result = h("div", { "aria-live": "polite" });
    const submit = async () => {
        patch(result);
        if (key.value() && position.value !== "1") {
            throw new Error("Give either a position or a key.");
        }
        const message = key.value()
            ? await firstOfKey(view, vhost, name, key.value())
            : await view.get(["queues", "quorum", vhost, name, "peek", position.value]);
        const skipShown = async () => (await keyActions.skipShown(message)) && patch(result);
        patch(result, shownMessage(message), isPaused() && view.may("read", "write") && dangerButton("Skip this message…", skipShown));
    };
    const fields = [field("Position", position, "1 is the oldest. The message is not delivered."), key.elements];
    return [form({ button: "Peek", fields, submit }), result];
}

/** Requests one batch after another until the page is left, and reports the totals after each. */
async function redrive(view, path, body, report) {
    const totals = { examined: 0, returned: new Map(), left: new Map() };
    let cursor;
    do {
        const batch = await view.send("POST", path, { body: { ...body, cursor }, signal: view.left.signal });
        totals.examined += batch.examined;
        for (const part of ["returned", "left"]) {
            for (const [name, messages] of Object.entries(batch[part])) {
                totals[part].set(name, (totals[part].get(name) ?? 0) + messages);
            }
        }
        cursor = batch.cursor;
        report(totals, cursor === null);
    } while (cursor !== null);
    return totals;
}

function redriveReport(verb, { examined, returned, left }, isComplete = true) {
    const total = [...returned.values()].reduce((sum, messages) => sum + messages, 0);
    const messages = { title: "Messages", numeric: true, cell: row => count(row[1]) };
    const list = (title, counts) =>
        counts.size > 0 &&
        table({ caption: title, columns: [{ title, cell: row => row[0] }, messages], rows: [...counts] });
    return [
        h("p", null, `${verb} ${count(total)} of ${counted(examined, "message")}${isComplete ? "." : " so far…"}`),
        list("To queue", returned),
        list("Left because", left),
    ];
}

export function redriveForm(view, vhost, name) {
    const key = keyFields("Only with key", "Leave empty for all. They keep their order.");
    const result = h("div", { "aria-live": "polite" });
    const run = (body, verb) =>
        redrive(view, ["queues", vhost, name, "redrive"], body, (...now) => patch(result, redriveReport(verb, ...now)));
    const submit = async () => {
        const selection = key.value();
        const plan = await run({ ...selection, dry_run: true }, "Would return");
        const told = redriveReport("Would return", plan);
        if (plan.returned.size > 0 && (await confirm({ title: "Return these messages?", told, button: "Return" }))) {
            await run(selection, "Returned");
            await view.refresh();
        }
    };
    const fields = [h("p", null, "A redrive returns dead letters to the queues in which they died."), key.elements];
    return [form({ button: "Redrive…", fields, submit }), result];
}
