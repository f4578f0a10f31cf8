// Permissions and topic permissions, as the pages of a user and of a virtual host show and change them.

import { vhostChoice } from "./access.js";
import { confirm, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { listEditor } from "./editor.js";
import { sentence } from "./format.js";
import { field, textInput } from "./forms.js";
import { card, table, warning } from "./parts.js";
import { href } from "./routes.js";

const capitalized = text => text[0].toUpperCase() + text.slice(1);

const PERMISSIONS = {
    resource: "permissions",
    noun: "permission",
    patterns: ["configure", "write", "read"],
    hint: "Regular expressions for the names of queues and exchanges. An empty one grants no access.",
    empty: { user: "No permissions: this user cannot access any virtual host.", vhost: "No permissions: no user can access this virtual host." },
    consequence: ({ user, vhost }) => `User ${user} will lose access to virtual host ${vhost}.`,
};

const TOPIC_PERMISSIONS = {
    resource: "topic-permissions",
    noun: "topic permission",
    hasExchange: true,
    patterns: ["write", "read"],
    hint: "Regular expressions for routing keys. They may contain {username} and {vhost}.",
    empty: { user: "None, so no routing key is restricted.", vhost: "None, so no routing key is restricted." },
    consequence: ({ user, vhost, exchange }) => `User ${user} will be able to use any routing key on exchange ${exchange} of virtual host ${vhost}.`,
};

const TITLES = { user: "User", vhost: "Virtual host" };

/**
 * The cards of one user's or one virtual host's permissions, and the function that updates them.
 *
 * @param owner "user" or "vhost": the kind of object that the page shows
 */
export function permissionCards(view, owner, name) {
    const sections = [PERMISSIONS, TOPIC_PERMISSIONS].map(kind => section(view, kind, owner, name));
    return {
        elements: sections.map(one => one.element),
        update: () => Promise.all(sections.map(one => one.update())),
    };
}

function section(view, kind, owner, name) {
    const other = owner === "user" ? "vhost" : "user";
    const title = `${capitalized(kind.noun)}s`;
    const list = h("div");
    const path = [`${owner}s`, name, kind.resource];
    const editor = listEditor(view, {
        noun: kind.noun,
        name: row => `of ${row.user ?? name} in ${row.vhost ?? name}${kind.hasExchange ? ` on ${row.exchange}` : ""}`,
        identity: [other, ...(kind.hasExchange ? ["exchange"] : [])],
        parts: () => ({
            [other]: field(TITLES[other], other === "vhost" ? vhostChoice(view.vhost) : textInput({ required: true })),
            ...(kind.hasExchange && { exchange: field("Exchange", textInput({ value: "amq.topic", required: true })) }),
            ...Object.fromEntries(kind.patterns.map((pattern, i) => [pattern, field(capitalized(pattern), textInput({ value: ".*" }), i === 0 && kind.hint)])),
        }),
        list: () => view.getCurrent(path),
        save: body => view.send("PUT", [kind.resource, body.vhost ?? name, body.user ?? name], { body }),
    });
    const columns = [
        { title: TITLES[other], cell: row => h("a", { href: href(`${other}s`, row[other]) }, row[other]) },
        ...(kind.hasExchange ? [{ title: "Exchange", cell: row => [row.exchange, row.warning && warning("idle", "Warning:", sentence(row.warning))] }] : []),
        ...kind.patterns.map(pattern => ({ title: capitalized(pattern), cell: row => (row[pattern] === "" ? "–" : h("code", null, row[pattern])) })),
        { title: "Actions", cell: row => h("div", { class: "actions" }, editor.editButton(row), dangerButton("Clear…", () => clear(view, kind, row, row[other]))) },
    ];
    return {
        element: card(title, list, editor.element),
        update: async () => {
            const rows = await view.get(path);
            patch(list, table({ caption: title, columns, rows, key: row => JSON.stringify([row[other], row.exchange]), empty: kind.empty[owner] }));
        },
    };
}

async function clear(view, kind, row, name) {
    const sure = await confirm({ title: `Clear this ${kind.noun}?`, told: kind.consequence(row), name, button: `Clear the ${kind.noun}` });
    if (sure) {
        // Without the parameter, the broker would clear the user's topic permissions for all exchanges.
        const query = new URLSearchParams(kind.hasExchange ? { exchange: row.exchange } : {});
        await view.change("DELETE", [kind.resource, row.vhost, row.user], `${capitalized(kind.noun)} cleared.`, { query });
    }
}
