// The list of a queue's unacknowledged deliveries, with its search and pages.

import { shownClient } from "./clients.js";
import { h, patch } from "./dom.js";
import { count, duration } from "./format.js";
import { field } from "./forms.js";
import { help } from "./help.js";
import { shownKey } from "./messages.js";
import { pagedSearch } from "./paged-search.js";
import { badge, card, table, unbroken } from "./parts.js";
import { shownTenant } from "./tenants.js";

const MOST_LISTED = 1000;
const FORBIDDEN = [401, 403];

/** The part of a queue's page that lists its running deliveries. */
export class RunningDeliveries {
    #view;
    #path;
    #search = pagedSearch(query => this.#fetch(query), (...page) => this.#draw(...page), MOST_LISTED);
    #list = h("div");
    element = card("Running deliveries", help("key", "tenant", "holder"), h("div", { class: "filter" }, field("Search deliveries by key", this.#search.input)), this.#list);

    constructor(view, vhost, name) {
        this.#view = view;
        this.#path = ["queues", vhost, name, "deliveries"];
        this.element.hidden = true;
    }

    /** Shows the deliveries as they are now. The list appears with the first one, and then stays, so that the page does not jump. */
    async update(queue) {
        if (queue.messages_unacknowledged > 0 || !this.element.hidden) {
            await this.#search.load();
        }
    }

    #fetch(query) {
        return this.#view.getOr(this.#path, query, error => ({ total: 0, deliveries: [], error }));
    }

    #draw({ total, deliveries, error }, pager) {
        const columns = [
            { title: "Key", cell: shownKey },
            deliveries.some(row => row.tenant !== null) && { title: "Tenant", cell: row => shownTenant(row.tenant) },
            { title: "Age", numeric: true, cell: row => [duration(row.age_milliseconds), row.extended && h("div", null, badge("extended"))] },
            { title: "Holder", minor: true, cell: row => unbroken(row.member ?? row.consumer_tag ?? "–") },
            { title: "Connection", cell: row => shownClient(row) ?? "–" },
        ].filter(Boolean);
        const isSearched = this.#search.input.value !== "";
        const empty = error?.message ?? (isSearched ? "No running delivery matches." : "No delivery is unacknowledged.");
        const summary = `${count(total)} ${isSearched ? "matching" : "running"}${total > MOST_LISTED ? `; the ${count(MOST_LISTED)} oldest are listed` : ""}`;
        this.element.hidden = FORBIDDEN.includes(error?.status);
        patch(
            this.#list,
            table({ caption: "Running deliveries", columns, rows: deliveries, key: row => row.sequence, empty }),
            deliveries.length > 0 && pager(summary),
        );
    }
}
