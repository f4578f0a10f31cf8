// The fields of a shovel, and how they map to its definition. A stored password is kept, and never shown.

import { mayManage, vhostChoice } from "./access.js";
import { argumentsEditor } from "./arguments.js";
import { h } from "./dom.js";
import { choice, field, group, joined, textInput } from "./forms.js";
import { acceptsNewQueue } from "./harm.js";
import { difference, patched } from "./json.js";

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
const LOGIN = /:\/\/([^:@/?#]*)(?::([^@/?#]*))?@/;
const KEY_PASSWORD = /(?<=[?&]password=)[^&]*/g;

function endFields(title, keyHint, isNew) {
    const key = field("Routing key", textInput({}), keyHint);
    const kind = choice(["queue", "exchange"], { onchange: () => (key.hidden = kind.value === "queue") });
    const parts = {
        address: field("URI", textInput({ placeholder: "amqps://host:5671/vhost" }), "Leave empty for the shovel's virtual host in this broker. Separate alternatives with spaces."),
        user: field("User", textInput({})),
        password: field("Password", textInput({ type: "password", autocomplete: "new-password", placeholder: !isNew && "unchanged" })),
        kind: field("Type", kind),
        name: field("Queue or exchange", textInput({ required: isNew })),
        key,
    };
    key.hidden = true;
    const halves = (...fields) => h("div", { class: "halves" }, fields);
    return { ...group(parts), element: h("fieldset", null, h("legend", null, title), parts.address, halves(parts.user, parts.password), halves(parts.kind, parts.name), key) };
}

/** The values of one end's fields. The form cannot rewrite URIs that are not `isPlain` without losing a secret. */
function endValues(definition, side) {
    const uris = [definition[`${side}-uri`]].flat();
    const [login, user = "", storedPassword = ""] = LOGIN.exec(uris[0]) ?? [];
    const kind = definition[`${side}-queue`] === undefined && definition[`${side}-exchange`] !== undefined ? "exchange" : "queue";
    return {
        address: uris.map(uri => uri.replace(LOGIN, "://").replace(KEY_PASSWORD, "…")).join(" "),
        user: decodeURIComponent(user),
        password: "",
        storedPassword,
        isPlain: uris.every(uri => LOGIN.exec(uri)?.[0] === login && !uri.match(KEY_PASSWORD)),
        kind,
        name: definition[`${side}-${kind}`] ?? "",
        key: definition[`${side}-exchange-key`] ?? "",
    };
}

function endKeys({ address, user, password, storedPassword, kind, name, key }, side, vhost) {
    const login = [encodeURIComponent(user), encodeURIComponent(password) || (user && storedPassword)].filter((part, i) => i === 0 || part).join(":");
    if (login !== "" && address.includes("@")) {
        throw new Error("Give the user and password either in the URI or in their own fields.");
    }
    const own = vhost === "/" ? "amqp://" : `amqp:///${encodeURIComponent(vhost)}`;
    const uris = (address.trim() || own).split(/\s+/).map(uri => (login === "" ? uri : uri.replace("://", () => `://${login}@`)));
    return {
        [`${side}-uri`]: uris.length === 1 ? uris[0] : uris,
        ...((name !== "" || kind === "exchange") && { [`${side}-${kind}`]: name }),
        ...(kind === "exchange" && key !== "" && { [`${side}-exchange-key`]: key }),
    };
}

const ownKeys = ({ vhost, src, dest, ackMode }) => ({ ...endKeys(src, "src", vhost), ...endKeys(dest, "dest", vhost), "ack-mode": ackMode });
const definitionOf = values => joined(ownKeys(values), values.others);

function valuesOf({ vhost, name, value, declared_by }) {
    const values = { vhost, name, value, declared_by, src: endValues(value, "src"), dest: endValues(value, "dest"), ackMode: value["ack-mode"] ?? "on-confirm" };
    const own = ownKeys(values);
    return { ...values, others: Object.fromEntries(Object.entries(value).filter(([key]) => !Object.hasOwn(own, key))) };
}

export const shovelKind = view => ({
    noun: "shovel",
    name: shovel => shovel.name,
    identity: ["vhost", "name"],
    parts: isNew => ({
        vhost: field("Virtual host", vhostChoice(view.vhost, { isOffered: mayManage })),
        name: field("Name", textInput({ required: true })),
        src: endFields("Source", "The shovel binds a queue of its own with this key.", isNew),
        dest: endFields("Destination", "Leave empty to keep each message's routing key.", isNew),
        ackMode: field("Ack mode", choice(ACK_MODES)),
        others: argumentsEditor("Other keys", OTHER_KEYS),
    }),
    list: async ({ vhost, name }) => (await view.getCurrent(["parameters", "shovel", vhost])).filter(one => one.name === name).map(valuesOf),
    save: async (values, _, present) => {
        const changes = difference(present ? definitionOf(present) : {}, definitionOf(values));
        if (["src", "dest"].some(side => changes?.[`${side}-uri`] && present?.[side].isPlain === false)) {
            throw new Error("These URIs have different logins, or the password of a key file. Change them with “jumpmq ctl set_parameter”.");
        }
        const value = patched(present?.value ?? {}, changes);
        if (!(await acceptsNewQueue(view, value))) {
            return false;
        }
        // Without its declarer, a shovel that an administrator edits would lose that user's restrictions.
        await view.send("PUT", ["parameters", "shovel", values.vhost, values.name], { body: { value, declared_by: values.declared_by } });
    },
});
