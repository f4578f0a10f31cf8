// The badges for the problems that the broker gives for a ring and for each of its destinations.

import { h } from "./dom.js";
import { count } from "./format.js";
import { badge } from "./parts.js";
import { href } from "./routes.js";
import { problemBadge } from "./states.js";

const isCritical = problem => problem?.severity === "critical";

/** The most serious problem of a ring or a destination, or null if it has none or that only informs. */
export const troubleOf = ({ worst_problem: worst }) => (worst && worst.severity !== "info" ? worst : null);

/** Whether some of the ring's messages do not flow, or the broker cannot tell whether they do. */
export function isTroubled(ring) {
    return ring.incomplete.length > 0 || isCritical(ring.worst_problem);
}

/** The badge of a running destination that must not look healthy; false for any other. */
export function troubleBadge(ring, destination) {
    const trouble = troubleOf(destination);
    if (destination.state !== "running") {
        return false;
    } else if (destination.dead_end && destination.unroutable > 0) {
        return badge(`${count(destination.unroutable)} unroutable`, "bad");
    } else if (trouble) {
        return problemBadge(trouble.kind, trouble.severity);
    }
    return ring.incomplete.length > 0 && badge(destination.state);
}

/** A ring's most serious problem, for the list of rings. */
export function worstProblemCell({ vhost, worst_problem: worst, incomplete }) {
    const unknown = incomplete.length > 0 && !isCritical(worst) && badge("not fully known", "change");
    if (worst === null) {
        return unknown || "none";
    }
    const queue = worst.queue !== null && h("a", { href: href("queues", vhost, worst.queue) }, worst.queue);
    return [problemBadge(worst.kind, worst.severity), queue, " ", unknown];
}
