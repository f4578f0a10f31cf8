// Shovels: their status, and adding, restarting and deleting them.

import { argumentsEditor } from "./arguments.js";
import { figures } from "./columns.js";
import { actionButton, confirm, dangerButton } from "./dialogs.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { choice, field, folded, form, textInput } from "./forms.js";
import { listing } from "./listing.js";
import { notice } from "./notices.js";
import { badge } from "./parts.js";
import { problemBadge } from "./states.js";
import { vhostChoice } from "./vhosts.js";

const PROBLEMS = { flow: "shovel_waiting", terminated: "shovel_stopped" };
const ACK_MODES = [
    ["on-confirm", "on-confirm: loses no message"],
    ["on-publish", "on-publish: can lose messages"],
    ["no-ack", "no-ack: can lose messages"],
];
const OTHER_KEYS = {
    "src-prefetch-count": ["number", "The maximum number of unacknowledged messages. Default: 1,000."],
    "src-delete-after": ["text", "never (default), queue-length, or a number of messages, after which the shovel deletes itself."],
    "src-queue-args": ["JSON", "Arguments for declaring a missing source queue."],
    "src-consumer-args": ["JSON", "Arguments of the shovel's consumer."],
    "src-predeclared": ["boolean", "Declares nothing at the source."],
    "dest-queue-args": ["JSON", "Arguments for declaring a missing destination queue."],
    "dest-predeclared": ["boolean", "Declares nothing at the destination."],
    "dest-mandatory": ["boolean", "Whether an unroutable message makes the shovel wait; false discards it. Default: true with on-confirm."],
    "dest-publish-properties": ["JSON", 'Properties to replace, such as {"delivery_mode": 2}.'],
    "dest-add-forward-headers": ["boolean", "Adds the header x-shovelled."],
    "dest-add-timestamp-header": ["boolean", "Adds the header x-shovelled-timestamp."],
    "reconnect-delay": ["number", "Seconds to wait after a failure; 0 means until you restart the shovel. Default: 5."],
};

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
    figures("Forwarded", status => status.forwarded, count, { sort: "forwarded" }),
    figures("Pending", status => status.pending, count, { sort: "pending", extra: true }),
    { title: "Remaining", numeric: true, extra: true, cell: status => count(status.remaining) },
    { title: "In this state since", sort: "timestamp", extra: true, cell: status => `${status.timestamp} UTC` },
];

export function shovelsPage(view) {
    // A policymaker may declare, restart and delete shovels, but only a monitoring user sees their status.
    const seesStatus = view.has("administrator", "monitoring");
    const isPolicymaker = view.has("administrator", "policymaker");
    const path = ({ vhost, name }) => ["shovels", "vhost", vhost, name];
    const send = async (target, message) => {
        await view.send("DELETE", target);
        notice(message);
        await view.refresh();
    };
    const restart = shovel => send([...path(shovel), "restart"], `Shovel ${shovel.name} is restarting.`);
    const remove = async shovel => {
        const sure = await confirm({
            title: "Delete this shovel?",
            told: "It will stop moving messages. Its source and destination queues stay.",
            name: shovel.name,
            button: "Delete the shovel",
        });
        if (sure) {
            await send(path(shovel), `Shovel ${shovel.name} deleted.`);
        }
    };
    const actions = shovel =>
        h(
            "div",
            { class: "actions" },
            actionButton("Restart", () => restart(shovel), { label: `Restart ${shovel.name}` }),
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
    if (isPolicymaker) {
        view.add(folded("Add or replace a shovel", shovelForm(view)));
    }
}

/** The fields for one end. `keys(vhost)` returns its part of the definition. */
function endFields(title, side, keyHint) {
    const address = textInput({ placeholder: "amqps://host:5671/vhost" });
    const user = textInput({});
    const password = textInput({ type: "password", autocomplete: "new-password" });
    const name = textInput({ required: true });
    const key = textInput({});
    const keyField = field("Routing key", key, keyHint);
    const kind = choice(["queue", "exchange"], { onchange: () => (keyField.hidden = kind.value === "queue") });
    keyField.hidden = true;
    const withCredentials = uri => {
        if (user.value === "" && password.value === "") {
            return uri;
        } else if (uri.includes("@")) {
            throw new Error(`${title}: give the user and password either in the URI or in their own fields.`);
        }
        const credentials = [user.value, ...(password.value === "" ? [] : [password.value])].map(encodeURIComponent).join(":");
        return uri.replace("://", `://${credentials}@`);
    };
    return {
        element: h(
            "fieldset",
            null,
            h("legend", null, title),
            field("URI", address, "Leave empty for the shovel's virtual host in this broker. Separate alternatives with spaces."),
            h("div", { class: "halves" }, field("User", user), field("Password", password)),
            h("div", { class: "halves" }, field("Type", kind), field("Queue or exchange", name)),
            keyField,
        ),
        keys: vhost => {
            const own = vhost === "/" ? "amqp://" : `amqp:///${encodeURIComponent(vhost)}`;
            const uris = (address.value.trim() || own).split(/\s+/).map(withCredentials);
            return {
                [`${side}-uri`]: uris.length === 1 ? uris[0] : uris,
                [`${side}-${kind.value}`]: name.value,
                ...(!keyField.hidden && key.value !== "" && { [`${side}-exchange-key`]: key.value }),
            };
        },
        /** Empties the fields that can contain a password, and the user that belongs to it. */
        clearCredentials: () => [address, user, password].forEach(input => (input.value = "")),
    };
}

function shovelForm(view) {
    const vhost = vhostChoice(view);
    const name = textInput({ required: true });
    const source = endFields("Source", "src", "The shovel binds a queue of its own with this key.");
    const destination = endFields("Destination", "dest", "Leave empty to keep each message's routing key.");
    const ackMode = choice(ACK_MODES);
    const others = argumentsEditor("Other keys", OTHER_KEYS);
    return form({
        button: "Save",
        fields: [
            field("Virtual host", vhost),
            field("Name", name, "An existing shovel with this name is replaced."),
            source.element,
            destination.element,
            field("Ack mode", ackMode),
            others.element,
        ],
        submit: async () => {
            const own = { ...source.keys(vhost.value), ...destination.keys(vhost.value), "ack-mode": ackMode.value };
            const rest = others.value();
            const repeated = Object.keys(own).find(key => Object.hasOwn(rest, key));
            if (repeated) {
                throw new Error(`The fields above already set the key ${repeated}.`);
            }
            await view.send("PUT", ["parameters", "shovel", vhost.value, name.value], { body: { value: { ...own, ...rest } } });
            notice(`Shovel ${name.value} saved.`);
            // Without its name, saving again cannot replace the shovel with one that has lost its URIs.
            name.value = "";
            source.clearCredentials();
            destination.clearCredentials();
            await view.refresh();
        },
    });
}
