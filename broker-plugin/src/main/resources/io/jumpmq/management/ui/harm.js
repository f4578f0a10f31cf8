// The questions before the actions that destroy or strand messages. Each says how many, and resolves to whether to go on.

import { confirm, confirmHarm } from "./dialogs.js";
import { h } from "./dom.js";
import { counted, percent } from "./format.js";
import { isDown } from "./outage.js";
import { banner } from "./parts.js";
import { confirmRingChange, previewWeights, warningBanners } from "./ring-forecast.js";

const line = text => text && h("p", null, text);
const sum = numbers => numbers.reduce((total, number) => total + (number ?? 0), 0);

/** A queue that is down repeats its last counts, which may be too low. */
const messagesOf = (queue, field, noun) => (isDown(queue) ? `an unknown number of ${noun}s` : counted(queue[field] ?? 0, noun));

export function acceptsPurge(view, vhost, name) {
    return confirmHarm({
        title: "Purge this queue?",
        button: "Purge the queue",
        name,
        preview: () => view.get(["queues", vhost, name]),
        told: queue => line(`This deletes ${messagesOf(queue, "messages_ready", "ready message")}.`),
        harm: queue => queue.messages_ready ?? 0,
    });
}

/** The names of the rings among the sources of these bindings. */
async function ringsOf(view, vhost, bindings) {
    const rings = await view.get(["rings", vhost], { columns: "exchange" });
    return rings.map(ring => ring.exchange).filter(name => bindings.some(binding => binding.source === name));
}

/** What the removal of a queue or an exchange does to each ring that it is on. */
async function departures(view, vhost, bindings) {
    const leave = async ring => {
        const { destination, destination_type } = bindings[0];
        const { moved, warnings } = await previewWeights(view, vhost, ring, [{ destination, destination_type, weight: 0 }]);
        return [line(`It leaves the ring ${ring}, so ${percent(moved)} of that ring's keys move.`), warningBanners(warnings.filter(one => one.kind === "empty"))];
    };
    return Promise.all((await ringsOf(view, vhost, bindings)).map(leave));
}

export async function acceptsQueueDeletion(view, vhost, name) {
    const rings = await departures(view, vhost, await view.get(["queues", vhost, name, "bindings"]));
    return confirmHarm({
        title: "Delete this queue?",
        button: "Delete the queue",
        name,
        preview: () => view.get(["queues", vhost, name]),
        told: queue => [line(`This deletes the queue with ${messagesOf(queue, "messages", "message")}.`), rings],
        harm: queue => queue.messages ?? 0,
    });
}

export async function acceptsExchangeDeletion(view, vhost, name) {
    const rings = await departures(view, vhost, await view.get(["exchanges", vhost, name, "bindings", "destination"]));
    return confirmHarm({
        title: "Delete this exchange?",
        button: "Delete the exchange",
        name,
        preview: () => view.get(["exchanges", vhost, name]),
        told: exchange => [
            exchange.holding_queue && line(`This deletes ${counted(exchange.messages_delayed, "delayed message")}.`),
            line("Its bindings will be deleted too, and publishing to it will fail. Its queues keep their messages."),
            rings,
        ],
        harm: exchange => exchange.messages_delayed ?? 0,
    });
}

export function acceptsVhostDeletion(view, name) {
    const preview = async () => {
        const [queues, exchanges] = await Promise.all([
            view.get(["queues", name], { columns: "messages,state" }),
            view.get(["exchanges", name], { columns: "messages_delayed" }),
        ]);
        return { queues, messages: sum(queues.map(queue => queue.messages)) + sum(exchanges.map(exchange => exchange.messages_delayed)) };
    };
    const told = ({ queues, messages }) => [
        line(`This deletes ${counted(queues.length, "queue")} with ${queues.some(isDown) ? "at least " : ""}${counted(messages, "message")}.`),
        line("Its exchanges, rings, shovels, policies and permissions will be deleted too."),
    ];
    return confirmHarm({ title: "Delete this virtual host?", button: "Delete the virtual host", name, preview, told, harm: found => found.messages });
}

export async function acceptsUnbind(view, binding) {
    const { vhost, source, destination, destination_type } = binding;
    const question = { title: "Unbind?", button: "Unbind", name: destination };
    return (await ringsOf(view, vhost, [binding])).length > 0
        ? confirmRingChange(question, () => previewWeights(view, vhost, source, [{ destination, destination_type, weight: 0 }]))
        : confirm({ ...question, told: "Messages will no longer be routed through this binding." });
}

