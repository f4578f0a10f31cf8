// Arguments and headers: names with typed values, a row each.

import { h, newId } from "./dom.js";
import { choice, textInput } from "./forms.js";
import { Exact, parseJson, toJson } from "./json.js";

const READERS = {
    text: value => value,
    number: value => {
        const number = Number(value);
        if (value.trim() === "" || !Number.isFinite(number)) {
            throw new Error(`“${value}” is not a number.`);
        }
        return /^-?[1-9]\d*$/.test(value.trim()) ? parseJson(value) : number;
    },
    boolean: value => {
        if (value !== "true" && value !== "false") {
            throw new Error(`“${value}” is neither true nor false.`);
        }
        return value === "true";
    },
    JSON: value => {
        try {
            return parseJson(value);
        } catch {
            throw new Error(`“${value}” is not valid JSON.`);
        }
    },
};

function typeOf(value) {
    return value instanceof Exact ? "number" : ({ string: "text", number: "number", boolean: "boolean" }[typeof value] ?? "JSON");
}

/**
 * Rows to fill in. `offered` are names to offer, or a promise of them, each with its type or with `[type, what it means]`.
 *
 * @returns the element; `value()`: the object, or an Error that says what is wrong; and `set(object)`, which fills the rows in
 */
export function argumentsEditor(title, offered = {}) {
    const rows = new Set();
    const list = h("datalist", { id: newId("known") });
    let known = {};
    const told = name => (Object.hasOwn(known, name) ? [known[name]].flat() : []);
    Promise.resolve(offered).then(names => {
        known = names;
        list.append(...Object.keys(known).map(name => h("option", { value: name }, told(name)[1] ?? "")));
    });
    const body = h("div", { class: "rows" });
    const add = () => {
        const type = choice(Object.keys(READERS), { "aria-label": `${title}: type` });
        const hint = h("small", { id: newId("hint") });
        const name = textInput({
            "aria-describedby": hint.id,
            "aria-label": `${title}: name`,
            placeholder: "name",
            list: list.id,
            oninput: () => tell(),
        });
        const tell = () => {
            const [usualType, meaning] = told(name.value);
            hint.textContent = meaning ?? "";
            type.value = usualType ?? type.value;
        };
        const value = textInput({ "aria-label": `${title}: value`, placeholder: "value" });
        const row = { name, value, type, tell };
        const remove = () => {
            rows.delete(row);
            element.remove();
        };
        const element = h(
            "div",
            { class: "row" },
            name,
            value,
            type,
            h("button", { type: "button", class: "quiet", "aria-label": `${title}: remove this row`, onclick: remove }, "×"),
            hint,
        );
        rows.add(row);
        body.append(element);
        return row;
    };
    const set = object => {
        rows.clear();
        body.replaceChildren();
        for (const [name, value] of Object.entries(object)) {
            const row = add();
            row.name.value = name;
            row.tell();
            row.type.value = typeOf(value);
            row.value.value = typeof value === "object" ? toJson(value) : String(value);
        }
    };
    return {
        element: h(
            "fieldset",
            { class: "arguments" },
            h("legend", null, title),
            list,
            body,
            h("button", { type: "button", onclick: () => add().name.focus() }, "Add a row"),
        ),
        set,
        value: () => {
            const all = Object.create(null);
            for (const { name, value, type } of rows) {
                if (name.value === "" && value.value === "") {
                    continue;
                }
                // Neither is a value left out, nor one of two: what is sent is what is seen.
                if (name.value === "" || Object.hasOwn(all, name.value)) {
                    name.focus();
                    throw new Error(name.value === "" ? `“${value.value}” has no name.` : `“${name.value}” appears more than once.`);
                }
                all[name.value] = READERS[type.value](value.value);
            }
            return all;
        },
    };
}
