// Exchanges: the list, and one of them.

import { may, vhostChoice } from "./access.js";
import { argumentsEditor } from "./arguments.js";
import { bindingsTable, bindTo, hasRing } from "./bindings.js";
import { figures } from "./columns.js";
import { h, patch } from "./dom.js";
import { deleteForm } from "./editor.js";
import { count, rate } from "./format.js";
import { checkbox, choice, field, folded, form, joined, textInput } from "./forms.js";
import { acceptsExchangeDeletion } from "./harm.js";
import { conflictNotes, ignoredNotes } from "./ignored.js";
import { listing } from "./listing.js";
import { attempt } from "./notices.js";
import { badges, card, facts, pairs } from "./parts.js";
import { publishForm } from "./publish.js";
import { exchangeHref, href } from "./routes.js";
import { chartsCard, messageRates } from "./traffic.js";

const HASHING = "x-consistent-hash";
const TYPES = [HASHING, "direct", "fanout", "topic", "headers"];
const shownName = name => (name === "" ? "(default exchange)" : name);

const COLUMNS = [
    { title: "Name", sort: "name", cell: x => h("a", { href: exchangeHref(x.vhost, x.name) }, shownName(x.name)) },
    { title: "Virtual host", sort: "vhost", minor: true, cell: x => x.vhost },
    {
        title: "Type",
        sort: "type",
        cell: x => (hasRing(x) ? h("a", { href: href("rings", x.vhost, x.name), class: "whole", title: "View ring" }, x.type) : x.type),
    },
    { title: "Features", minor: true, cell: features },
    figures("In", x => x.message_stats?.publish_in_details?.rate, rate, { sort: "message_stats.publish_in_details.rate" }),
    figures("Out", x => x.message_stats?.publish_out_details?.rate, rate, { sort: "message_stats.publish_out_details.rate" }),
    figures("Messages in", x => x.message_stats?.publish_in, count, { sort: "message_stats.publish_in", extra: true }),
    figures("Messages out", x => x.message_stats?.publish_out, count, { sort: "message_stats.publish_out", extra: true }),
    { title: "Policy", sort: "policy", extra: true, cell: x => x.policy ?? "–" },
];

function features(x) {
    return badges([
        x.durable && "durable",
        x.auto_delete && "auto-delete",
        x.internal && "internal",
        x.policy && `policy ${x.policy}`,
        x.waits_for_type && "unsupported type: plugin missing",
    ]);
}

export function exchangesPage(view) {
    view.title("Exchanges");
    listing(view, { resource: "exchanges", noun: "Exchanges", columns: COLUMNS, key: x => JSON.stringify([x.vhost, x.name]) });
    view.add(may(view.vhost, null, "configure") && folded("Declare an exchange", declareForm(view)));
}

