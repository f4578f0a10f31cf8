// The limits of virtual hosts and users.

import { vhostChoice } from "./access.js";
import { confirm, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { listEditor } from "./editor.js";
import { count } from "./format.js";
import { choice, field, textInput } from "./forms.js";
import { card, table } from "./parts.js";

/** Adds the card with the limits of either virtual hosts or users, and returns the function that updates them. */
function section(view, { kind, noun, owner, names, scope = [] }) {
    const resource = `${kind}-limits`;
    const list = h("div");
    const rowsOf = items => items.flatMap(item => Object.entries(item.value).map(([name, value]) => ({ owner: item[kind], name, value })));
    const editor = listEditor(view, {
        noun: `${noun.toLowerCase()} limit`,
        name: row => `${row.name} of ${row.owner}`,
        identity: ["owner", "name"],
        parts: () => ({ owner: field(noun, owner()), name: field("Limit", choice(names)), value: field("Value", textInput({ type: "number", min: 0, required: true })) }),
        list: async () => rowsOf(await view.getCurrent([resource])),
        save: row => view.send("PUT", [resource, row.owner, row.name], { body: { value: Number(row.value) } }),
    });
    const remove = async row => {
        if (await confirm({ title: "Remove this limit?", told: `${noun} ${row.owner} will have no limit ${row.name}.`, button: "Remove", kind: "danger" })) {
            await view.change("DELETE", [resource, row.owner, row.name], `Limit ${row.name} of ${row.owner} removed.`);
        }
    };
    const columns = [
        { title: noun, cell: row => row.owner },
        { title: "Limit", cell: row => row.name },
        { title: "Value", numeric: true, cell: row => (row.value < 0 ? "unlimited" : count(row.value)) },
        { title: "Actions", cell: row => h("div", { class: "actions" }, editor.editButton(row), dangerButton("Remove…", () => remove(row))) },
    ];
    view.add(card(`${noun} limits`, list, editor.element));
    return async () => {
        const rows = rowsOf(await view.get([resource, ...scope]));
        patch(list, table({ caption: `${noun} limits`, columns, rows, key: row => JSON.stringify([row.owner, row.name]) }));
    };
}

export function limitsPage(view) {
    view.title("Limits");
    const updates = [
        { kind: "vhost", noun: "Virtual host", owner: () => vhostChoice(view.vhost), names: ["max-connections", "max-queues"], scope: view.scope },
        { kind: "user", noun: "User", owner: () => textInput({ required: true }), names: ["max-connections", "max-channels"] },
    ].map(limits => section(view, limits));
    view.live(() => Promise.all(updates.map(update => update())));
}
