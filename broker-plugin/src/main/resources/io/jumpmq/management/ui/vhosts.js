// Virtual hosts.

import { figures } from "./columns.js";
import { h, patch } from "./dom.js";
import { count, rate, someOf } from "./format.js";
import { checkbox, choice, field, folded, form, textInput } from "./forms.js";
import { acceptsVhostDeletion } from "./harm.js";
import { notice } from "./notices.js";
import { badge, badges, card, facts, table } from "./parts.js";
import { permissionCards } from "./permissions.js";
import { href } from "./routes.js";
import { CHANNEL_RATES, chartsCard, DATA_RATES, QUEUED_MESSAGES } from "./traffic.js";

const QUEUE_TYPES = ["classic", "quorum", "elastic"];

const queueType = vhost => (QUEUE_TYPES.includes(vhost.default_queue_type) ? vhost.default_queue_type : "classic");

/** A choice of one virtual host, for forms. */
export function vhostChoice(view) {
    const names = [...document.getElementById("vhost").options].map(option => option.value).filter(name => name !== "");
    return choice(names, { value: view.vhost === "" ? names[0] : view.vhost });
}

export function vhostsPage(view) {
    const list = h("div");
    const mayChange = view.has("administrator");
    view.title("Virtual hosts");
    view.add(card("All virtual hosts", list));
    if (mayChange) {
        view.add(folded("Add a virtual host", addForm(view)));
    }
    view.live(async () => {
        const [vhosts, permissions] = await Promise.all([view.get(["vhosts"]), mayChange ? view.get(["permissions"]) : []]);
        const users = vhost => permissions.filter(permission => permission.vhost === vhost.name).map(permission => permission.user);
        const columns = [
            { title: "Name", cell: vhost => h("a", { href: href("vhosts", vhost.name) }, vhost.name) },
            { title: "Description", minor: true, cell: vhost => vhost.description ?? "" },
            mayChange && { title: "Users", minor: true, cell: vhost => someOf(users(vhost)) || badge("no users", "bad") },
            { title: "Default queue type", wide: true, cell: queueType },
            figures("Ready", vhost => vhost.messages_ready, count),
            figures("Unacked", vhost => vhost.messages_unacknowledged, count, { minor: true }),
            figures("In", vhost => vhost.message_stats?.publish_details?.rate, rate),
            figures("Out", vhost => vhost.message_stats?.deliver_get_details?.rate, rate),
        ].filter(Boolean);
        patch(list, table({ caption: "Virtual hosts", columns, rows: vhosts, key: vhost => vhost.name, total: vhosts.length > 1 && "Total" }));
    });
}

export function vhostPage(view) {
    const [name] = view.names;
    const what = h("div");
    const change = h("div");
    const charts = chartsCard(view, QUEUED_MESSAGES, CHANNEL_RATES, DATA_RATES);
    const permissions = view.has("administrator") ? permissionCards(view, "vhost", name, () => textInput({ required: true })) : null;
    view.title(name);
    view.add(card("Virtual host", what), charts.element);
    if (permissions) {
        view.add(...permissions.elements, change, folded("Delete this virtual host", deleteForm(view, name)));
    }
    view.live(async () => {
        const vhost = await view.get(["vhosts", name], charts.query());
        patch(
            what,
            facts([
                ["Description", vhost.description || "–"],
                ["Tags", badges(vhost.tags)],
                ["Default queue type", queueType(vhost)],
                ["Protected from deletion", vhost.protected_from_deletion ? "yes" : "no"],
                ["Tracing", vhost.tracing ? "on" : "off"],
            ]),
        );
        charts.draw(vhost);
        if (permissions && !change.hasChildNodes()) {
            change.append(folded("Change this virtual host", changeForm(view, vhost)));
        }
        await permissions?.update();
    });
}

/** The fields for a virtual host's settings. `changes()` returns those that were edited since the last `saved()`. */
function settingsFields(vhost) {
    const description = textInput({ value: vhost?.description ?? "" });
    const tags = textInput({ value: vhost?.tags.join(", ") ?? "" });
    const type = vhost ? choice(QUEUE_TYPES, { value: queueType(vhost) }) : choice([["", "default of the broker"], ...QUEUE_TYPES]);
    const protection = checkbox("Protect from deletion", { checked: vhost?.protected_from_deletion });
    const values = () => ({
        description: description.value,
        tags: tags.value,
        default_queue_type: type.value,
        protected_from_deletion: protection.input.checked,
    });
    let before = values();
    return {
        elements: [field("Description", description), field("Tags", tags, "Separate them with commas."), field("Default queue type", type), protection.element],
        changes: () => Object.fromEntries(Object.entries(values()).filter(([key, value]) => value !== before[key])),
        saved: () => (before = values()),
    };
}

function addForm(view) {
    const name = textInput({ required: true });
    const settings = settingsFields(null);
    return form({
        button: "Add",
        fields: [field("Name", name), settings.elements],
        submit: async () => {
            await view.send("PUT", ["vhosts", name.value], { body: settings.changes() });
            notice(`Virtual host ${name.value} added.`);
            await Promise.all([view.refresh(), view.vhostsChanged()]);
        },
    });
}

function changeForm(view, vhost) {
    const settings = settingsFields(vhost);
    return form({
        button: "Change",
        fields: settings.elements,
        submit: async () => {
            await view.send("PUT", ["vhosts", vhost.name], { body: settings.changes() });
            settings.saved();
            notice(`Virtual host ${vhost.name} updated.`);
            await view.refresh();
        },
    });
}

function deleteForm(view, name) {
    return form({
        button: "Delete…",
        kind: "danger",
        fields: [h("p", null, "Everything in it will be deleted.")],
        submit: async () => {
            if (await acceptsVhostDeletion(view, name)) {
                await view.send("DELETE", ["vhosts", name]);
                notice(`Virtual host ${name} deleted.`);
                await view.vhostsChanged();
                location.hash = href("vhosts");
            }
        },
    });
}