export async function acceptsClose(view, name) {
    const [connection, channels] = await Promise.all([view.get(["connections", name]), view.get(["connections", name, "channels"])]);
    const introduction = `Client: ${connection.user_provided_name ?? name}. Most clients reconnect automatically.`;
    const held = `The queues that remain take back its ${counted(sum(channels.map(channel => channel.messages_unacknowledged)), "unacknowledged message")}.`;
    return confirmLosses({ title: "Close this connection?", button: "Close the connection", kind: "danger" }, `${introduction} ${held}`, closing(view, { names: [name] }));
}

export function acceptsUserDeletion(view, name) {
    const question = { title: "Delete this user?", button: "Delete the user", name };
    return confirmLosses(question, "This user will no longer be able to log in, and its connections will be closed.", closing(view, { user: name }));
}

/** @param scope the virtual host that receives the file, as a part of a path */
export function acceptsImport(view, scope, file) {
    const effect = "The file replaces the users, permissions, policies and shovels that have the same names, and sets the weights that are not pinned.";
    const preview = () => view.send("POST", ["definitions-preview", ...scope], { body: file });
    return confirmLosses({ title: "Import these definitions?", button: "Import", name: file.name }, effect, preview);
}

/** The broker's `losses` in a preview. */
export const lossBanners = ({ losses }) => losses.map(text => banner("critical", text, "Loss:", text));
export const lossHarm = ({ messages_dropped: dropped, losses }) => dropped + losses.length;

const confirmLosses = (question, effect, preview) => confirmHarm({ ...question, preview, told: found => [line(effect), lossBanners(found)], harm: lossHarm });
const closing = (view, body) => () => view.send("POST", ["connections-preview"], { body });

/** Asks only if the policy makes queues lose something. */
export async function acceptsPolicy(view, path, body) {
    const preview = () => view.send("POST", [...path, "preview"], { body });
    return lossHarm(await preview()) === 0 || confirmLosses({ title: "Save this policy?", button: "Save" }, null, preview);
}

export function acceptsPolicyDeletion(view, path) {
    const question = { title: "Delete this policy?", button: "Delete the policy", name: path.at(-1) };
    return confirmLosses(question, "It will no longer apply to the queues and exchanges that it matches.", () => view.get([...path, "deletion"]));
}

export function acceptsShovelDeletion(view, { vhost, name }) {
    const preview = () => view.get(["shovels", "vhost", vhost, name, "deletion"]);
    return confirmHarm({ title: "Delete this shovel?", button: "Delete the shovel", name, preview, told: found => line(found.description), harm: found => found.backlog ?? 0 });
}

/** A shovel declares its destination queue, so after a typing error it would drain its source into a queue without a consumer. */
export async function acceptsNewQueue(view, definition) {
    const find = async side => {
        const [, vhost] = /^amqps?:\/\/(?:[^/]*@)?(?:\/([^?]*))?(?:\?|$)/.exec([definition[`${side}-uri`]].flat()[0]) ?? [null, null];
        const name = definition[`${side}-queue`];
        const queues = vhost !== null && name && (await view.get(["queues", decodeURIComponent(vhost || "/")], { columns: "name,messages,state" }).catch(() => null));
        // Null if the queue is missing, and undefined if that cannot be told, as for a queue in another broker.
        return queues ? (queues.find(queue => queue.name === name) ?? null) : undefined;
    };
    const [source, destination] = await Promise.all([find("src"), !definition["dest-predeclared"] && find("dest")]);
    const backlog = source ? `the ${messagesOf(source, "messages", "message")} of ${source.name}, and all later ones,` : "its source's messages";
    const told = `The queue ${definition["dest-queue"]} does not exist. The shovel will create it, and move ${backlog} into it.`;
    return destination !== null || confirm({ title: "Create the destination queue?", told, button: "Create and save" });
}

/**
 * Asks before a get or a move. Resolves to the confirmed number of messages, which may be 0, or to null.
 *
 * @param effect the rest of the sentence "This takes 3 messages out of the queue, and …"
 */
export function acceptsTaking(view, vhost, name, { button, limit, effect }) {
    const preview = async () => {
        const queue = await view.get(["queues", vhost, name]);
        if (isDown(queue)) {
            throw new Error("This queue is down, so its messages cannot be reached.");
        }
        return Math.min(limit, queue.messages_ready ?? 0);
    };
    const told = messages => line(`This takes ${counted(messages, "message")} out of the queue, and ${effect}.`);
    return confirmHarm({ title: `${button} messages?`, button, kind: "danger", preview, told, harm: messages => messages });
}
