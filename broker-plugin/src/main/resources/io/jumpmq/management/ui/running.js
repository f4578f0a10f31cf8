// The list of a queue's unacknowledged deliveries, with its search and pages.

import { ApiError } from "./api.js";
import { shownClient } from "./clients.js";
import { h, patch } from "./dom.js";
import { count, duration } from "./format.js";
import { field, textInput } from "./forms.js";
import { help } from "./help.js";
import { shownKey } from "./messages.js";
import { attempt } from "./notices.js";
import { badge, card, pager, table, unbroken } from "./parts.js";
import { shownTenant } from "./tenants.js";

const PAGE_SIZE = 10;
const MOST_LISTED = 1000;
const FORBIDDEN = [401, 403];

/** The part of a queue's page that lists its running deliveries. */
export class RunningDeliveries {
    #view;
    #path;
    #page = 1;
    #loads = 0;
    #search = textInput({ type: "search", maxlength: 2048, oninput: () => this.#turnTo(1) });
    #list = h("div");
    element = card("Running deliveries", help("key", "tenant", "holder"), h("div", { class: "filter" }, field("Search deliveries by key", this.#search)), this.#list);

    constructor(view, vhost, name) {
        this.#view = view;
        this.#path = ["queues", vhost, name, "deliveries"];
        this.element.hidden = true;
    }

    /** Shows the deliveries as they are now. The list appears with the first one, and then stays, so that the page does not jump. */
    async update(queue) {
        if (queue.messages_unacknowledged > 0 || !this.element.hidden) {
            await this.#load();
        }
    }

    #turnTo(page) {
        this.#page = page;
        return attempt(() => this.#load());
    }

    async #load() {
        const load = ++this.#loads;
        const answer = await this.#fetch();
        const pages = Math.max(1, Math.ceil(Math.min(answer.total, MOST_LISTED) / PAGE_SIZE));
        if (load !== this.#loads) {
            return;
        } else if (this.#page > pages) {
            this.#page = pages;
            await this.#load();
        } else {
            this.#draw(answer, pages);
        }
    }

    async #fetch() {
        try {
            return await this.#view.get(this.#path, { search: this.#search.value, offset: (this.#page - 1) * PAGE_SIZE || null, count: PAGE_SIZE });
        } catch (error) {
            if (error instanceof ApiError) {
                return { total: 0, deliveries: [], error };
            }
            throw error;
        }
    }

    #draw({ total, deliveries, error }, pages) {
        const columns = [
            { title: "Key", cell: shownKey },
            deliveries.some(row => row.tenant !== null) && { title: "Tenant", cell: row => shownTenant(row.tenant) },
            { title: "Age", numeric: true, cell: row => [duration(row.age_milliseconds), row.extended && h("div", null, badge("extended"))] },
            { title: "Holder", minor: true, cell: row => unbroken(row.member ?? row.consumer_tag ?? "–") },
            { title: "Connection", cell: row => shownClient(row) ?? "–" },
        ].filter(Boolean);
        const isSearched = this.#search.value !== "";
        const empty = error?.message ?? (isSearched ? "No running delivery matches." : "No delivery is unacknowledged.");
        const summary = `${count(total)} ${isSearched ? "matching" : "running"}${total > MOST_LISTED ? `; the ${count(MOST_LISTED)} oldest are listed` : ""}`;
        this.element.hidden = FORBIDDEN.includes(error?.status);
        patch(
            this.#list,
            table({ caption: "Running deliveries", columns, rows: deliveries, key: row => row.sequence, empty }),
            deliveries.length > 0 && pager(this.#page, pages, page => this.#turnTo(page), summary),
        );
    }
}
