// The form that changes a queue's arguments in place, and the banner while a new key or tenant takes effect.

import { argumentsEditor } from "./arguments.js";
import { confirmHarm } from "./dialogs.js";
import { h } from "./dom.js";
import { form } from "./forms.js";
import { lossBanners, lossHarm } from "./harm.js";
import { toJson } from "./json.js";
import { changeableArguments } from "./keys.js";
import { table, warning } from "./parts.js";

const shown = value => (value === null ? "none" : h("code", null, toJson(value)));

const COLUMNS = [
    { title: "Name", cell: row => h("code", null, row.name) },
    { title: "Before", cell: row => shown(row.before) },
    { title: "After", cell: row => shown(row.after) },
];

/** The arguments that differ from the earlier ones, with null for those that are gone. */
function difference(before, after) {
    const names = Object.keys({ ...before, ...after }).filter(name => toJson(before[name]) !== toJson(after[name]));
    return Object.fromEntries(names.map(name => [name, after[name] ?? null]));
}

function effects({ changes, settings, notes, ...preview }) {
    return [
        lossBanners(preview),
        notes.map(text => h("p", null, text)),
        table({ caption: "Arguments that change", columns: COLUMNS, rows: changes }),
        h("details", null, h("summary", null, `Settings in effect that change (${settings.length})`), table({ caption: "Settings that change", columns: COLUMNS, rows: settings })),
    ];
}

/** The form as `content`, and `onShow()`, which fills in the current arguments. */
export function changeForm(view, vhost, name) {
    const path = ["queues", vhost, name];
    const editor = argumentsEditor("New arguments", changeableArguments(view));
    let before = {};
    const fill = values => {
        before = values;
        editor.set(values);
    };
    const submit = async () => {
        const changed = difference(before, editor.value());
        if (Object.keys(changed).length === 0) {
            throw new Error("Add, edit or remove an argument first.");
        }
        const preview = await confirmHarm({
            title: "Change this queue?",
            button: "Change the queue",
            preview: () => view.send("PATCH", path, { body: { arguments: changed, dry_run: true } }),
            told: effects,
            harm: lossHarm,
        });
        if (preview) {
            const result = await view.send("PATCH", path, { body: { arguments: changed, confirm: preview.losses.length > 0 } });
            fill(result.arguments);
            await view.finish(`Queue ${name} ${result.changes.length > 0 ? "changed" : "already had these arguments"}.`);
        }
    };
    const fields = [h("p", null, "The queue keeps its messages, bindings and consumers."), editor.element];
    return {
        content: form({ button: "Preview the change…", fields, submit }),
        onShow: async () => fill((await view.get(path, { columns: "arguments" })).arguments),
    };
}

export const keyChangeBanner = queue => queue.key_change && warning("key-change", "A change is taking effect.", queue.key_change.summary);
