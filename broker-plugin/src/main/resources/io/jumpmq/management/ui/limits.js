// The limits of virtual hosts and users.

import { confirm, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { count } from "./format.js";
import { choice, field, folded, form, textInput } from "./forms.js";
import { notice } from "./notices.js";
import { card, table } from "./parts.js";
import { vhostChoice } from "./vhosts.js";

/** Adds the card with the limits of either virtual hosts or users, and returns the function that updates them. */
function section(view, { kind, noun, owner, names }) {
    const resource = `${kind}-limits`;
    const list = h("div");
    const name = choice(names);
    const value = textInput({ type: "number", min: 0, required: true });
    const change = async (method, path, body) => {
        await view.send(method, [resource, ...path], { body });
        notice(`Limit ${path[1]} of ${path[0]} ${body ? "set" : "removed"}.`);
        await view.refresh();
    };
    const remove = async ({ path }) => {
        if (await confirm({ title: "Remove this limit?", told: `${noun} ${path[0]} will have no limit ${path[1]}.`, button: "Remove", kind: "danger" })) {
            await change("DELETE", path);
        }
    };
    const columns = [
        { title: noun, cell: row => row.path[0] },
        { title: "Limit", cell: row => row.path[1] },
        { title: "Value", numeric: true, cell: row => (row.limit < 0 ? "unlimited" : count(row.limit)) },
        { title: "Actions", cell: row => dangerButton("Remove…", () => remove(row)) },
    ];
    const editor = form({
        button: "Set",
        fields: [field(noun, owner), field("Limit", name), field("Value", value)],
        submit: () => change("PUT", [owner.value, name.value], { value: Number(value.value) }),
    });
    view.add(card(`${noun} limits`, list, folded(`Set a ${noun.toLowerCase()} limit`, editor)));
    return async () => {
        const rows = (await view.get([resource])).flatMap(item =>
            Object.entries(item.value).map(([key, limit]) => ({ path: [item[kind], key], limit })),
        );
        patch(list, table({ caption: `${noun} limits`, columns, rows, key: row => JSON.stringify(row.path) }));
    };
}

export function limitsPage(view) {
    view.title("Limits");
    const user = textInput({ required: true });
    const updates = [
        { kind: "vhost", noun: "Virtual host", owner: vhostChoice(view), names: ["max-connections", "max-queues"] },
        { kind: "user", noun: "User", owner: user, names: ["max-connections", "max-channels"] },
    ].map(limits => section(view, limits));
    view.live(() => Promise.all(updates.map(update => update())));
}
