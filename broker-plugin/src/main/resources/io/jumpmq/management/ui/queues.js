// Queues: the list, and one of them.

import { ActionMenu } from "./action-menu.js";
import { argumentsEditor } from "./arguments.js";
import { bindFrom, bindingsTable } from "./bindings.js";
import { consumerKey, CONSUMERS_OF_QUEUE } from "./clients.js";
import { figures } from "./columns.js";
import { h, newId, patch } from "./dom.js";
import { settingsCard } from "./effective-settings.js";
import { ElasticMembers } from "./elastic.js";
import { bytes, count, counted, duration, rate } from "./format.js";
import { checkbox, choice, field, folded, form, textInput } from "./forms.js";
import { acceptsPurge, acceptsQueueDeletion, acceptsTaking } from "./harm.js";
import { help } from "./help.js";
import { autoAckNote, conflictNotes, ignoredNotes, protectionNote } from "./ignored.js";
import { Incident, listedProblem, ringsThatFeed, verdictBadge } from "./incident.js";
import { keyBacklogForms } from "./key-backlog.js";
import { queueArguments } from "./keys.js";
import { listing } from "./listing.js";
import { peekForm, redriveForm, shownMessage, whyNoMessage } from "./messages.js";
import { notice } from "./notices.js";
import { isDown, outageBanner } from "./outage.js";
import { badges, facts, pairs, table, unbroken } from "./parts.js";
import { pauseBanner, pauseForm } from "./pause.js";
import { publishForm } from "./publish.js";
import { changeForm, keyChangeBanner } from "./queue-change.js";
import { replicaBanners, replicaCount, replicasCard } from "./replicas.js";
import { waitNotes } from "./ring-order.js";
import { href } from "./routes.js";
import { RunningDeliveries } from "./running.js";
import { StuckKeys } from "./stuck.js";
import { Tenants } from "./tenants.js";
import { chartsCard, FAILURES, messageRates, QUEUED_MESSAGES } from "./traffic.js";
import { vhostChoice } from "./vhosts.js";

/** The badges for settings that remove messages or queues, by their policy keys. */
const MARKS = {
    TTL: ["message-ttl"],
    expires: ["expires"],
    "length limit": ["max-length", "max-length-bytes"],
    DLX: ["dead-letter-exchange"],
};

function features(queue) {
    const isSet = key => (queue.arguments?.[`x-${key}`] ?? queue.effective_policy_definition?.[key]) !== undefined;
    return badges([
        queue.elastic && queue.queue_type !== "elastic" && "elastic",
        queue.durable && "durable",
        queue.auto_delete && "auto-delete",
        queue.exclusive && "exclusive",
        ...Object.keys(MARKS).filter(mark => MARKS[mark].some(isSet)),
        queue.policy && `policy ${queue.policy}`,
        queue.operator_policy && `operator ${queue.operator_policy}`,
    ]);
}

/** A queue's counts; none while it is down, when the broker repeats the last ones that it received. */
const current = queue => (isDown(queue) ? {} : queue);

const counts = (title, value, format, more) => figures(title, queue => value(current(queue)), format, more);

function banners(queue) {
    return [
        isDown(queue) &&
            outageBanner(
                "down",
                "This queue is down.",
                queue.members?.length > 1 ? "It has no leader with enough replicas in sync" : `Its node ${queue.node} is unreachable`,
                ", so its counts are unknown. Messages to it are nacked, or dropped if published without confirms.",
            ),
        replicaBanners(queue),
        waitNotes(queue),
        keyChangeBanner(queue),
        ignoredNotes(queue),
        conflictNotes(queue),
        protectionNote(queue),
        autoAckNote(queue),
    ];
}

