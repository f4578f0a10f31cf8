// The workers of a ring whose queues have a single active consumer, and the broker's note if one of them has most queues.

import { shownClient } from "./clients.js";
import { h } from "./dom.js";
import { count, percent } from "./format.js";
import { card, table } from "./parts.js";
import { href } from "./routes.js";

const MAX_ACTIVE_NAMES = 12;
const MAX_STANDBY_NAMES = 3;

/** The queues beyond the limit are folded. */
function queueLinks(vhost, names, total, limit) {
    const links = some => some.map((name, i) => [i > 0 && ", ", h("a", { href: href("queues", vhost, name) }, name)]);
    const unnamed = total > names.length && ` and ${count(total - names.length)} more`;
    const folded = names.length > limit && h("details", null, h("summary", null, `${count(total - limit)} more`), links(names.slice(limit)), unnamed);
    return total === 0 ? "–" : [links(names.slice(0, limit)), folded || unnamed];
}

function standby(vhost, worker, queueCount) {
    if (worker.standby_count > MAX_STANDBY_NAMES && worker.standby_count + worker.active_queues.length === queueCount) {
        return `${worker.active_queues.length === 0 ? "all" : "the other"} ${count(worker.standby_count)}`;
    }
    return queueLinks(vhost, worker.standby_queues, worker.standby_count, MAX_STANDBY_NAMES);
}

const shownNote = ({ message, command }) =>
    h("div", { class: "banner info", "data-key": "note" }, h("strong", null, "Note:"), " ", message, command && h("pre", null, command));

/** Nothing if no queue of the ring has a single active consumer. */
export function workersCard({ vhost, workers }) {
    if (workers === undefined) {
        return null;
    }
    const columns = [
        { title: "Worker", cell: worker => h("div", null, shownClient(worker)) },
        { title: "Share", numeric: true, cell: worker => percent(worker.share) },
        { title: "Active queues", cell: worker => queueLinks(vhost, worker.active_queues, worker.active_queues.length, MAX_ACTIVE_NAMES) },
        { title: "Stands by for", cell: worker => standby(vhost, worker, workers.queue_count) },
    ];
    return card(
        "Workers",
        workers.note && shownNote(workers.note),
        table({ caption: "Workers", columns, rows: workers.connections, key: worker => worker.connection, empty: "No workers are known." }),
        workers.remarks.map(text => h("p", { class: "muted" }, text)),
    );
}
