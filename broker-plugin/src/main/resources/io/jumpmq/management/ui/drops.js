// The messages that the broker has dropped, by reason.

import { h } from "./dom.js";
import { count, rate } from "./format.js";
import { badge, table } from "./parts.js";

const COLUMNS = [
    { title: "Reason", cell: row => row.reason.replaceAll("_", " ") },
    { title: "Since node start", numeric: true, cell: row => count(row.total) },
    { title: "Rate", numeric: true, cell: row => (row.rate > 0 ? badge(rate(row.rate), "change") : rate(row.rate)) },
];

/** Builds the table of totals and rates from successive responses of `/api/overview`. */
export class DropTable {
    #previous = null;

    next(overview) {
        if (!overview.message_drops) {
            return h("p", { class: "empty" }, "Viewing dropped messages requires the “monitoring” tag.");
        }
        const now = { at: performance.now(), totals: overview.message_drops, missing: String(overview.unanswered_nodes) };
        // The totals jump when a node stops or starts to answer, so no rate is computed across such a change.
        const before = this.#previous?.missing === now.missing ? this.#previous : null;
        this.#previous = now;
        const rows = Object.entries(now.totals)
            .filter(([, total]) => total > 0)
            .map(([reason, total]) => ({
                reason,
                total,
                rate: before && Math.max(0, ((total - (before.totals[reason] ?? 0)) * 1000) / (now.at - before.at)),
            }));
        return table({ caption: "Dropped messages", columns: COLUMNS, rows, key: row => row.reason, empty: "No dropped messages." });
    }
}
