// Virtual hosts.

import { figures } from "./columns.js";
import { h, patch } from "./dom.js";
import { addForm, deleteForm, editForm } from "./editor.js";
import { count, rate, someOf } from "./format.js";
import { checkbox, choice, field, folded, textInput } from "./forms.js";
import { acceptsVhostDeletion } from "./harm.js";
import { badge, badges, card, facts, pairs, table } from "./parts.js";
import { permissionCards } from "./permissions.js";
import { href } from "./routes.js";
import { CHANNEL_RATES, chartsCard, DATA_RATES, QUEUED_MESSAGES } from "./traffic.js";

const QUEUE_TYPES = ["classic", "quorum", "elastic"];

const queueType = vhost => (QUEUE_TYPES.includes(vhost.default_queue_type) ? vhost.default_queue_type : "classic");

const valuesOf = ({ name, description, tags, protected_from_deletion, ...rest }) =>
    ({ name, description, tags: tags.join(", "), default_queue_type: queueType(rest), protected_from_deletion });

const vhostKind = view => ({
    noun: "virtual host",
    name: vhost => vhost.name,
    identity: ["name"],
    parts: isNew => ({
        name: field("Name", textInput({ required: true })),
        description: field("Description", textInput({})),
        tags: field("Tags", textInput({}), "Separate them with commas."),
        default_queue_type: field("Default queue type", choice([...(isNew ? [["", "default of the broker"]] : []), ...QUEUE_TYPES])),
        protected_from_deletion: checkbox("Protect from deletion", {}),
    }),
    list: async () => (await view.getCurrent(["vhosts"])).map(valuesOf),
    save: ({ name }, changes) => view.send("PUT", ["vhosts", name], { body: changes }),
});

export function vhostsPage(view) {
    const list = h("div");
    const mayChange = view.has("administrator");
    view.title("Virtual hosts");
    view.add(card("All virtual hosts", list), mayChange && addForm(view, vhostKind(view)));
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
    const change = editForm(view, vhostKind(view));
    const charts = chartsCard(view, QUEUED_MESSAGES, CHANNEL_RATES, DATA_RATES);
    const permissions = view.has("administrator") ? permissionCards(view, "vhost", name) : null;
    view.title(name);
    view.add(card("Virtual host", what), charts.element);
    if (permissions) {
        const deletion = deleteForm(view, "vhosts", "Virtual host", acceptsVhostDeletion, { note: "Everything in it will be deleted." });
        view.add(...permissions.elements, folded("Change this virtual host", change.element), folded("Delete this virtual host", deletion));
    }
    view.live(async () => {
        const [vhost, [limits]] = await Promise.all([view.get(["vhosts", name], charts.query()), view.get(["vhost-limits", name])]);
        patch(
            what,
            facts([
                ["Description", vhost.description || "–"],
                ["Tags", badges(vhost.tags)],
                ["Default queue type", queueType(vhost)],
                ["Protected from deletion", vhost.protected_from_deletion ? "yes" : "no"],
                ["Limits", pairs(limits?.value)],
                ["Tracing", vhost.tracing ? "on" : "off"],
            ]),
        );
        charts.draw(vhost);
        change.show(valuesOf(vhost));
        await permissions?.update();
    });
}
