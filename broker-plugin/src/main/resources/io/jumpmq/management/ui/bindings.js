// Bindings, as the pages of queues and of exchanges show them.

import { dangerButton } from "./dialogs.js";
import { h } from "./dom.js";
import { choice, field, form, textInput } from "./forms.js";
import { acceptsUnbind } from "./harm.js";
import { ignoredNotes } from "./ignored.js";
import { argumentsEditor } from "./arguments.js";
import { notice } from "./notices.js";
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
        await view.send("DELETE", ["bindings", vhost, "e", source, short(destination_type), destination, properties_key]);
        notice("Binding removed.");
        await view.refresh();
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
            { title: "Actions", cell: b => b.source !== "" && dangerButton("Unbind…", () => unbind(view, b)) },
        ],
    });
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
            await view.send("POST", ["bindings", vhost, "e", exchange, short(type.value), destination.value], {
                body: { routing_key: key.value, arguments: args.value() },
            });
            notice(`${destination.value} is bound.`);
            destination.value = "";
            await view.refresh();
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
        submit: async () => {
            await view.send("POST", ["bindings", vhost, "e", source.value, "q", queue], {
                body: { routing_key: key.value, arguments: args.value() },
            });
            notice(`Bound to ${source.value}.`);
            await view.refresh();
        },
    });
}
