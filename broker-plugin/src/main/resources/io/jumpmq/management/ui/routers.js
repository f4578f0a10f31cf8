// Routers: their state in gossip, and how far their catalogs are behind.

import { h, patch } from "./dom.js";
import { count } from "./format.js";
import { help } from "./help.js";
import { badge, card, table } from "./parts.js";

const TONES = { alive: "good", suspect: "change", down: "bad" };

const COLUMNS = [
    { title: "Name", cell: router => router.name },
    { title: "State", cell: router => badge(router.state, TONES[router.state]) },
    { title: "Region", cell: router => router.region || "–" },
    { title: "Address", minor: true, cell: router => router.address },
    { title: "Version", wide: true, cell: router => router.version },
    { title: "Lag", numeric: true, cell: router => count(router.lag) },
];

function routersTable(rows) {
    if (rows.length === 0) {
        return h("p", { class: "empty" }, "There are no routers. Start one with “jumpmq router --join HOST:PORT”.");
    }
    const groups = ["down", "suspect", "alive"].map(state => rows.filter(router => router.state === state));
    const totals = groups.filter(group => group.length > 0).map(group => `${count(group.length)} ${group[0].state}`);
    return h("div", {},
        h("p", { class: "muted" }, `${totals.join(", ")}. Lag is the number of catalog log entries that a router lacks.`),
        table({ caption: "Routers", columns: COLUMNS, rows: groups.flat(), key: router => `${router.name} ${router.address}` }));
}

export function routersPage(view) {
    const list = h("div");
    view.title("Routers");
    view.add(card("All routers", help("router"), list));
    view.live(async () => patch(list, routersTable(await view.get(["routers"]))));
}
