// Users and what they may do.

import { confirm } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { checkbox, field, folded, form, textInput } from "./forms.js";
import { notice } from "./notices.js";
import { badge, card, table } from "./parts.js";
import { permissionCards } from "./permissions.js";
import { href } from "./routes.js";
import { vhostChoice } from "./vhosts.js";

const TAGS = ["administrator", "monitoring", "policymaker", "management", "impersonator"];

const tagsOf = user => (Array.isArray(user.tags) ? user.tags : String(user.tags).split(",")).filter(tag => tag !== "");

function tagChoice(chosen) {
    const boxes = TAGS.map(tag => {
        const box = checkbox(tag, {});
        box.input.checked = chosen.includes(tag);
        return [tag, box];
    });
    // Tags that are not ours stay as they are.
    const others = chosen.filter(tag => !TAGS.includes(tag));
    return {
        element: h(
            "fieldset",
            null,
            h("legend", null, "Tags"),
            boxes.map(([, box]) => box.element),
        ),
        value: () => [...boxes.filter(([, box]) => box.input.checked).map(([tag]) => tag), ...others].join(","),
    };
}

const NO_PASSWORD = { password_hash: "" };

/** A checkbox that disables a password's field. */
function passwordlessChoice(password) {
    return checkbox("No password, for login by certificate only", { onchange: event => (password.disabled = event.target.checked) });
}

export function usersPage(view) {
    const list = h("div");
    const name = textInput({ required: true });
    const password = textInput({ type: "password", autocomplete: "new-password", required: true });
    const passwordless = passwordlessChoice(password);
    const tags = tagChoice([]);
    view.title("Users");
    view.add(
        card("All users", list),
        folded(
            "Add a user",
            form({
                button: "Add",
                fields: [field("Name", name), field("Password", password), passwordless.element, tags.element],
                submit: async () => {
                    await view.send("PUT", ["users", name.value], {
                        body: { ...(password.disabled ? NO_PASSWORD : { password: password.value }), tags: tags.value() },
                    });
                    password.value = "";
                    notice(`User ${name.value} added. Set permissions to give it access to a virtual host.`);
                    await view.refresh();
                },
            }),
        ),
    );
    const columns = [
        { title: "Name", cell: user => h("a", { href: href("users", user.name) }, user.name) },
        { title: "Tags", cell: user => tagsOf(user).map(tag => badge(tag)) },
        { title: "Virtual hosts", cell: user => user.vhosts.join(", ") || badge("no access", "bad") },
        { title: "Password", minor: true, cell: user => (user.password_hash ? "yes" : "none") },
    ];
    view.live(async () => {
        const [users, permissions] = await Promise.all([view.get(["users"]), view.get(["permissions"])]);
        const rows = users.map(user => ({
            ...user,
            vhosts: permissions.filter(permission => permission.user === user.name).map(permission => permission.vhost),
        }));
        patch(list, table({ caption: "Users", columns, rows, key: user => user.name }));
    });
}

export function userPage(view) {
    const [name] = view.names;
    const what = h("div");
    const permissions = permissionCards(view, "user", name, () => vhostChoice(view));
    const change = h("div");
    view.title(name);
    view.add(
        card("User", what),
        ...permissions.elements,
        change,
        folded(
            "Delete this user",
            form({
                button: "Delete…",
                kind: "danger",
                fields: [h("p", null, "Its permissions will be deleted too.")],
                submit: () => remove(view, name),
            }),
        ),
    );
    view.live(async () => {
        const user = await view.get(["users", name]);
        patch(
            what,
            h("p", null, "Tags: ", tagsOf(user).length === 0 ? "none" : tagsOf(user).map(tag => badge(tag))),
            h("p", null, user.password_hash ? "Logs in with a password." : "Has no password, so password login is disabled."),
        );
        if (!change.hasChildNodes()) {
            change.append(folded("Change tags and password", changeForm(view, user)));
        }
        await permissions.update();
    });
}

async function remove(view, name) {
    const sure = await confirm({
        title: "Delete this user?",
        told: "This user will no longer be able to log in.",
        name,
        button: "Delete the user",
    });
    if (sure) {
        await view.deleteShown(["users", name]);
        notice(`User ${name} deleted.`);
        location.hash = href("users");
    }
}

function changeForm(view, user) {
    const password = textInput({ type: "password", autocomplete: "new-password" });
    const tags = tagChoice(tagsOf(user));
    return form({
        button: "Change",
        fields: [field("New password", password, "Leave empty to keep the current password."), passwordlessChoice(password).element, tags.element],
        submit: async () => {
            const { password_hash, hashing_algorithm } = await view.get(["users", user.name]);
            const secret = password.value === "" ? { password_hash, hashing_algorithm } : { password: password.value };
            await view.send("PUT", ["users", user.name], { body: { ...(password.disabled ? NO_PASSWORD : secret), tags: tags.value() } });
            password.value = "";
            notice(`User ${user.name} updated.`);
            await view.refresh();
        },
    });
}
