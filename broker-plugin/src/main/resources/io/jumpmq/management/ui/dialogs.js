// Buttons that act, and the dialogs that ask for a confirmation.

import { h, inert, newId } from "./dom.js";
import { field, textInput } from "./forms.js";
import { attempt } from "./notices.js";
import { warning } from "./parts.js";

const busyButtons = new WeakSet();

// The second click of a double click would hit whatever has moved under the pointer: a dialog's button, or the next row's.
addEventListener(
    "click",
    event => {
        if (event.detail > 1 && event.target.closest("button[data-action], button:not([type='button'])")) {
            event.preventDefault();
            event.stopPropagation();
        }
    },
    { capture: true },
);

/** A button that does something for the user, and reports errors. It ignores clicks while that is in progress. */
export function actionButton(text, run, { label, kind, disabled } = {}) {
    const onclick = async ({ currentTarget: button }) => {
        if (!busyButtons.has(button)) {
            busyButtons.add(button);
            await attempt(run);
            busyButtons.delete(button);
        }
    };
    return h("button", { type: "button", class: kind, disabled, "aria-label": label, "data-key": text, "data-action": true, onclick }, text);
}

/** The same for an action that destroys messages or objects. */
export const dangerButton = (text, run, options) => actionButton(text, run, { ...options, kind: "danger" });

/**
 * Asks the user to confirm an action, and resolves to true if they do. The confirming button never starts with the focus.
 *
 * @param told a text, or elements, with the most important first
 * @param name a name that the user must type, because the action cannot be undone
 * @param kind "danger" if the action destroys something
 */
export function confirm({ title, told, button, name, kind = name === undefined ? "primary" : "danger" }) {
    const heading = newId("dialog");
    const cancel = h("button", { type: "button", onclick: () => dialog.close("") }, "Cancel");
    const go = h("button", { class: kind, value: "go", disabled: name !== undefined }, button);
    const dialog = h(
        "dialog",
        { "aria-labelledby": heading },
        h(
            "form",
            { method: "dialog" },
            h("h2", { id: heading }, title),
            h("div", { class: "told" }, typeof told === "string" ? h("p", null, told) : told),
            name !== undefined && nameFields(name, go),
            h("div", { class: "actions" }, cancel, go),
        ),
    );
    document.body.append(dialog);
    return new Promise(resolve => {
        dialog.addEventListener("close", () => {
            dialog.remove();
            resolve(dialog.returnValue === "go");
        });
        dialog.showModal();
        (dialog.querySelector("input") ?? cancel).focus();
    });
}

function nameFields(name, go) {
    // A field has one line: what cannot be typed is not asked for.
    const wanted = inert(name.replace(/[\r\n]/g, ""));
    const input = textInput({ oninput: () => (go.disabled = inert(input.value) !== wanted) });
    return [h("p", null, "To confirm, type ", h("code", { class: "name" }, wanted)), field("Name", input)];
}

/**
 * Asks before an action that may destroy or strand messages, and asks again if the harm has grown meanwhile. A busy queue grows
 * all the time, so further questions follow only if the harm has doubled. Resolves to the confirmed preview, or to null.
 *
 * @param preview resolves to what the action would do now
 * @param told describes a preview
 * @param harm measures a preview, usually in messages
 */
export async function confirmHarm({ preview, told, harm, ...question }) {
    let shown = await preview();
    for (let isFirst = true; ; isFirst = false) {
        const grown = !isFirst && warning("grown", "The harm has grown since the last question.", "These are the new numbers.");
        const changes = { told: [grown, told(shown)], ...(harm(shown) > 0 && { kind: "danger" }), ...(!isFirst && { name: undefined }) };
        if (!(await confirm({ ...question, ...changes }))) {
            return null;
        }
        const now = await preview();
        if (harm(now) <= harm(shown) * (isFirst ? 1 : 2)) {
            return shown;
        }
        shown = now;
    }
}