const COLUMNS = [
    { title: "Name", sort: "name", cell: q => h("a", { href: href("queues", q.vhost, q.name) }, unbroken(q.name)) },
    { title: "Virtual host", sort: "vhost", minor: true, cell: q => q.vhost },
    { title: "Node", sort: "node", extra: true, cell: q => q.node },
    { title: "Type", sort: "queue_type", wide: true, cell: queue => queue.queue_type },
    { title: "Features", wide: true, cell: features },
    { title: "State or verdict", sort: "verdict", cell: verdictBadge },
    { title: "Replicas", minor: true, cell: replicaCount },
    counts("Ready", q => q.messages_ready, count, { sort: "messages_ready" }),
    counts("Unacked", q => q.messages_unacknowledged, count, { sort: "messages_unacknowledged", minor: true }),
    { title: "Oldest", sort: "oldest_message_milliseconds", numeric: true, cell: q => duration(current(q).oldest_message_milliseconds, 1) },
    counts("Consumers", q => q.consumers, count, { sort: "consumers", minor: true }),
    counts("In", q => q.message_stats?.publish_details?.rate, rate, { sort: "message_stats.publish_details.rate", minor: true }),
    counts("Out", q => q.message_stats?.deliver_get_details?.rate, rate, { sort: "message_stats.deliver_get_details.rate", minor: true }),
    counts("Acked", q => q.message_stats?.ack_details?.rate, rate, { sort: "message_stats.ack_details.rate", extra: true }),
    counts("Redelivered", q => q.message_stats?.redeliver_details?.rate, rate, { extra: true }),
    counts("Total", q => q.messages, count, { sort: "messages", extra: true }),
    counts("Message bytes", q => q.message_bytes, bytes, { sort: "message_bytes", extra: true }),
    counts("In memory", q => q.messages_ram, count, { sort: "messages_ram", extra: true }),
    { title: "State", sort: "state", extra: true, cell: q => q.state },
    { title: "Policy", sort: "policy", extra: true, cell: q => q.policy ?? "–" },
    { title: "Operator policy", sort: "operator_policy", extra: true, cell: q => q.operator_policy ?? "–" },
    { title: "Idle since", sort: "idle_since", extra: true, cell: q => q.idle_since ?? "–" },
];

function deduplicationFacts({ window: wanted, effective_window: effective, ids, duplicates }) {
    const span = millis => (millis < 60_000 ? `${count(millis)} ms` : duration(millis));
    const shortened = effective < wanted ? `, cut to ${span(effective)} by the limit on ids` : "";
    return [
        [["Deduplication window", help("deduplication window")], span(wanted) + shortened],
        ["Ids in the window", count(ids)],
        ["Duplicates discarded", count(duplicates)],
    ];
}

export function queuesPage(view) {
    view.title("Queues", help("elastic queue", "verdict", "stuck key", "replica"));
    listing(view, { resource: "queues", noun: "Queues", columns: COLUMNS, key: q => JSON.stringify([q.vhost, q.name]) });
    view.add(folded("Declare a queue", declareForm(view)));
}

const TYPES = {
    "default of the virtual host": {},
    classic: { "x-queue-type": "classic" },
    quorum: { "x-queue-type": "quorum" },
    elastic: { "x-queue-type": "elastic" },
    "elastic, classic": { "x-queue-type": "classic", "x-elastic": true },
    "elastic, quorum": { "x-queue-type": "quorum", "x-elastic": true },
};

/** The fields for a queue's type. `addTo(args)` returns all arguments of the declaration. */
function typeFields() {
    const header = textInput({});
    const headerField = field("Key header", header, "Leave empty to use the routing key.");
    const type = choice(Object.keys(TYPES), { onchange: () => (headerField.hidden = !type.value.startsWith("elastic")) });
    const hint =
        "A quorum queue is replicated. An elastic queue spreads keys over its consumers, each key in order. " +
        "The type elastic is replicated, and also balances, retries and discards duplicates by default.";
    headerField.hidden = true;
    const addTo = args => {
        const hasHeader = !headerField.hidden && header.value !== "";
        const own = { ...TYPES[type.value], ...(hasHeader && { "x-hash-header": header.value }) };
        const conflict = Object.keys(own).find(name => Object.hasOwn(args, name) && args[name] !== own[name]);
        if (conflict) {
            throw new Error(`The argument ${conflict} contradicts the fields above it.`);
        }
        return { ...own, ...args };
    };
    return { elements: [field("Type", type, hint), headerField], addTo };
}

