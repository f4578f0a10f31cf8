// The forms that take messages out of a queue.

import { h } from "./dom.js";
import { counted } from "./format.js";
import { choice, destinationInput, field, form, textInput } from "./forms.js";
import { acceptsTaking } from "./harm.js";
import { shownMessage, whyNoMessage } from "./messages.js";

const WITHHELD = "The queue has more messages than it has handed out. An elastic queue hands out one message of a key at a time, and one answer has a limited size. Peek shows the others.";

export function getForm(view, vhost, name) {
    const modes = [
        ["ack_requeue_true", "requeue (marked redelivered)"],
        ["ack_requeue_false", "acknowledge (remove from the queue)"],
        ["reject_requeue_false", "reject (dead-letter or drop)"],
    ];
    const markDanger = () => (mode.form.querySelector("button").className = mode.value === "ack_requeue_true" ? "primary" : "danger");
    const mode = choice(modes, { onchange: markDanger });
    const amount = textInput({ type: "number", min: 1, max: 1000, value: "1", required: true });
    const encoding = choice([
        ["auto", "text where possible"],
        ["base64", "base64"],
    ]);
    const result = h("div", { "aria-live": "polite" });
    return [
        form({
            button: "Get",
            fields: [field("Ack mode", mode), field("Messages", amount), field("Payload encoding", encoding)],
            submit: async () => {
                const effect = { ack_requeue_false: "deletes them", reject_requeue_false: "dead-letters or drops them" }[mode.value];
                if (effect && (await acceptsTaking(view, vhost, name, { button: "Get", limit: Number(amount.value), effect })) === null) {
                    return;
                }
                const messages = await view.send("POST", ["queues", vhost, name, "get"], {
                    body: { count: Number(amount.value), ackmode: mode.value, encoding: encoding.value },
                });
                const reason = messages.length === 0 && whyNoMessage(await view.get(["queues", vhost, name]));
                const rest = messages.length < Number(amount.value) && messages.at(-1)?.message_count > 0 && WITHHELD;
                result.replaceChildren(h("p", { class: "empty" }, reason || rest), ...messages.map(shownMessage));
                await view.refresh();
            },
        }),
        result,
    ];
}

// The broker moves so many at a time.
const MOVED_AT_ONCE = 1000;

export function moveForm(view, vhost, name) {
    const key = textInput({});
    const keyField = field("With routing key", key, "Leave empty to keep each message's routing key.");
    const type = choice(["queue", "exchange"], { onchange: () => (keyField.hidden = type.value === "queue") });
    const [destination, known] = destinationInput(view, vhost, type);
    keyField.hidden = true;
    const amount = textInput({ type: "number", min: 1, placeholder: "all ready messages" });
    return form({
        button: "Move…",
        fields: [
            known,
            field("Destination type", type),
            field("Destination", destination, "Messages that move to a queue keep their keys."),
            keyField,
            field("Messages", amount, "Moved in order, oldest first. The move stops at the first message that no queue accepts."),
        ],
        submit: async () => {
            if (type.value === "queue" && destination.value === name) {
                throw new Error("The messages are in this queue already.");
            }
            const target = type.value === "queue" ? { exchange: "amq.default", routing_key: destination.value } : { exchange: destination.value, routing_key: key.value || undefined };
            const limit = amount.value === "" ? Infinity : Number(amount.value);
            const wanted = await acceptsTaking(view, vhost, name, { button: "Move", limit, effect: `publishes them to ${destination.value}` });
            if (wanted === null) {
                return;
            }
            let moved = 0;
            let stopped = null;
            let last = 1;
            while (moved < wanted && last > 0 && stopped === null) {
                ({ moved: last, stopped } = await view.send("POST", ["queues", vhost, name, "move"], {
                    body: { ...target, count: Math.min(MOVED_AT_ONCE, wanted - moved) },
                }));
                moved += last;
            }
            const told = `${counted(moved, "message")} moved to ${destination.value}`;
            const rest = moved < Math.max(1, wanted) ? ` ${whyNoMessage(await view.get(["queues", vhost, name]))}` : "";
            await view.finish(stopped === null ? `${told}.${rest}` : `${told}; stopped at the next one: ${stopped}.`, stopped === null ? "done" : "problem");
        },
    });
}
