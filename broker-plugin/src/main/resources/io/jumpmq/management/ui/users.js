// Users and what they may do.

import { remember } from "./api.js";
import { h, patch } from "./dom.js";
import { addForm, deleteForm, editForm } from "./editor.js";
import { checkbox, field, folded, group, textInput } from "./forms.js";
import { acceptsUserDeletion } from "./harm.js";
import { badge, card, table } from "./parts.js";
import { permissionCards } from "./permissions.js";
import { href } from "./routes.js";

const TAGS = ["administrator", "monitoring", "policymaker", "management", "impersonator"];

const valuesOf = user => ({ ...user, password: "", passwordless: !user.password_hash, tags: Object.fromEntries(user.tags.map(tag => [tag, true])) });

function userParts(isNew) {
    const password = textInput({ type: "password", autocomplete: "new-password", required: isNew });
    const disable = event => Object.assign(password, { disabled: event.target.checked, value: "" });
    const tags = group(Object.fromEntries(TAGS.map(tag => [tag, checkbox(tag, {})])));
    return {
        name: field("Name", textInput({ required: true })),
        password: isNew ? field("Password", password, "A new user also needs permissions in a virtual host.") : field("New password", password, "Leave empty to keep the current password."),
        passwordless: checkbox("No password, for login by certificate only", { onchange: disable }),
        tags: { ...tags, element: h("fieldset", null, h("legend", null, "Tags"), tags.element) },
    };
}

const userKind = view => ({
    noun: "user",
    name: user => user.name,
    identity: ["name"],
    parts: userParts,
    list: async () => (await view.getCurrent(["users"])).map(valuesOf),
    save: async ({ name, password, passwordless, password_hash, hashing_algorithm, tags }) => {
        if (!passwordless && !password && !password_hash) {
            throw new Error("This user has no password yet. Enter one.");
        }
        const secret = password ? { password } : passwordless ? { password_hash: "" } : { password_hash, hashing_algorithm };
        await view.send("PUT", ["users", name], { body: { ...secret, tags: Object.keys(tags).filter(tag => tags[tag]) } });
        if (password && name === view.user.name && view.user.is_internal_user) {
            remember(name, password);
        }
    },
});

export function usersPage(view) {
    const list = h("div");
    view.title("Users");
    view.add(card("All users", list), addForm(view, userKind(view)));
    const columns = [
        { title: "Name", cell: user => h("a", { href: href("users", user.name) }, user.name) },
        { title: "Tags", cell: user => user.tags.map(tag => badge(tag)) },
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
    const permissions = permissionCards(view, "user", name);
    const change = editForm(view, userKind(view));
    view.title(name);
    view.add(
        card("User", what),
        ...permissions.elements,
        folded("Change tags and password", change.element),
        folded("Delete this user", deleteForm(view, "users", "User", acceptsUserDeletion, { note: "Its permissions will be deleted too." })),
    );
    view.live(async () => {
        const user = await view.get(["users", name]);
        patch(
            what,
            h("p", null, "Tags: ", user.tags.length === 0 ? "none" : user.tags.map(tag => badge(tag))),
            h("p", null, user.password_hash ? "Logs in with a password." : "Has no password, so password login is disabled."),
        );
        change.show(valuesOf(user));
        await permissions.update();
    });
}
