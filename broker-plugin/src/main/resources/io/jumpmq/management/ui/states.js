// The name and the colour of each problem, which are the same on all pages.

import { delayedExchangeOf } from "./access.js";
import { badge } from "./parts.js";

const TONES = { critical: "bad", warning: "change", info: "plain" };

/** The severities of the problems that a page derives from a document that names none. A test compares them with the broker's. */
const SEVERITIES = {
    abandoned: "critical",
    no_consumers: "critical",
    node_absent: "critical",
    retirement_blocked: "critical",
    shovel_stopped: "critical",
    shovel_waiting: "warning",
    stranded: "critical",
    stuck_keys: "warning",
    tenant_backing_off: "info",
    tenant_limited: "info",
    tenant_outage: "warning",
    tenant_paused: "info",
};

export const problemName = kind => kind.replaceAll("_", " ");

/** The badge of any kind of problem, including one that the pages do not know. */
export function problemBadge(kind, severity = SEVERITIES[kind], text = problemName(kind)) {
    return badge(text, TONES[severity]);
}

/** The `kind` and `severity` of a queue's most serious problem, or null if it has none. */
export function queueProblem(queue) {
    const derived = (kind, severity = SEVERITIES[kind] ?? "warning") => ({ kind, severity });
    if (queue.problem) {
        return { kind: queue.problem, severity: queue.problem_severity };
    } else if (queue.state !== "running") {
        return null;
    } else if (queue.verdict && queue.verdict !== "keeps_up") {
        // A retiring queue without consumers has a verdict, but its document names no problem.
        return derived(queue.verdict);
    } else if (queue.stuck_keys > 0) {
        return derived("stuck_keys");
    }
    return queue.consumers === 0 && queue.messages_ready > 0 && !delayedExchangeOf(queue.name) ? derived("no_consumers", "warning") : null;
}
