// The tenants of an elastic queue: their backlogs and overrides, and the actions on one of them.

import { actionButton as button, dangerButton } from "./dialogs.js";
import { escaped, h, patch } from "./dom.js";
import { editForm } from "./editor.js";
import { count, counted, duration, rate } from "./format.js";
import { field, folded, form, textInput } from "./forms.js";
import { help } from "./help.js";
import { purgeAfterPreview } from "./key-backlog.js";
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

const rowOf = async (view, path, tenant) => (await view.get(path, new URLSearchParams({ tenant }))).tenants[0];

/** Resumes a tenant, which also ends its back-off. The `path` is that of the queue's tenants. */
export async function resumeTenant(view, path, tenant) {
    const before = await rowOf(view, path, tenant).catch(() => null);
    const { was_paused } = await view.send("POST", [...path, "resume"], { body: { tenant } });
    await view.finish(was_paused || before?.held_by === "back_off" ? "Tenant resumed." : "The tenant was not paused.");
}

const valuesOf = ({ tenant, overrides }) => ({ ...overrides, tenant });

const overridesKind = (view, path) => ({
    noun: "tenant",
    name: ({ tenant }) => `“${visible(tenant)}”`,
    identity: ["tenant"],
    button: "Save the overrides",
    parts: () => Object.fromEntries(Object.entries(RULES).map(([name, [label, hint]]) => [name, field(label, textInput({ name, placeholder: "default" }), hint)])),
    list: async ({ tenant }) => [valuesOf(await rowOf(view, path, tenant))],
    save: ({ tenant }, changes) => {
        const changed = Object.fromEntries(Object.entries(changes).map(([name, value]) => [name, value.trim() || null]));
        return view.send("PUT", [...path, "overrides"], { body: { overrides: { [tenant]: changed } } });
    },
});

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
        this.element = card("Tenants", help("tenant", "weight", "failure", "back-off", "outage"), this.#list, this.#chosen, this.#result, view.may("read", "write") && other);
        this.element.hidden = true;
    }

    /** Shows the tenants as they are now, and returns those that are listed. That needs read permission and a leader. */
    async update(queue) {
        this.element.hidden = !queue.has_tenants;
        const listing = queue.has_tenants && (await this.#view.getOr(this.#path, {}, error => ({ error })));
        patch(this.#list, listing && (listing.error ? h("p", { class: "empty" }, listing.error.message) : this.#table(listing)));
        return listing?.tenants ?? [];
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
            this.#view.may("read", "write") && { title: "Actions", cell: row => h("div", { class: "actions" }, actions(row)) },
        ].filter(Boolean);
        return [
            h("p", { class: "muted" }, `${counted(total, "tenant")} with messages, ${count(held_back)} held back. Defaults: ${rules(defaults)}.`),
            shortTable({ caption: "Tenants", columns, rows: tenants.slice(0, MOST_ROWS), key: row => row.tenant, empty: "No tenant has messages." }),
            (total > tenants.length || tenants.length > MOST_ROWS) && h("p", { class: "muted" }, "These have the largest backlogs, or overrides; “jumpmq queues tenants” lists more."),
        ];
    }

    /** Shows the forms for one tenant, filled in with its overrides, and takes the user to the field of one rule. */
    async manage(tenant, rule = "weight") {
        const overrides = editForm(this.#view, overridesKind(this.#view, this.#path));
        overrides.show(valuesOf(await rowOf(this.#view, this.#path, tenant)));
        const time = durationField("Pause the tenant for");
        patch(this.#result);
        this.#chosen.replaceChildren(
            h("h3", null, "Tenant ", shownTenant(tenant)),
            overrides.element,
            form({ button: "Pause the tenant", fields: time.element, submit: () => this.#pause(tenant, time.value()) }),
            h(
                "div",
                { class: "actions" },
                button("Resume the tenant", () => this.resume(tenant)),
                dangerButton("Purge the tenant…", () => this.purge(tenant)),
                button("Close", () => this.#chosen.replaceChildren()),
            ),
        );
        overrides.element.elements[rule].focus();
    }

    async #pause(tenant, time) {
        await this.#view.send("POST", [...this.#path, "pause"], { body: { tenant, ...time } });
        const row = await rowOf(this.#view, this.#path, tenant).catch(() => null);
        const isIdle = row?.messages_ready + row?.messages_unacknowledged === 0;
        await this.#view.finish(`Tenant paused.${isIdle ? " No message has this tenant now: check its spelling." : ""}`, isIdle ? "problem" : "done");
    }

    resume(tenant) {
        return resumeTenant(this.#view, this.#path, tenant);
    }

    purge(tenant) {
        return purgeAfterPreview(this.#view, this.#path, { tenant }, ["the tenant ", shownTenant(tenant)], this.#result);
    }
}
