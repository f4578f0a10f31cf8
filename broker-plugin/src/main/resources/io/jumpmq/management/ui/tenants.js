// The tenants of an elastic queue: their backlogs and overrides, and the actions on one of them.

import { ApiError } from "./api.js";
import { actionButton as button, dangerButton } from "./dialogs.js";
import { escaped, h, patch } from "./dom.js";
import { count, counted, duration, rate } from "./format.js";
import { field, folded, form, textInput } from "./forms.js";
import { help } from "./help.js";
import { purgeAfterPreview } from "./key-backlog.js";
import { notice } from "./notices.js";
import { badge, card, shortTable, unbroken } from "./parts.js";
import { durationField } from "./pause.js";
import { problemBadge } from "./states.js";

const MOST_ROWS = 100;
/** The problem of a tenant that is held back, and the cause if that problem has several. */
const HOLDS = {
    pause: ["tenant_paused"],
    back_off: ["tenant_backing_off"],
    outage: ["tenant_outage"],
    trial: ["tenant_outage", "crashes workers"],
    rate: ["tenant_limited", "by its rate"],
    max_unacked: ["tenant_limited", "by max unacked"],
};
const RULES = {
    weight: ["Tenant weight", "A whole number, or a fraction below 1."],
    rate: ["Tenant rate", "Such as 50/s, 600/m or 1000/h, or unlimited."],
    max_unacked: ["Tenant max unacked", "A whole number, or unlimited."],
    max_length: ["Tenant max length", "A whole number, or unlimited."],
};

/** A name as text. Characters that cannot be seen are shown as escapes. */
const visible = name => name.replace(/\p{Cc}|^\s|\s$/gu, escaped);
export const shownTenant = name => (name === "" ? h("i", null, "no tenant") : unbroken(visible(name), h("code", null, visible(name))));
const rules = values => Object.entries(values).map(([name, value]) => `${name.replace("_", " ")} ${value}`).join(", ");

function hold(row) {
    const [kind, cause] = HOLDS[row.held_by] ?? [];
    const left = row.resumes_in_milliseconds ?? (row.back_off_milliseconds || null);
    return [
        kind && problemBadge(kind),
        cause && h("div", null, h("small", null, cause)),
        left !== null && h("div", { class: "muted" }, h("small", null, `resumes in ${duration(left)}`)),
        row.full && [" ", badge("full", "change")],
    ];
}

/** The part of a queue's page that only a queue with tenants has. */
export class Tenants {
    #view;
    #path;
    #list = h("div", { class: "tenants" });
    #result = h("div", { "aria-live": "polite" });
    #chosen = h("div", { class: "chosen-tenant" });
    element;

    constructor(view, vhost, name) {
        this.#view = view;
        this.#path = ["queues", vhost, name, "tenants"];
        const tenant = textInput({});
        const fields = field("Tenant", tenant, "Leave empty for the messages without a tenant.");
        const other = folded("Manage a tenant that is not listed", form({ button: "Manage…", fields, submit: () => this.manage(tenant.value) }));
        this.element = card("Tenants", help("tenant", "weight", "failure", "back-off", "outage"), this.#list, this.#chosen, this.#result, other);
        this.element.hidden = true;
    }

    /** Shows the tenants as they are now, and returns those that are listed. That needs read permission and a leader. */
    async update(queue) {
        this.element.hidden = !queue.has_tenants;
        try {
            const listing = queue.has_tenants ? await this.#view.get(this.#path) : null;
            patch(this.#list, listing && this.#table(listing));
            return listing?.tenants ?? [];
        } catch (error) {
            if (!(error instanceof ApiError)) {
                throw error;
            }
            patch(this.#list, h("p", { class: "empty" }, error.message));
            return [];
        }
    }

    #table({ total, held_back, defaults, tenants }) {
        const actions = ({ tenant, held_by }) => [
            ["pause", "back_off"].includes(held_by) && button("Resume", () => this.resume(tenant)),
            button("Manage…", () => this.manage(tenant)),
        ];
        const columns = [
            { title: "Tenant", cell: row => shownTenant(row.tenant) },
            { title: "Ready", numeric: true, cell: row => count(row.messages_ready) },
            { title: "Unacked", numeric: true, minor: true, cell: row => count(row.messages_unacknowledged) },
            { title: "Oldest", numeric: true, cell: row => duration(row.oldest_milliseconds) },
            { title: "Deliveries", numeric: true, cell: row => rate(row.deliveries_per_second) },
            { title: "Failures", numeric: true, cell: row => rate(row.failures_per_second) },
            tenants.some(row => row.held_by || row.full) && { title: "State", cell: hold },
            tenants.some(row => rules(row.overrides)) && { title: "Overrides", cell: row => rules(row.overrides) },
            { title: "Actions", cell: row => h("div", { class: "actions" }, actions(row)) },
        ].filter(Boolean);
        return [
            h("p", { class: "muted" }, `${counted(total, "tenant")} with messages, ${count(held_back)} held back. Defaults: ${rules(defaults)}.`),
            shortTable({ caption: "Tenants", columns, rows: tenants.slice(0, MOST_ROWS), key: row => row.tenant, empty: "No tenant has messages." }),
            (total > tenants.length || tenants.length > MOST_ROWS) && h("p", { class: "muted" }, "These have the largest backlogs, or overrides; “jumpmq queues tenants” lists more."),
        ];
    }

    /** Shows the forms for one tenant, filled in with its overrides, and takes the user to the field of one rule. */
    async manage(tenant, rule = "weight") {
        const [{ overrides }] = (await this.#view.get(this.#path, new URLSearchParams({ tenant }))).tenants;
        const inputs = Object.keys(RULES).map(name => [name, textInput({ value: String(overrides[name] ?? ""), placeholder: "default" })]);
        const values = () => Object.fromEntries(inputs.map(([name, input]) => [name, input.value.trim() || null]));
        const time = durationField("Pause the tenant for");
        patch(this.#result);
        this.#chosen.replaceChildren(
            h("h3", null, "Tenant ", shownTenant(tenant)),
            form({
                button: "Save the overrides",
                fields: inputs.map(([name, input]) => field(RULES[name][0], input, RULES[name][1])),
                submit: () => this.#send("PUT", "overrides", { overrides: { [tenant]: values() } }, "Overrides saved."),
            }),
            form({ button: "Pause the tenant", fields: time.element, submit: () => this.#pause(tenant, time.value()) }),
            h(
                "div",
                { class: "actions" },
                button("Resume the tenant", () => this.resume(tenant)),
                dangerButton("Purge the tenant…", () => this.purge(tenant)),
                button("Close", () => this.#chosen.replaceChildren()),
            ),
        );
        new Map(inputs).get(rule).focus();
    }

    #pause(tenant, time) {
        return this.#send("POST", "pause", { tenant, ...time }, "Tenant paused.");
    }

    resume(tenant) {
        return this.#send("POST", "resume", { tenant }, "Tenant resumed.");
    }

    purge(tenant) {
        return purgeAfterPreview(this.#view, this.#path, { tenant }, ["the tenant ", shownTenant(tenant)], this.#result);
    }

    async #send(method, verb, body, done) {
        await this.#view.send(method, [...this.#path, verb], { body });
        notice(done);
        await this.#view.refresh();
    }
}
