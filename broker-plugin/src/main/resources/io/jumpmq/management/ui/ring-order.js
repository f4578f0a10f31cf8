// The waits of an ordered ring: current ones, and the estimate for a change.

import { confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { count, counted, dateTime, duration, someOf } from "./format.js";
import { help } from "./help.js";
import { attempt, notice } from "./notices.js";
import { badge, banner, card, table, warning } from "./parts.js";
import { href } from "./routes.js";

function timeout(millis) {
    return millis === 0 ? "Waits have no timeout." : `A wait times out after ${count(millis)} ms without progress.`;
}

/** Describes the `wait` of a preview. */
export function waitEstimate(wait) {
    const pause = "To stay in order, the moved keys wait";
    const backlog = wait.messages === null ? "its messages" : counted(wait.messages, "message");
    const until = `until ${wait.queue} has settled ${backlog}`;
    if (wait.seconds === null) {
        const cause = wait.messages === null ? "is down" : "has settled nothing recently";
        return h("p", { class: "problem" }, `${pause} ${until}. That queue ${cause}. ${timeout(wait.timeout)}`);
    }
    const time = wait.seconds < 1 ? "less than a second" : `about ${duration(wait.seconds * 1000)}, ${until}`;
    return h("p", null, `${pause} for ${time}.`);
}

/** One note for each ordered ring whose change a queue waits for. */
export function waitNotes(queue) {
    return (queue.waits_for_rings ?? []).map(ring =>
        banner(
            "info",
            `ring ${ring}`,
            `Moved keys wait for a change of the ring ${ring}.`,
            "Their old queues must first settle their older messages.",
            help("ordered ring", "settle"),
        ),
    );
}

const CAUSES = {
    stalled: queue => `the wait for ${queue} timed out without progress`,
    unreachable: queue => `the wait for ${queue} timed out while it was unreachable`,
    chain: queue => `the wait for ${queue} timed out with an earlier wait`,
    released: queue => `an operator released the wait for ${queue}`,
    deleted: queue => `${queue} was deleted with unacknowledged deliveries`,
    moved: queue => `an operator moved messages out of ${queue} during the wait`,
    interrupted: queue => `the retirement of ${queue} ended before its backlog had moved`,
    limit: queue => `the wait for ${queue} ended at a limit`,
};

/** Marks a change of the history after which the ring gave up order. */
export function lostOrderNote(lost) {
    return lost !== null && [" ", badge("gave up order", "change"), " ", h("small", null, CAUSES[lost.cause](lost.queue))];
}

/** A banner if the ring has given up order, and otherwise null. */
export function lostOrderBanner(ring) {
    const [last] = ring.lost_order;
    if (last === undefined) {
        return null;
    }
    return warning(
        "lost order",
        `The ring gave up order after ${counted(ring.lost_order.length, "change")}.`,
        `Moved keys may have been processed out of order. Epoch ${last.epoch}, at ${dateTime(last.at)}: ${CAUSES[last.cause](last.queue)}.`,
    );
}

async function release(view, ring) {
    const sure = await confirm({
        title: `Release ${counted(ring.waiting_queues, "queue")}?`,
        told: [h("p", null, "Deliveries resume at once, so the keys that moved may be processed out of order.")],
        button: "Release",
    });
    if (sure) {
        const { released } = await view.send("POST", ["rings", ring.vhost, ring.exchange, "release"], { body: {} });
        notice(`Released ${counted(released.length, "queue")}.`);
        await view.refresh();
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
        h(
            "p",
            null,
            "The keys that moved to these queues wait until their older messages are settled. ",
            ring.ordered && timeout(ring.ordered_timeout),
        ),
        table({ caption: "Waits between queues", columns, rows: ring.waits }),
        ring.full_queues.length > 0 &&
            h("p", { class: "problem" }, `At the length limit, with backpressure on publishers until the wait ends: ${someOf(ring.full_queues)}.`),
        ring.waits_omitted > 0 && h("p", { class: "muted" }, `And ${count(ring.waits_omitted)} more.`),
        h(
            "p",
            { class: "muted" },
            "If a queue makes no progress, start a consumer or retire the queue, close the connection of a consumer that hangs, ",
            "or free its stuck keys. These remedies keep the order, and a release does not.",
        ),
        h(
            "div",
            { class: "actions" },
            h("button", { type: "button", onclick: () => attempt(() => release(view, ring)) }, "Release…"),
        ),
    );
}