function declareForm(view) {
    const type = typeFields();
    const vhost = vhostChoice(view);
    const name = textInput({ required: true });
    const durable = checkbox("Durable", {});
    durable.input.checked = true;
    const autoDelete = checkbox("Auto-delete when the last consumer unsubscribes", {});
    const args = argumentsEditor("Arguments", queueArguments(view));
    return form({
        button: "Declare",
        fields: [field("Virtual host", vhost), field("Name", name), type.elements, durable.element, autoDelete.element, args.element],
        submit: async () => {
            await view.send("PUT", ["queues", vhost.value, name.value], {
                body: { durable: durable.input.checked, auto_delete: autoDelete.input.checked, arguments: type.addTo(args.value()) },
            });
            notice(`Queue ${name.value} declared.`);
            await view.refresh();
        },
    });
}

/** Unfolds the part around a table that has a warning. It does so once, so that the user can fold it again. */
function unfoldForWarning(host) {
    if (host.querySelector(".banner") && !host.dataset.wasUnfolded) {
        host.dataset.wasUnfolded = "true";
        host.closest("details").open = true;
    }
}

function backlog(queue) {
    const age = queue.oldest_message_milliseconds;
    const parts = [
        `${count(queue.messages_ready)} ready,`,
        `${count(queue.messages_unacknowledged)} unacked,`,
        typeof age === "number" && `oldest ${duration(age, 1)},`,
        counted(queue.consumers, "consumer"),
    ];
    return parts.filter(Boolean).map(part => [" ", h("span", { class: "whole" }, part)]);
}

