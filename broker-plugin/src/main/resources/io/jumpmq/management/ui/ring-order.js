// The waits of an ordered ring: those in progress, and those that gave up order.

import { mayWeigh } from "./access.js";
import { actionButton, confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { count, counted, someOf } from "./format.js";
import { help } from "./help.js";
import { badge, card, shortTable } from "./parts.js";
import { href } from "./routes.js";

/** Marks a change of the history after which the ring gave up order. */
export function lostOrderNote(lost) {
    return lost !== null && [" ", badge("gave up order", "change"), " ", h("small", null, lost.description)];
}

async function release(view, ring) {
    const told = "Deliveries resume at once, so the keys that moved may be processed out of order.";
    if (await confirm({ title: `Release ${counted(ring.waiting_queues, "queue")}?`, told, button: "Release", kind: "danger" })) {
        const { released } = await view.send("POST", ["rings", ring.vhost, ring.exchange, "release"], { body: {} });
        await view.finish(`Released ${counted(released.length, "queue")}.`);
    }
}

function state(wait) {
    if (wait.chained) {
        return badge("also waiting", "change");
    }
    return wait.messages === null ? badge("unreachable", "bad") : badge("draining");
}

/** The card that lists which queues wait for which others, or null if no queue waits. */
export function waitsCard(view, ring) {
    if (ring.waits.length === 0) {
        return null;
    }
    const link = queue => h("a", { href: href("queues", ring.vhost, queue) }, queue);
    const columns = [
        { title: "Queues", cell: wait => someOf(wait.queues) },
        { title: "Wait for", cell: wait => [link(wait.waits_for), " ", state(wait)] },
        { title: "Messages left", numeric: true, cell: wait => count(wait.messages) },
        { title: "Since epoch", numeric: true, minor: true, cell: wait => String(wait.epoch) },
    ];
    return card(
        "Waiting queues",
        help("ordered ring", "settle", "epoch"),
        h("p", null, "The keys that moved to these queues wait until their older messages are settled."),
        shortTable({ caption: "Waits between queues", columns, rows: ring.waits }),
        ring.waits_omitted > 0 && h("p", { class: "muted" }, `And ${count(ring.waits_omitted)} more.`),
        ring.waits.every(wait => wait.queues.every(queue => mayWeigh(ring.vhost, ring.exchange, queue))) && h("div", { class: "actions" }, actionButton("Release…", () => release(view, ring))),
    );
}
