// Bindings, as the pages of queues and of exchanges show them.

import { may } from "./access.js";
import { argumentsEditor } from "./arguments.js";
import { dangerButton } from "./dialogs.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { choice, field, form, textInput } from "./forms.js";
import { acceptsUnbind } from "./harm.js";
import { ignoredNotes } from "./ignored.js";
import { pairs, table } from "./parts.js";
import { exchangeHref, href } from "./routes.js";

const short = type => (type === "exchange" ? "e" : "q");

function link(vhost, type, name) {
    return h(
        "a",
        { href: type === "exchange" ? exchangeHref(vhost, name) : href("queues", vhost, name) },
        name === "" ? "(default exchange)" : name,
    );
}

async function unbind(view, binding) {
    if (await acceptsUnbind(view, binding)) {
        const { vhost, source, destination_type, destination, properties_key } = binding;
        await view.change("DELETE", ["bindings", vhost, "e", source, short(destination_type), destination, properties_key], "Binding removed.");
    }
}

/** A table of bindings; `side` is the end that is told: "source" or "destination". */
export function bindingsTable(view, { caption, side, bindings, weights = false }) {
    return table({
        caption,
        rows: bindings,
        key: b => JSON.stringify([b.source, b.destination_type, b.destination, b.properties_key]),
        empty: "No bindings.",
        columns: [
            side === "source"
                ? { title: "From", cell: b => link(b.vhost, "exchange", b.source) }
                : { title: "To", cell: b => link(b.vhost, b.destination_type, b.destination) },
            { title: "Type", minor: true, cell: b => (side === "source" ? "exchange" : b.destination_type) },
            { title: weights ? "Weight" : "Routing key", cell: b => h("code", null, b.routing_key) },
            { title: "Arguments", minor: true, cell: b => [pairs(b.arguments), ignoredNotes(b)] },
            { title: "Actions", cell: b => b.source !== "" && may(b.vhost, b.source, "read") && may(b.vhost, b.destination, "write") && dangerButton("Unbind…", () => unbind(view, b)) },
        ],
    });
}

export const hasRing = x => (x.type === "x-delayed-message" ? x.arguments["x-delayed-type"] : x.type) === "x-consistent-hash";

/** A destination's weight on a ring, and whether an operator has pinned it. */
async function placeOnRing(view, vhost, source, type, destination) {
    const ring = await view.getCurrent(["rings", vhost, source]);
    const isMeant = one => one.destination === destination && one.destination_type === type;
    const weight = ring.destinations.find(isMeant)?.weight ?? 0;
    return { weight, told: `the weight ${count(weight)}${ring.pins.some(isMeant) ? ", which an operator has pinned" : ""}` };
}

/** Adds a binding, and resolves to the text and the kind of its notice. A second binding on a ring is refused, because it would not add one. */
async function bind(view, vhost, source, type, destination, body) {
    const path = ["bindings", vhost, "e", source, short(type), destination];
    const isRing = hasRing(await view.getCurrent(["exchanges", vhost, source]));
    const place = () => placeOnRing(view, vhost, source, type, destination);
    const before = await (isRing ? place() : view.getCurrent(path));
    if (before.weight > 0) {
        throw new Error(`${destination} is on the ring already, with ${before.told}. Change that on the ring's page.`);
    }
    await view.send("POST", path, { body });
    if (isRing) {
        const { weight, told } = await place();
        return [`${destination} is bound, and has ${told}.${weight === 0 ? " It gets no keys." : ""}`, weight === Number(body.routing_key) ? "done" : "problem"];
    }
    return [(await view.get(path)).length > before.length ? `${destination} is bound to ${source}.` : "This binding exists already, so nothing has changed.", "done"];
}

/** A form that binds something to an exchange. */
export function bindTo(view, vhost, exchange, { weights }) {
    const type = choice([["queue", "queue"], ["exchange", "exchange"]]);
    const destination = textInput({ required: true });
    const key = weights ? textInput({ type: "number", min: 1, max: 10000, value: "1", required: true }) : textInput({});
    const args = argumentsEditor("Arguments");
    return form({
        button: "Bind",
        fields: [
            field("Destination type", type),
            field("Destination", destination),
            weights ? field("Weight", key, "The number of buckets, 1 to 10,000. It determines the destination's share of the keys.") : field("Routing key", key),
            args.element,
        ],
        submit: async () => {
            const result = await bind(view, vhost, exchange, type.value, destination.value, { routing_key: key.value, arguments: args.value() });
            // A user who has read the notice may enter the next name while the page still refreshes.
            destination.value = "";
            await view.finish(...result);
        },
    });
}

/** A form that binds a queue to some exchange. */
export function bindFrom(view, vhost, queue) {
    const source = textInput({ required: true });
    const key = textInput({});
    const args = argumentsEditor("Arguments");
    return form({
        button: "Bind",
        fields: [
            field("From exchange", source),
            field("Routing key", key, "For a consistent-hash exchange, this is the weight."),
            args.element,
        ],
        submit: async () => view.finish(...(await bind(view, vhost, source.value, "queue", queue, { routing_key: key.value, arguments: args.value() }))),
    });
}
