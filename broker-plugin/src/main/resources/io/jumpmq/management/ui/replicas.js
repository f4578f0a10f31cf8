// The replicas of queues: their number, state, lag and catch-up progress.

import { h } from "./dom.js";
import { bytes, count, percent } from "./format.js";
import { help } from "./help.js";
import { isDown } from "./outage.js";
import { badge, card, table, warning } from "./parts.js";
import { href } from "./routes.js";

const KINDS = { "in sync": "good", unreachable: "bad" };

const stateBadge = replica => badge(replica.state, KINDS[replica.state] ?? "change");

const lag = replica => (Number.isInteger(replica.lag_bytes) ? `${bytes(replica.lag_bytes)}, ${count(replica.lag_milliseconds)} ms` : "–");

function progress(replica) {
    return replica.state === "catching up"
        ? [h("progress", { value: replica.progress, "aria-label": `Catch-up of ${replica.node}` }), ` ${percent(replica.progress)}, ${bytes(replica.catch_up_bytes)} left`]
        : "–";
}

/** How many of the requested replicas are in sync and reachable. Takes a queue, or a ring's destination. */
export function replicaCount({ replication }) {
    return replication ? badge(`${replication.available} of ${replication.requested}`, replication.under_replicated ? "change" : "good") : "–";
}

/** The warnings about a queue's replicas. */
export function replicaBanners(queue) {
    const { replication, move } = queue;
    return [
        replication?.under_replicated &&
            !isDown(queue) &&
            warning("replicas", "Under-replicated.", `${replication.available} of ${replication.requested} requested replicas are in sync and reachable.`),
        replication?.majority_zone &&
            warning(
                "zone",
                "Majority in one zone.",
                `This queue is down if zone ${replication.majority_zone} fails. Move a replica to another zone, with the commands under “Details and settings”.`,
            ),
        move && h("p", { class: "banner", "data-key": "move" }, `Moving from ${move.from} to ${move.to}: ${bytes(move.bytes_left)} left to copy.`),
    ];
}

const COLUMNS = [
    { title: "Node", cell: replica => replica.node },
    { title: "Role", cell: replica => replica.role },
    { title: "State", cell: stateBadge },
    { title: "Lag", numeric: true, cell: lag },
    { title: "Catch-up", minor: true, cell: progress },
];

const ZONE = { title: "Zone", minor: true, cell: replica => replica.zone };

const COMMANDS = { transfer_leadership: "move the leader", add_member: "add a replica", delete_member: "remove a replica" };

const quoted = word => (/^[\w./@:-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);

function commands(vhost, name) {
    const target = [...(vhost === "/" ? [] : [`--vhost=${quoted(vhost)}`]), ...(name.startsWith("-") ? ["--"] : []), quoted(name), "NODE"].join(" ");
    return Object.entries(COMMANDS).map(([verb, purpose]) => h("p", { class: "muted" }, `To ${purpose}: `, h("code", null, `jumpmq queues ${verb} ${target}`)));
}

/** The replicas of one queue, and the commands that change them; nothing for a classic queue. */
export function replicasCard({ vhost, name, replication }) {
    const columns = replication?.placement_tag ? [...COLUMNS, ZONE] : COLUMNS;
    return (
        replication &&
        card(
            "Replicas",
            help("replica", "in sync"),
            h("p", { class: "muted" }, `Epoch ${replication.epoch}. A confirm waits for all replicas in sync, and needs at least ${replication.minimum}.`),
            table({ caption: "Replicas", columns, rows: replication.replicas, key: replica => replica.node }),
            commands(vhost, name),
        )
    );
}

const MOST_ROWS = 100;

function follower(replica) {
    const detail = replica.state === "catching up" ? progress(replica) : Number.isInteger(replica.lag_bytes) && `lag ${lag(replica)}`;
    return h("div", null, `${replica.node} `, stateBadge(replica), detail);
}

/** The replicas of a ring's quorum queues, those with the fewest first; nothing if it has none. */
export function ringReplicasCard(vhost, ring) {
    const missing = ({ replication }) => replication.requested - replication.available;
    const queues = ring.destinations.filter(d => d.replication).sort((a, b) => missing(b) - missing(a));
    const columns = [
        { title: "Queue", cell: d => h("a", { href: href("queues", vhost, d.destination) }, d.destination) },
        { title: "In sync", cell: replicaCount },
        { title: "Leader", cell: d => (isDown(d) ? badge("down", "bad") : d.node) },
        { title: "Followers", cell: d => d.replication.replicas.filter(replica => replica.node !== d.node).map(follower) },
    ];
    return (
        queues.length > 0 &&
        card(
            "Replicas",
            table({ caption: "Replicas of the ring's queues", columns, rows: queues.slice(0, MOST_ROWS), key: d => d.destination }),
            queues.length > MOST_ROWS && h("p", { class: "muted" }, `${count(queues.length - MOST_ROWS)} more are on the Queues page.`),
        )
    );
}