export function queuePage(view) {
    const [vhost, name] = view.names;
    const warnings = h("div", { class: "banners" });
    const what = h("div");
    const replicas = h("div");
    const settings = h("div");
    const members = new ElasticMembers(view, vhost, name);
    const stuck = new StuckKeys(view, vhost, name);
    const running = new RunningDeliveries(view, vhost, name);
    const tenants = new Tenants(view, vhost, name);
    const consumers = h("div");
    const bindings = h("div");
    const charts = chartsCard(view, QUEUED_MESSAGES, messageRates("publish", "deliver_get", "ack", "redeliver"), FAILURES);
    const summary = h("p", { class: "queue-summary" });
    const menu = new ActionMenu({
        Messages: {
            publish: { title: "Publish a message", content: publishForm(view, vhost, "amq.default", name) },
            peek: { title: "Peek at a message", content: peekForm(view, vhost, name, () => paused.hasChildNodes()) },
            get: { title: "Get messages", content: getForm(view, vhost, name) },
            redrive: { title: "Return dead letters to their origin", content: redriveForm(view, vhost, name) },
            move: { title: "Move messages to another exchange", content: moveForm(view, vhost, name) },
        },
        Keys: {
            backlog: { title: "List or drop a key’s messages", content: keyBacklogForms(view, vhost, name) },
            pauseKey: { title: "Pause a key", content: stuck.pauseForm },
        },
        Queue: {
            pause: { title: "Pause this queue", content: pauseForm(view, vhost, name) },
            change: { title: "Change this queue", ...changeForm(view, vhost, name) },
            purge: { title: "Purge or delete this queue", content: [purgeForm(view, vhost, name), deleteForm(view, vhost, name)] },
        },
    });
    const incident = new Incident(view, { stuck, tenants });
    const paused = h("div", { class: "banners" });
    incident.element.hidden = true;
    view.title(name, summary);
    view.add(
        paused,
        incident.element,
        warnings,
        members.banner,
        tenants.element,
        stuck.element,
        charts.element,
        members.element,
        running.element,
        h(
            "div",
            { class: "card folds" },
            folded("Details and settings", what, replicas, settings),
            folded("Consumers", consumers),
            folded("Bindings", bindings, folded("Bind to an exchange", bindFrom(view, vhost, name))),
        ),
        menu.element,
    );
    view.live(async () => {
        const [reported, bound] = await Promise.all([
            view.get(["queues", vhost, name], charts.query()),
            view.get(["queues", vhost, name, "bindings"]),
        ]);
        const [stuckKeys, snapshot, listedTenants, rings, listed] = await Promise.all([
            stuck.update(current(reported)),
            reported.elastic && !isDown(reported) ? members.fetch() : null,
            tenants.update(reported),
            ringsThatFeed(view, current(reported), bound),
            listedProblem(view, reported),
            running.update(current(reported)),
        ]);
        const queue = { ...reported, verdict: snapshot?.verdict?.kind ?? reported.verdict, stuck_keys: stuckKeys.total };
        const known = current(queue);
        const ofMembers = members.show(snapshot, queue, stuckKeys.holders);
        incident.update({ queue, members: ofMembers, stuck: stuckKeys, tenants: listedTenants, rings, listed });
        menu.offer("pauseKey", Boolean(queue.elastic));
        patch(summary, verdictBadge(queue), !isDown(queue) && backlog(queue));
        patch(paused, pauseBanner(view, queue));
        patch(warnings, banners(queue));
        patch(replicas, replicasCard(queue));
        patch(settings, settingsCard(queue));
        patch(
            what,
            facts([
                ["Virtual host", vhost],
                ["Features", features(queue)],
                ["Type", queue.queue_type === "elastic" ? "elastic, stored as a quorum queue" : queue.type],
                ["Policy", queue.policy ? h("a", { href: href("policies") }, queue.policy) : "–"],
                ["Operator policy", queue.operator_policy ? h("a", { href: href("policies") }, queue.operator_policy) : "–"],
                ["Node", queue.node],
                ["Messages", count(known.messages)],
                ["Message bytes", bytes(known.message_bytes)],
                ["In memory", count(known.messages_ram)],
                ...(known.deduplication ? deduplicationFacts(known.deduplication) : []),
                ["Arguments", pairs(queue.arguments)],
                ["Effective policy", pairs(queue.effective_policy_definition)],
            ]),
        );
        charts.draw(known);
        patch(
            consumers,
            table({
                caption: "Consumers",
                columns: CONSUMERS_OF_QUEUE,
                rows: queue.consumer_details ?? [],
                key: consumerKey,
                empty: queue.consumers > 0 ? "The node or router of its consumers has not reported them." : "No consumers.",
            }),
        );
        patch(bindings, bindingsTable(view, { caption: "Bindings", side: "source", bindings: bound }));
        [consumers, bindings].forEach(unfoldForWarning);
    });
}

function getForm(view, vhost, name) {
    const modes = [
        ["ack_requeue_true", "requeue (marked redelivered)"],
        ["ack_requeue_false", "acknowledge (remove from the queue)"],
        ["reject_requeue_false", "reject (dead-letter or drop)"],
    ];
    const markDanger = () => (mode.form.querySelector("button").className = mode.value === "ack_requeue_true" ? "primary" : "danger");
    const mode = choice(modes, { onchange: markDanger });
    const amount = textInput({ type: "number", min: 1, max: 1000, value: "1", required: true });
    const encoding = choice([
        ["auto", "text where possible"],
        ["base64", "base64"],
    ]);
    const result = h("div", { "aria-live": "polite" });
    return [
        form({
            button: "Get",
            fields: [field("Ack mode", mode), field("Messages", amount), field("Payload encoding", encoding)],
            submit: async () => {
                const effect = { ack_requeue_false: "deletes them", reject_requeue_false: "dead-letters or drops them" }[mode.value];
                if (effect && (await acceptsTaking(view, vhost, name, { button: "Get", limit: Number(amount.value), effect })) === null) {
                    return;
                }
                const messages = await view.send("POST", ["queues", vhost, name, "get"], {
                    body: { count: Number(amount.value), ackmode: mode.value, encoding: encoding.value, truncate: 50_000 },
                });
                const reason = messages.length === 0 && whyNoMessage(await view.get(["queues", vhost, name]));
                result.replaceChildren(...(reason ? [h("p", { class: "empty" }, reason)] : messages.map(shownMessage)));
                await view.refresh();
            },
        }),
        result,
    ];
}

