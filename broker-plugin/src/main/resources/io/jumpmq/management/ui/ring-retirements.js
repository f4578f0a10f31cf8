// Retires a ring's queues with their backlogs, and shows the progress.

import { confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { count, percent } from "./format.js";
import { help } from "./help.js";
import { attempt, notice } from "./notices.js";
import { badge, card, table } from "./parts.js";
import { troubleOf } from "./ring-problems.js";
import { href } from "./routes.js";
import { problemBadge } from "./states.js";

const pathOf = ring => ["rings", ring.vhost, ring.exchange];

/** Retires a queue of a ring, if the user agrees after a preview. */
async function retire(view, ring, queue) {
    const preview = await view.send("POST", [...pathOf(ring), "preview"], { body: { weights: { [queue]: 0 } } });
    const otherShare = preview.flows_omitted
        ? preview.moved - preview.destinations.find(d => d.destination === queue).share_before
        : preview.flows.filter(flow => flow.from !== queue).reduce((sum, flow) => sum + flow.share, 0);
    const order = ring.ordered
        ? "The ring is ordered, so they keep their order too."
        : "The ring is not ordered, so their newer messages may overtake their older ones.";
    const sure = await confirm({
        title: `Retire ${queue}?`,
        told: [
            h("p", null, "The queue leaves the ring, and each of its messages moves to its key's new queue, before that key's newer messages."),
            otherShare > 0 && h("p", null, `Another ${percent(otherShare)} of all keys move between the remaining queues. ${order}`),
        ],
        button: "Retire",
    });
    if (sure) {
        await view.send("POST", [...pathOf(ring), "retirements"], { body: { queues: [queue], if_epoch: ring.epoch } });
        notice(`${queue} is retiring.`);
        await view.refresh();
    }
}

/** Moves the messages that a retired queue has received since, after a confirmation. */
export async function moveLateMessages(view, ring, queue) {
    const sure = await confirm({
        title: `Drain ${queue}?`,
        told: [h("p", null, "Each message moves to its key's queue, where it arrives behind that key's newer messages.")],
        button: "Drain",
    });
    if (sure) {
        await view.send("POST", [...pathOf(ring), "retirements"], { body: { queues: [queue] } });
        await view.refresh();
    }
}

async function cancel(view, ring, queue) {
    const sure = await confirm({
        title: `Stop retiring ${queue}?`,
        told: [h("p", null, "Its keys may be processed out of order. It stays off the ring, unless it was bound again.")],
        button: "Stop",
    });
    if (sure) {
        await view.send("DELETE", [...pathOf(ring), "retirements", queue]);
        await view.refresh();
    }
}

function button(label, queue, action) {
    return h("button", { type: "button", "aria-label": `${label} ${queue}`, onclick: () => attempt(action) }, `${label}…`);
}

/** The card with the queues that are retiring, have no consumers or are retired and have messages, or null if there are none. */
export function retirementsCard(view, ring) {
    const abandoned = ring.destinations
        .filter(one => one.destination_type === "queue" && one.consumers === 0 && ring.destinations.length > 1)
        .map(one => ({ ...one, queue: one.destination, isBound: true }));
    const stranded = (ring.stranded ?? []).map(one => ({ ...one, isStranded: true }));
    const rows = [...ring.retirements, ...stranded, ...abandoned];
    if (rows.length === 0) {
        return null;
    }
    const state = row => {
        if (row.isBound) {
            const trouble = troubleOf(row);
            return trouble ? problemBadge(trouble.kind, trouble.severity) : "no consumers";
        }
        if (row.isStranded) {
            return [problemBadge("stranded"), " retired, but has received messages and has no consumer"];
        }
        const move = row.obstacle === null ? [badge("moving")] : [row.blocked ? problemBadge("retirement_blocked") : badge("waiting"), " ", row.obstacle];
        return row.bind_deferred ? [...move, " (bound again; returns afterwards)"] : move;
    };
    const defersExpiry = row => row.expiry_deferred || ring.abandoned?.some(one => one.queue === row.queue && one.expiry_deferred);
    const action = row => {
        if (row.isStranded) {
            return button("Drain", row.queue, () => moveLateMessages(view, ring, row.queue));
        }
        return row.isBound
            ? button("Retire", row.queue, () => retire(view, ring, row.queue))
            : button("Stop", row.queue, () => cancel(view, ring, row.queue));
    };
    const columns = [
        { title: "Queue", cell: row => h("a", { href: href("queues", ring.vhost, row.queue) }, row.queue) },
        { title: "State", cell: row => [state(row), defersExpiry(row) && " (does not expire until it is empty)"].flat() },
        { title: "Messages", numeric: true, cell: row => count(row.messages) },
        { title: "Moved", numeric: true, cell: row => (row.isBound || row.isStranded ? "" : count(row.moved)) },
        { title: "Actions", cell: action },
    ];
    const list = table({ caption: "Queues that are retiring or have no consumers", columns, rows, key: row => row.queue });
    return card("Retire queues", help("retirement"), list);
}
