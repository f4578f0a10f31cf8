// Permissions and topic permissions, as the pages of a user and of a virtual host show and change them.

import { confirm, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { field, folded, form, textInput } from "./forms.js";
import { notice } from "./notices.js";
import { card, table } from "./parts.js";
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
 * @param otherInput creates the control that chooses the virtual host on a user's page, or the user on a virtual host's page
 */
export function permissionCards(view, owner, name, otherInput) {
    const sections = [PERMISSIONS, TOPIC_PERMISSIONS].map(kind => section(view, kind, { owner, name, otherInput }));
    return {
        elements: sections.map(one => one.element),
        update: () => Promise.all(sections.map(one => one.update())),
    };
}

function section(view, kind, { owner, name, otherInput }) {
    const other = owner === "user" ? "vhost" : "user";
    const title = `${capitalized(kind.noun)}s`;
    const list = h("div");
    const columns = [
        { title: TITLES[other], cell: row => h("a", { href: href(`${other}s`, row[other]) }, row[other]) },
        ...(kind.hasExchange ? [{ title: "Exchange", cell: row => row.exchange }] : []),
        ...kind.patterns.map(pattern => ({ title: capitalized(pattern), cell: row => (row[pattern] === "" ? "–" : h("code", null, row[pattern])) })),
        { title: "Actions", cell: row => dangerButton("Clear…", () => clear(view, kind, row, row[other])) },
    ];
    const input = otherInput();
    const editor = permissionForm(view, kind, field(TITLES[other], input), () => ({ [owner]: name, [other]: input.value }));
    return {
        element: card(title, list, folded(`Set a ${kind.noun}`, editor)),
        update: async () => {
            const rows = await view.get([`${owner}s`, name, kind.resource]);
            patch(list, table({ caption: title, columns, rows, key: row => JSON.stringify([row[other], row.exchange]), empty: kind.empty[owner] }));
        },
    };
}

async function clear(view, kind, row, name) {
    const sure = await confirm({ title: `Clear this ${kind.noun}?`, told: kind.consequence(row), name, button: `Clear the ${kind.noun}` });
    if (sure) {
        // Without the parameter, the broker would clear the user's topic permissions for all exchanges.
        const query = new URLSearchParams(kind.hasExchange ? { exchange: row.exchange } : {});
        await view.send("DELETE", [kind.resource, row.vhost, row.user], { query });
        notice(`${capitalized(kind.noun)} cleared.`);
        await view.refresh();
    }
}

function permissionForm(view, kind, otherField, chosen) {
    const inputs = [
        ...(kind.hasExchange ? [["exchange", textInput({ value: "amq.topic", required: true })]] : []),
        ...kind.patterns.map(pattern => [pattern, textInput({ value: ".*" })]),
    ];
    return form({
        button: "Set",
        fields: [otherField, inputs.map(([key, input]) => field(capitalized(key), input, key === kind.patterns[0] ? kind.hint : null))],
        submit: async () => {
            const { user, vhost } = chosen();
            await view.send("PUT", [kind.resource, vhost, user], { body: Object.fromEntries(inputs.map(([key, input]) => [key, input.value])) });
            notice(`User ${user} now has ${kind.noun}s in ${vhost}.`);
            await view.refresh();
        },
    });
}
