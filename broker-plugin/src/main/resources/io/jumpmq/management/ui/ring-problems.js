// The problems of a ring's queues, and its destinations whose messages reach no queue. `ring check` selects the same rows.

import { h } from "./dom.js";
import { count, someOf } from "./format.js";
import { badge, banner, warning } from "./parts.js";
import { href } from "./routes.js";
import { problemBadge, problemName } from "./states.js";

const MAX_BANNERS = 5;

/** The broker's list of problems, or its `failure`, which must not keep the rest of the page from loading. */
export async function fetchProblems(view) {
    try {
        return await view.get(["problems"]);
    } catch (error) {
        if (error.name === "AbortError") {
            throw error;
        }
        return { problems: [], omitted: 0, unanswered_nodes: [], failure: error.message };
    }
}

/** Adds to a ring's document the critical rows and warnings of its queues, and the `gaps` in which more may hide. */
export function withProblems(ring, list) {
    const queues = new Set([
        ...ring.destinations.filter(d => d.destination_type === "queue").map(d => d.destination),
        ...ring.indirect_queues,
        ...ring.retirements.map(one => one.queue),
        ...ring.waits.map(wait => wait.waits_for),
    ]);
    const isOfRing = row => row.type === "queue" && row.vhost === ring.vhost && (queues.has(row.name) || row.exchange === ring.exchange);
    const gaps = [
        list.failure && `The list of problems is not available: ${list.failure}`,
        list.omitted > 0 && list.problems.at(-1).severity === "critical" && "The cluster has more critical problems than the Overview lists.",
        list.unanswered_nodes.length > 0 && `These nodes have not reported their problems: ${someOf(list.unanswered_nodes)}.`,
        ring.uncounted_nodes.length > 0 &&
            `Messages may be lost unseen behind the ring's exchanges, because these nodes or routers are silent, or run release 0.6.0 or earlier: ${someOf(ring.uncounted_nodes)}.`,
    ];
    return { ...ring, problems: list.problems.filter(row => isOfRing(row) && row.severity !== "info"), gaps: gaps.filter(Boolean) };
}

/** Whether some of the ring's messages do not flow, or the broker cannot tell whether they do. */
export function isTroubled(ring) {
    return ring.gaps.length > 0 || ring.destinations.some(d => d.dead_end) || ring.problems.some(row => row.severity === "critical");
}

/** Banners for the problems that are not among the ring's own warnings, and for the gaps. */
export function problemBanners(ring) {
    const rows = ring.problems.filter(row => !ring.warnings.some(one => one.kind === row.kind));
    const rowBanner = row =>
        banner(
            row.severity,
            JSON.stringify([row.name, row.kind, row.exchange]),
            ["Queue ", h("a", { href: href("queues", row.vhost, row.name) }, row.name), `: ${problemName(row.kind)}.`],
            `${row.cause} ${row.advice}`,
        );
    return [
        ...rows.slice(0, MAX_BANNERS).map(rowBanner),
        rows.length > MAX_BANNERS && warning("more-problems", "More problems:", `${count(rows.length - MAX_BANNERS)}. The Overview lists them.`),
        ring.gaps.length > 0 && warning("gaps", "The ring's state is not fully known.", ring.gaps.join(" ")),
    ];
}

/** The badge of a running destination that must not look healthy; false for any other. */
export function troubleBadge(ring, destination) {
    if (destination.state !== "running") {
        return false;
    } else if (destination.dead_end) {
        return badge(destination.unroutable > 0 ? `${count(destination.unroutable)} unroutable` : "unroutable", "bad");
    }
    const isQueue = destination.destination_type === "queue";
    const row = ring.problems.find(one => (isQueue ? one.name === destination.destination : ring.indirect_queues.includes(one.name)));
    if (row && isQueue) {
        return problemBadge(row.kind, row.severity);
    }
    // The document does not say which exchange leads to the queue that has the problem.
    return (row !== undefined || ring.gaps.length > 0) && badge(destination.state);
}
