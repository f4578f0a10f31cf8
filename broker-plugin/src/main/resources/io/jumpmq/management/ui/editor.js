// The forms that add, edit and delete an object. Adding replaces nothing, and editing changes only what the user has changed.
//
// A `kind` of object has:
//   noun      what it is called, and `name(values)`, what one of them is called
//   identity  the names of the values that identify one. They cannot be edited
//   parts     (isNew) => the fields by the names of their values: from `field` or `checkbox`, or with `element`, `value()` and `set(value)`
//   list      (identity) => the values of the objects that the broker has now, or of some that include this one
//   save      (values, changes, present) => sends them, or resolves to false if the user cancels
//   warnings  (values) => the broker's warnings about a saved object; by default its `warning`
//   button    the text of the button that saves an edit; by default "Save"

import { actionButton } from "./dialogs.js";
import { h } from "./dom.js";
import { sentence } from "./format.js";
import { checkbox, folded, form, group } from "./forms.js";
import { difference, patched } from "./json.js";
import { notice } from "./notices.js";
import { card } from "./parts.js";

const find = async (kind, wanted) => (await kind.list(wanted)).find(one => kind.identity.every(name => one[name] === wanted[name]));
const title = (kind, values) => `${kind.noun} ${kind.name(values)}`;

async function existing(kind, wanted) {
    const present = await find(kind, wanted);
    if (!present) {
        throw new Error(sentence(`${title(kind, wanted)} no longer exists`));
    }
    return present;
}

/** Saves, and reports what the broker has afterwards. Resolves to those values, or to null if the user has cancelled. */
async function save(view, kind, values, changes, present) {
    if ((await kind.save(values, changes, present)) === false) {
        return null;
    }
    const saved = await existing(kind, values).catch(error => {
        throw new Error(`${sentence(`${title(kind, values)} was saved, but cannot be read back`)} ${error.message}`);
    });
    notice(sentence(`${title(kind, saved)} ${!present ? "added" : difference(present, saved) ? "changed" : "already had these values"}`));
    (kind.warnings?.(saved) ?? [saved.warning]).filter(Boolean).forEach(warning => notice(sentence(warning), "problem"));
    await view.refresh();
    return saved;
}

export function addForm(view, kind) {
    const fields = group(kind.parts(true));
    const blank = fields.value();
    const submit = async () => {
        const values = fields.value();
        if (await find(kind, values)) {
            throw new Error(sentence(`${title(kind, values)} exists already, so nothing was added. Edit it instead`));
        } else if (await save(view, kind, values, difference(blank, values))) {
            fields.set(blank);
        }
    };
    return folded(`Add ${/^[aeio]/.test(kind.noun) ? "an" : "a"} ${kind.noun}`, form({ button: "Add", fields: fields.element, submit }));
}

/** The form of one object as `element`, and `show(values)`, which fills it in unless the user has changed something. */
export function editForm(view, kind, finished = () => {}) {
    const fields = group(Object.fromEntries(Object.entries(kind.parts(false)).filter(([name]) => !kind.identity.includes(name))));
    let shown;
    let start;
    const fill = values => {
        fields.set((shown = values));
        start = fields.value();
    };
    const submit = async () => {
        const changes = difference(start, fields.value());
        if (!changes) {
            throw new Error("You have changed no field, so nothing was saved.");
        }
        const present = await existing(kind, shown);
        const saved = await save(view, kind, patched(present, changes), changes, present);
        if (saved) {
            fill(saved);
            finished();
        }
    };
    return { element: form({ button: kind.button ?? "Save", fields: fields.element, submit }), show: values => (start && difference(start, fields.value())) || fill(values) };
}

/** The form that adds to a list as `element`, and `editButton(row)`, which opens a row's object in a form above it. */
export function listEditor(view, kind) {
    const element = addForm(view, kind);
    let open;
    const close = () => open?.remove();
    const edit = async row => {
        const editor = editForm(view, kind, close);
        editor.show(await existing(kind, row));
        editor.element.querySelector(":scope > .actions").append(actionButton("Cancel", close));
        close();
        element.open = false;
        element.before((open = card(`Edit ${title(kind, row)}`, editor.element)));
        open.querySelector("input, select").focus();
    };
    return { element, editButton: row => actionButton("Edit", () => edit(row), { label: `Edit ${title(kind, row)}` }) };
}

/**
 * The form that deletes the object of a page, if `accepts(view, ...view.names)` resolves to true.
 *
 * @param conditions the labels of checkboxes, by the query parameters that they set
 */
export function deleteForm(view, resource, noun, accepts, { note, conditions = {} }) {
    const boxes = group(Object.fromEntries(Object.entries(conditions).map(([name, label]) => [name, checkbox(label)])));
    const remove = () => view.deleteShown([resource, ...view.names], `${noun} ${view.names.at(-1)} deleted.`, { query: boxes.value() });
    const submit = async () => (await accepts(view, ...view.names)) && remove();
    return form({ button: "Delete…", kind: "danger", fields: [note && h("p", null, note), boxes.element], submit });
}