function declareForm(view) {
    const vhost = vhostChoice(view.vhost, { isOffered: one => may(one, null, "configure") });
    const name = textInput({ required: true });
    const type = choice(TYPES, { onchange: () => (hashing.hidden = type.value !== HASHING) });
    attempt(async () => {
        const names = (await view.get(["overview"])).exchange_types.map(known => known.name);
        type.append(...names.filter(known => !TYPES.includes(known)).map(known => h("option", null, known)));
    });
    const algorithm = choice([["", "broker default"], "jump", "jump-back", "rabbitmq"]);
    const hashed = choice([
        ["", "the routing key"],
        ["hash-header", "a header…"],
        ["hash-property", "a property…"],
    ]);
    const hashedName = textInput({ placeholder: "order-id, message_id, …" });
    const ordered = checkbox("Ordered: weight changes keep each key in order", { checked: true });
    const hashing = h(
        "fieldset",
        null,
        h("legend", null, "Consistent hashing"),
        field("Algorithm", algorithm),
        field("Hash on", hashed),
        field("Header or property name", hashedName),
        ordered.element,
    );
    const durable = checkbox("Durable", { checked: true });
    const autoDelete = checkbox("Auto-delete when the last binding is removed", {});
    const internal = checkbox("Internal: clients cannot publish to it", {});
    const args = argumentsEditor("Arguments", { "alternate-exchange": "text", "x-delayed-type": "text", "hash-seed": "number" });
    return form({
        button: "Declare",
        fields: [
            field("Virtual host", vhost),
            field("Name", name),
            field("Type", type),
            hashing,
            durable.element,
            autoDelete.element,
            internal.element,
            args.element,
        ],
        submit: async () => {
            const isRing = type.value === HASHING;
            if (isRing && (hashed.value === "") !== (hashedName.value === "")) {
                throw new Error(hashed.value === "" ? `Choose under “Hash on” whether ${hashedName.value} is a header or a property.` : "Enter the name of the header or property to hash on.");
            }
            const own = {
                ...(algorithm.value !== "" && { "hash-algorithm": algorithm.value }),
                ...(hashed.value !== "" && { [hashed.value]: hashedName.value }),
                ...(!ordered.input.checked && { "x-ordered": false }),
            };
            const flags = { durable: durable.input.checked, auto_delete: autoDelete.input.checked, internal: internal.input.checked };
            const body = { type: type.value, ...flags, arguments: joined(isRing ? own : {}, args.value()) };
            const { created } = await view.send("PUT", ["exchanges", vhost.value, name.value], { body });
            await view.finish(`Exchange ${name.value} ${created ? "declared" : "exists already, so nothing has changed"}.`);
        },
    });
}

function delayFacts(vhost, { messages_delayed, holding_queue }) {
    return [
        ["Delayed messages", count(messages_delayed)],
        ["Holding queue", h("a", { href: href("queues", vhost, holding_queue) }, "Replicas, and peek with due times")],
    ];
}

export function exchangePage(view) {
    const [vhost, name] = view.names;
    const isDefault = name === "amq.default";
    const warnings = h("div", { class: "banners" });
    const what = h("div");
    const outgoing = h("div");
    const incoming = h("div");
    const bind = h("div");
    const publish = folded("Publish a message", publishForm(view, vhost, name));
    const deletion = deleteForm(view, "exchanges", "Exchange", acceptsExchangeDeletion, { conditions: { "if-unused": "Only if nothing is bound to it" } });
    const links = h("span");
    const charts = chartsCard(view, messageRates("publish_in", "publish_out"));
    view.title(isDefault ? shownName("") : name, links);
    view.add(
        warnings,
        card("Exchange", what),
        charts.element,
        card("Outgoing bindings", outgoing, bind),
        card("Incoming bindings", incoming),
        publish,
        view.may("configure") && !name.startsWith("amq.") && folded("Delete this exchange", deletion),
    );
    view.live(async () => {
        const exchange = await view.get(["exchanges", vhost, name], charts.query());
        const weights = hasRing(exchange);
        patch(warnings, ignoredNotes(exchange), conflictNotes(exchange));
        patch(links, weights && h("a", { class: "button", href: href("rings", vhost, name) }, "View ring"));
        patch(
            what,
            facts([
                ["Virtual host", vhost],
                ["Type", exchange.type],
                ...(exchange.holding_queue ? delayFacts(vhost, exchange) : []),
                ["Features", features(exchange)],
                ["Arguments", pairs(exchange.arguments)],
            ]),
        );
        charts.draw(exchange);
        publish.hidden = exchange.internal || !view.may("write");
        if (!bind.hasChildNodes() && !isDefault && view.may("read") && may(vhost, null, "write")) {
            bind.append(folded("Add a binding", bindTo(view, vhost, name, { weights })));
        }
        const [from, to] = await Promise.all(
            ["source", "destination"].map(end => view.get(["exchanges", vhost, name, "bindings", end])),
        );
        patch(
            outgoing,
            isDefault
                ? h("p", { class: "empty" }, "The default exchange is implicitly bound to every queue, with the queue's name as routing key.")
                : bindingsTable(view, { caption: "Outgoing bindings", side: "destination", bindings: from, weights }),
        );
        patch(incoming, bindingsTable(view, { caption: "Incoming bindings", side: "source", bindings: to }));
    });
}
