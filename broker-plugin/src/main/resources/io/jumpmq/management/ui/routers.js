// Routers: their state in gossip, and how far their catalogs are behind.

import { h, patch } from "./dom.js";
import { count } from "./format.js";
import { badge, card, table } from "./parts.js";

const TONES = { alive: "good", suspect: "change", down: "bad" };

const COLUMNS = [
    { title: "Name", cell: router => router.name },
    { title: "State", cell: router => badge(router.state, TONES[router.state]) },
    { title: "Region", cell: router => router.region || "–" },
    { title: "Log entries behind", numeric: true, cell: router => count(router.lag) },
    { title: "Address", minor: true, cell: router => router.address },
    { title: "Version", wide: true, cell: router => router.version },
];

function routersTable(rows) {
    if (rows.length === 0) {
        return h("p", { class: "empty" }, "There are no routers. Start one with “jumpmq router --join HOST:PORT”.");
    }
    return table({ caption: "Routers", columns: COLUMNS, rows, key: router => `${router.name} ${router.address}` });
}

export function routersPage(view) {
    const list = h("div");
    view.title("Routers");
    view.add(card("All routers", list));
    view.live(async () => patch(list, routersTable(await view.get(["routers"]))));
}
