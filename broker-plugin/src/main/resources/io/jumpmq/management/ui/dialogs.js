// Buttons that act, and the dialogs that ask for a confirmation.

import { h, inert, newId } from "./dom.js";
import { field, textInput } from "./forms.js";
import { attempt } from "./notices.js";

/** A button that does something for the user, and tells what goes wrong. */
export function actionButton(text, run) {
    return h("button", { type: "button", "data-key": text, onclick: () => attempt(run) }, text);
}

/** The same for an action that destroys messages or objects. */
export function dangerButton(text, run) {
    const button = actionButton(text, run);
    button.className = "danger";
    return button;
}

/** Asks before something is destroyed: the name has to be typed. Resolves to whether to go on. */
export async function confirmByName({ title, text, name, button }) {
    // A field has one line: what cannot be typed is not asked for.
    const wanted = inert(name.replace(/[\r\n]/g, ""));
    const input = textInput({ oninput: () => (go.disabled = inert(input.value) !== wanted) });
    const go = h("button", { class: "danger", disabled: true, value: "go" }, button);
    const asked = [h("p", null, text), h("p", null, "To confirm, type ", h("code", { class: "name" }, wanted)), field("Name", input)];
    return (await ask(title, asked, go)) && inert(input.value) === wanted;
}

/** Asks the user to confirm an action, and resolves to true if they do. The `kind` is "danger" if the action destroys something. */
export function confirm({ title, told, button, kind = "primary" }) {
    return ask(title, told, h("button", { class: kind, value: "go" }, button));
}

function ask(title, asked, go) {
    const heading = newId("dialog");
    const dialog = h(
        "dialog",
        { "aria-labelledby": heading },
        h(
            "form",
            { method: "dialog" },
            h("h2", { id: heading }, title),
            asked,
            h(
                "div",
                { class: "actions" },
                h("button", { type: "button", onclick: () => dialog.close("") }, "Cancel"),
                go,
            ),
        ),
    );
    document.body.append(dialog);
    return new Promise(resolve => {
        dialog.addEventListener("close", () => {
            dialog.remove();
            resolve(dialog.returnValue === "go");
        });
        dialog.showModal();
        (dialog.querySelector("input") ?? go).focus();
    });
}
