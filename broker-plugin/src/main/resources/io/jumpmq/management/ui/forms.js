// Forms and their fields.

import { h, newId, patch } from "./dom.js";
import { attempt } from "./notices.js";

/** A control with its label, which may have a hint. */
export function field(label, control, hint) {
    control.id ||= newId("field");
    const hintId = hint && newId("hint");
    if (hintId) {
        control.setAttribute("aria-describedby", hintId);
    }
    return h(
        "div",
        { class: "field" },
        h("label", { for: control.id }, label),
        control,
        hint && h("small", { id: hintId }, hint),
    );
}

export function textInput(attributes) {
    return h("input", { autocomplete: "off", autocapitalize: "none", spellcheck: "false", ...attributes });
}

/** A field for the name of a queue or an exchange, as `type` says, and the list of the names that it suggests. */
export function destinationInput(view, vhost, type) {
    const known = h("datalist", { id: newId("destinations") });
    const onfocus = async () => {
        const { items } = await view.get([`${type.value}s`, vhost], { page: 1, page_size: 500, columns: "name" });
        patch(known, items.map(one => h("option", { value: one.name })));
    };
    return [textInput({ list: known.id, required: true, onfocus }), known];
}

export function choice(options, attributes) {
    const select = h(
        "select",
        attributes,
        options.map(option => {
            const [value, text] = Array.isArray(option) ? option : [option, option];
            return h("option", { value }, text);
        }),
    );
    if (attributes?.value !== undefined) {
        select.value = attributes.value;
    }
    return select;
}

export function checkbox(label, attributes) {
    const id = newId("check");
    const input = h("input", { type: "checkbox", id, ...attributes });
    return { input, element: h("div", { class: "check" }, input, h("label", { for: id }, label)) };
}

/**
 * Fields by name as one part of a form, with `element`, `value()` and `set(values)`. A field comes from `field` or `checkbox`,
 * or is such a part itself.
 */
export function group(parts) {
    const controls = Object.entries(parts).map(([name, part]) => [name, part.input ?? (part.set ? part : part.querySelector("input, select"))]);
    const property = control => (control.type === "checkbox" ? "checked" : "value");
    return {
        element: Object.values(parts).map(part => part.element ?? part),
        value: () => Object.fromEntries(controls.map(([name, control]) => [name, control.set ? control.value() : control[property(control)]])),
        set: values =>
            controls.forEach(([name, control]) => {
                if (control.set) {
                    control.set(values[name] ?? {});
                } else {
                    control[property(control)] = values[name] ?? "";
                    control.dispatchEvent(new Event("change"));
                }
            }),
    };
}

/** The values of a form's own fields together with those of its rows. Neither may silently replace the other. */
export function joined(own, rows) {
    const repeated = Object.keys(own).find(name => Object.hasOwn(rows, name) && rows[name] !== own[name]);
    if (repeated) {
        throw new Error(`The row ${repeated} contradicts the fields above it.`);
    }
    return { ...own, ...rows };
}

/** A form that is busy while what it asks for is under way, and says what came of it. */
export function form({ fields, button, kind = "primary", submit, isInline = false }) {
    const press = h("button", { class: kind }, button);
    const onsubmit = async event => {
        event.preventDefault();
        const hadFocus = document.activeElement === press;
        press.disabled = true;
        await attempt(submit);
        press.disabled = false;
        // A disabled button loses the focus, which would send a keyboard's user back to the top of the page.
        if (hadFocus && document.activeElement === document.body) {
            press.focus({ preventScroll: true });
        }
    };
    return h("form", { class: isInline ? "inline" : "form", onsubmit }, fields, h("div", { class: "actions" }, press));
}

/** A form that is unfolded when it is needed. */
export function folded(title, ...children) {
    return h("details", { class: "card folded" }, h("summary", null, title), children);
}
