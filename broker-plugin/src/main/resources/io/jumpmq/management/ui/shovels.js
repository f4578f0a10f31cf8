// Shovels: their status, and editing, restarting and deleting them.

import { mayManage } from "./access.js";
import { figures } from "./columns.js";
import { actionButton, dangerButton } from "./dialogs.js";
import { h } from "./dom.js";
import { listEditor } from "./editor.js";
import { count } from "./format.js";
import { acceptsShovelDeletion } from "./harm.js";
import { listing } from "./listing.js";
import { badge } from "./parts.js";
import { shovelKind } from "./shovel-form.js";
import { problemBadge } from "./states.js";

const PROBLEMS = { flow: "shovel_waiting", terminated: "shovel_stopped" };

/** One end of a shovel, from its status. The broker removes the credentials from the URIs in a status. */
function end(status, side) {
    const { [`${side}_queue`]: queue, [`${side}_exchange`]: exchange, [`${side}_exchange_key`]: key } = status;
    const parts = [
        queue !== undefined && ["queue", queue],
        exchange !== undefined && ["exchange", exchange === "" ? "(default)" : exchange],
        key !== undefined && ["key", key],
    ].filter(Boolean);
    return [
        parts.map(([kind, name]) => h("div", null, h("small", null, `${kind} `), h("bdi", null, name))),
        h("small", null, status[`${side}_uri`]),
    ];
}

const state = status => [
    PROBLEMS[status.state] ? problemBadge(PROBLEMS[status.state]) : badge(status.state, status.state === "running" ? "good" : "plain"),
    [status.reason, status.warning].filter(Boolean).map(text => h("div", { class: "muted reason" }, text)),
];

const STATUS_COLUMNS = [
    { title: "State", sort: "state", cell: state },
    { title: "Source", cell: status => end(status, "src") },
    { title: "Destination", cell: status => end(status, "dest") },
    { title: "Node", sort: "node", wide: true, cell: status => status.node || "–" },
    figures("Backlog", status => status.backlog, count, { sort: "backlog" }),
    figures("Forwarded", status => status.forwarded, count, { sort: "forwarded" }),
    figures("Pending", status => status.pending, count, { sort: "pending", extra: true }),
    { title: "Remaining", numeric: true, extra: true, cell: status => count(status.remaining) },
    { title: "In this state since", sort: "timestamp", extra: true, cell: status => `${status.timestamp} UTC` },
];

const path = ({ vhost, name }) => ["shovels", "vhost", vhost, name];

export const restartShovel = (view, shovel) => view.change("DELETE", [...path(shovel), "restart"], `Shovel ${shovel.name} is restarting.`);

export function shovelsPage(view) {
    // A policymaker may declare, restart and delete shovels, but only a monitoring user sees their status.
    const seesStatus = view.has("administrator", "monitoring");
    const isPolicymaker = mayManage(view.vhost);
    const editor = listEditor(view, shovelKind(view));
    const remove = async shovel => (await acceptsShovelDeletion(view, shovel)) && view.change("DELETE", path(shovel), `Shovel ${shovel.name} deleted.`);
    const actions = shovel =>
        h(
            "div",
            { class: "actions" },
            editor.editButton(shovel),
            actionButton("Restart", () => restartShovel(view, shovel), { label: `Restart ${shovel.name}` }),
            dangerButton("Delete…", () => remove(shovel), { label: `Delete ${shovel.name}…` }),
        );
    view.title("Shovels", !seesStatus && h("span", { class: "muted" }, "To see their status, you need the monitoring tag."));
    listing(view, {
        resource: seesStatus ? "shovels" : "parameters/shovel",
        noun: "Shovels",
        columns: [
            { title: "Name", sort: "name", cell: shovel => shovel.name },
            { title: "Virtual host", sort: "vhost", minor: true, cell: shovel => shovel.vhost },
            ...(seesStatus ? STATUS_COLUMNS : []),
            ...(isPolicymaker ? [{ title: "Actions", cell: shovel => (!seesStatus || shovel.permitted ? actions(shovel) : "–") }] : []),
        ],
        key: shovel => JSON.stringify([shovel.vhost, shovel.name]),
        empty: "No shovels.",
    });
    view.add(isPolicymaker && editor.element);
}
