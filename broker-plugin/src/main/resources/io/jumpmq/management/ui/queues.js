// Queues: the list, and one of them.

import { delayedExchangeOf, may, vhostChoice } from "./access.js";
import { ActionMenu } from "./action-menu.js";
import { argumentsEditor } from "./arguments.js";
import { bindFrom, bindingsTable } from "./bindings.js";
import { consumerKey, CONSUMERS_OF_QUEUE } from "./clients.js";
import { figures } from "./columns.js";
import { h, patch } from "./dom.js";
import { deleteForm } from "./editor.js";
import { settingsCard } from "./effective-settings.js";
import { ElasticMembers } from "./elastic.js";
import { bytes, count, counted, duration, rate } from "./format.js";
import { checkbox, choice, field, folded, form, joined, textInput } from "./forms.js";
import { getForm, moveForm } from "./get-and-move.js";
import { acceptsPurge, acceptsQueueDeletion } from "./harm.js";
import { help } from "./help.js";
import { autoAckNote, conflictNotes, ignoredNotes, protectionNote } from "./ignored.js";
import { Incident, listedProblems, verdictBadge } from "./incident.js";
import { keyBacklogForms } from "./key-backlog.js";
import { queueArguments } from "./keys.js";
import { listing } from "./listing.js";
import { peekForm, redriveForm } from "./messages.js";
import { isDown, outageBanner } from "./outage.js";
import { badges, facts, pairs, table, unbroken } from "./parts.js";
import { pauseBanner, pauseForm } from "./pause.js";
import { publishForm } from "./publish.js";
import { changeForm, keyChangeBanner } from "./queue-change.js";
import { replicaBanners, replicaCount, replicasCard } from "./replicas.js";
import { href } from "./routes.js";
import { RunningDeliveries } from "./running.js";
import { StuckKeys } from "./stuck.js";
import { Tenants } from "./tenants.js";
import { chartsCard, FAILURES, messageRates, QUEUED_MESSAGES } from "./traffic.js";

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
    view.add(may(view.vhost, null, "configure") && folded("Declare a queue", declareForm(view)));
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
    const addTo = args => joined({ ...TYPES[type.value], ...(!headerField.hidden && header.value !== "" && { "x-hash-header": header.value }) }, args);
    return { elements: [field("Type", type, hint), headerField], addTo };
}

function declareForm(view) {
    const type = typeFields();
    const vhost = vhostChoice(view.vhost, { isOffered: one => may(one, null, "configure") });
    const name = textInput({ required: true });
    const durable = checkbox("Durable", { checked: true });
    const autoDelete = checkbox("Auto-delete when the last consumer unsubscribes", {});
    const args = argumentsEditor("Arguments", queueArguments(view));
    return form({
        button: "Declare",
        fields: [field("Virtual host", vhost), field("Name", name), type.elements, durable.element, autoDelete.element, args.element],
        submit: async () => {
            const { created } = await view.send("PUT", ["queues", vhost.value, name.value], {
                body: { durable: durable.input.checked, auto_delete: autoDelete.input.checked, arguments: type.addTo(args.value()) },
            });
            await view.finish(`Queue ${name.value} ${created ? "declared" : "exists already, so nothing has changed"}.`);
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
    const [reads, changes, configures] = [view.may("read"), view.may("read", "write"), view.may("configure")];
    const delayedExchange = delayedExchangeOf(name);
    const peeks = delayedExchange ? view.has("administrator") || may(vhost, delayedExchange, "read") : reads;
    const passesOn = reads && may(vhost, null, "write");
    const conditions = { "if-unused": "Only if it has no consumers", "if-empty": "Only if it is empty" };
    const deletion = deleteForm(view, "queues", "Queue", acceptsQueueDeletion, { conditions });
    const menu = new ActionMenu({
        Messages: {
            publish: !delayedExchange && may(vhost, "amq.default", "write") && { title: "Publish a message", content: publishForm(view, vhost, "amq.default", name) },
            peek: peeks && { title: "Peek at a message", content: peekForm(view, vhost, name, stuck.actions, () => paused.hasChildNodes()) },
            get: reads && { title: "Get messages", content: getForm(view, vhost, name) },
            redrive: passesOn && { title: "Return dead letters to their origin", content: redriveForm(view, vhost, name) },
            move: passesOn && { title: "Move messages", content: moveForm(view, vhost, name) },
        },
        Keys: {
            backlog: reads && { title: "List or drop a key’s messages", content: keyBacklogForms(view, vhost, name) },
            pauseKey: changes && { title: "Pause a key", content: stuck.pauseForm },
        },
        Queue: {
            pause: changes && { title: "Pause this queue", content: pauseForm(view, vhost, name) },
            change: configures && { title: "Change this queue", ...changeForm(view, vhost, name) },
            purge: (reads || configures) && { title: "Purge or delete this queue", content: [reads && purgeForm(view, vhost, name), configures && deletion] },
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
            folded("Bindings", bindings, view.may("write") && may(vhost, null, "read") && folded("Bind to an exchange", bindFrom(view, vhost, name))),
        ),
        menu.element,
    );
    view.live(async () => {
        const [reported, bound] = await Promise.all([
            view.get(["queues", vhost, name], charts.query()),
            view.get(["queues", vhost, name, "bindings"]),
        ]);
        const [stuckKeys, snapshot, listedTenants, listed] = await Promise.all([
            stuck.update(current(reported)),
            reported.elastic && !isDown(reported) ? members.fetch() : null,
            tenants.update(reported),
            listedProblems(view, reported),
            running.update(current(reported)),
        ]);
        const queue = { ...reported, verdict: snapshot?.verdict?.kind ?? reported.verdict, stuck_keys: stuckKeys.total };
        const known = current(queue);
        const ofMembers = members.show(snapshot, queue, stuckKeys.holders);
        incident.update({ queue, members: ofMembers, stuck: stuckKeys, tenants: listedTenants, listed });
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

function purgeForm(view, vhost, name) {
    return form({
        button: "Purge…",
        kind: "danger",
        fields: [h("p", null, "Purging deletes all ready messages.")],
        submit: async () => {
            if (await acceptsPurge(view, vhost, name)) {
                const { purged } = await view.send("DELETE", ["queues", vhost, name, "contents"], { query: { report: true } });
                await view.finish(purged === 0 ? `Queue ${name} had no ready message, so nothing was purged.` : `${counted(purged, "message")} purged from ${name}.`);
            }
        },
    });
}
