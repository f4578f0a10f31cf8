// Retires a ring's queues with their backlogs, and shows the progress.

import { may, mayWeigh } from "./access.js";
import { actionButton, confirm, confirmHarm } from "./dialogs.js";
import { h } from "./dom.js";
import { count, counted } from "./format.js";
import { help } from "./help.js";
import { badge, card, shortTable } from "./parts.js";
import { confirmRingChange, consentOf, previewWeights } from "./ring-forecast.js";
import { troubleOf } from "./ring-problems.js";
import { href } from "./routes.js";
import { problemBadge } from "./states.js";

const pathOf = ring => ["rings", ring.vhost, ring.exchange, "retirements"];

/**
 * Retires a queue of a ring, or drains one that has left it, if the user agrees after a preview.
 *
 * @param ring its `vhost` and `exchange`
 */
export async function retire(view, ring, queue, isBound) {
    const messages = counted((await view.get(["queues", ring.vhost, queue])).messages, "message");
    const [button, introduction] = isBound
        ? ["Retire", `The queue leaves the ring with ${messages}. Each moves to its key's new queue, before that key's newer messages.`]
        : ["Drain", `The queue has ${messages}. Each moves to its key's queue, where it may arrive behind that key's newer messages.`];
    const question = { title: `${button} ${queue}?`, button };
    const preview = await (isBound
        ? confirmRingChange({ ...question, introduction }, () => previewWeights(view, ring.vhost, ring.exchange, { [queue]: 0 }, { retire: true }))
        : confirm({ ...question, told: introduction }));
    if (preview) {
        const request = isBound ? { body: { queues: [queue], if_epoch: preview.before.epoch }, query: consentOf(preview) } : { body: { queues: [queue] } };
        await view.change("POST", pathOf(ring), `${queue} is retiring.`, request);
    }
}

async function cancel(view, ring, queue) {
    const question = {
        title: `Stop retiring ${queue}?`,
        button: "Stop",
        preview: async () => (await view.get(["queues", ring.vhost, queue])).messages ?? 0,
        told: left => h("p", null, `It keeps ${counted(left, "message")}, whose keys may be processed out of order. It stays off the ring, unless it was bound again.`),
        harm: left => left,
    };
    if ((await confirmHarm(question)) !== null) {
        await view.change("DELETE", [...pathOf(ring), queue], `${queue} is no longer retiring.`);
    }
}

const button = (verb, queue, run) => actionButton(`${verb}…`, run, { label: `${verb} ${queue}` });

/** The card with the queues that are retiring, have no consumers or are retired and have messages, or null if there are none. */
export function retirementsCard(view, ring) {
    const abandoned = ring.destinations
        .filter(one => one.destination_type === "queue" && one.consumers === 0 && ring.destinations.length > 1)
        .map(one => ({ ...one, queue: one.destination, isBound: true }))
        .sort((a, b) => b.messages - a.messages);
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
        const verb = row.isBound ? "Retire" : row.isStranded ? "Drain" : "Stop";
        const isAllowed = verb === "Stop" ? mayWeigh(ring.vhost, ring.exchange, row.queue) : [ring.exchange, row.queue].every(name => may(ring.vhost, name, "read", "write"));
        return isAllowed && button(verb, row.queue, () => (verb === "Stop" ? cancel(view, ring, row.queue) : retire(view, ring, row.queue, row.isBound)));
    };
    const columns = [
        { title: "Queue", cell: row => h("a", { href: href("queues", ring.vhost, row.queue) }, row.queue) },
        { title: "State", cell: row => [state(row), defersExpiry(row) && " (does not expire until it is empty)"].flat() },
        { title: "Messages", numeric: true, cell: row => count(row.messages) },
        { title: "Moved", numeric: true, cell: row => (row.isBound || row.isStranded ? "" : count(row.moved)) },
        { title: "Actions", cell: action },
    ];
    const list = shortTable({ caption: "Queues that are retiring or have no consumers", columns, rows, key: row => row.queue });
    return card("Retire queues", help("retirement"), list);
}
