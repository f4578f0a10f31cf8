// Forms and their fields.

import { h, newId } from "./dom.js";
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
    const input = h("input", { type: "checkbox", ...attributes });
    const id = newId("check");
    input.id = id;
    return { input, element: h("div", { class: "check" }, input, h("label", { for: id }, label)) };
}

/** A form that is busy while what it asks for is under way, and says what came of it. */
export function form({ fields, button, kind = "primary", submit }) {
    const press = h("button", { class: kind }, button);
    return h(
        "form",
        {
            class: "form",
            onsubmit: async event => {
                event.preventDefault();
                press.disabled = true;
                try {
                    await attempt(() => submit(event.target));
                } finally {
                    press.disabled = false;
                }
            },
        },
        fields,
        h("div", { class: "actions" }, press),
    );
}

/** A form that is unfolded when it is needed. */
export function folded(title, ...children) {
    return h("details", { class: "card folded" }, h("summary", null, title), children);
}