// The broker moves so many at a time.
const MOVED_AT_ONCE = 1000;

function moveForm(view, vhost, name) {
    const known = h("datalist", { id: newId("exchanges") });
    const exchange = textInput({
        list: known.id,
        required: true,
        onfocus: async () => {
            const { items } = await view.get(["exchanges", vhost], { page: 1, page_size: 500, columns: "name" });
            patch(known, items.map(x => h("option", { value: x.name === "" ? "amq.default" : x.name })));
        },
    });
    const key = textInput({});
    const amount = textInput({ type: "number", min: 1, placeholder: "all ready messages" });
    return form({
        button: "Move…",
        fields: [
            known,
            field("To exchange", exchange, "To move straight to a queue, use amq.default with the queue's name as routing key."),
            field("With routing key", key, "Leave empty to keep each message's routing key."),
            field("Messages", amount, "Moved in order, oldest first. The move stops at the first message that no queue accepts."),
        ],
        submit: async () => {
            const limit = amount.value === "" ? Infinity : Number(amount.value);
            const wanted = await acceptsTaking(view, vhost, name, { button: "Move", limit, effect: `publishes them to ${exchange.value}` });
            if (wanted === null) {
                return;
            }
            let moved = 0;
            let stopped = null;
            let last = 1;
            while (moved < wanted && last > 0 && stopped === null) {
                ({ moved: last, stopped } = await view.send("POST", ["queues", vhost, name, "move"], {
                    body: {
                        exchange: exchange.value,
                        count: Math.min(MOVED_AT_ONCE, wanted - moved),
                        ...(key.value !== "" && { routing_key: key.value }),
                    },
                }));
                moved += last;
            }
            const told = `${count(moved)} ${moved === 1 ? "message" : "messages"} moved to ${exchange.value}`;
            const rest = moved < Math.max(1, wanted) ? ` ${whyNoMessage(await view.get(["queues", vhost, name]))}` : "";
            notice(stopped === null ? `${told}.${rest}` : `${told}; stopped at the next one: ${stopped}.`, stopped === null ? "done" : "problem");
            await view.refresh();
        },
    });
}

function purgeForm(view, vhost, name) {
    return form({
        button: "Purge…",
        kind: "danger",
        fields: [h("p", null, "Purging deletes all ready messages.")],
        submit: async () => {
            if (await acceptsPurge(view, vhost, name)) {
                await view.send("DELETE", ["queues", vhost, name, "contents"]);
                notice(`Queue ${name} purged.`);
                await view.refresh();
            }
        },
    });
}

function deleteForm(view, vhost, name) {
    const unused = checkbox("Only if it has no consumers", {});
    const empty = checkbox("Only if it is empty", {});
    return form({
        button: "Delete…",
        kind: "danger",
        fields: [unused.element, empty.element],
        submit: async () => {
            if (await acceptsQueueDeletion(view, vhost, name)) {
                const query = { ...(unused.input.checked && { "if-unused": true }), ...(empty.input.checked && { "if-empty": true }) };
                await view.deleteShown(["queues", vhost, name], { query });
                notice(`Queue ${name} deleted.`);
                location.hash = href("queues");
            }
        },
    });
}
