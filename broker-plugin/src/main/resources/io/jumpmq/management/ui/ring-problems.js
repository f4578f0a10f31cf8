// Shows the problems that the broker gives for a ring and for each of its destinations.

import { h } from "./dom.js";
import { count } from "./format.js";
import { badge, banner, warning } from "./parts.js";
import { exchangeHref, href } from "./routes.js";
import { problemBadge, problemName } from "./states.js";

const MAX_BANNERS = 5;

const isCritical = problem => problem?.severity === "critical";

/** The most serious problem of a ring or a destination, or null if it has none or that only informs. */
export const troubleOf = ({ worst_problem: worst }) => (worst && worst.severity !== "info" ? worst : null);

/** Whether some of the ring's messages do not flow, or the broker cannot tell whether they do. */
export function isTroubled(ring) {
    return ring.incomplete.length > 0 || isCritical(ring.worst_problem);
}

/** Banners for the critical rows and warnings that are not among the ring's own warnings, and for what the broker cannot tell. */
export function problemBanners(ring) {
    const rows = ring.problems.filter(row => row.severity !== "info" && !ring.warnings.some(one => one.kind === row.kind));
    const subject = ({ type, vhost, name }) =>
        type === "queue" ? ["Queue ", h("a", { href: href("queues", vhost, name) }, name)] : ["Exchange ", h("a", { href: exchangeHref(vhost, name) }, name)];
    const rowBanner = row =>
        banner(row.severity, JSON.stringify([row.type, row.name, row.kind, row.exchange]), [subject(row), `: ${problemName(row.kind)}.`], `${row.cause} ${row.advice}`);
    const sentence = text => `${text[0].toUpperCase()}${text.slice(1)}.`;
    return [
        ...rows.slice(0, MAX_BANNERS).map(rowBanner),
        rows.length > MAX_BANNERS &&
            warning("more-problems", "More problems:", `${count(rows.length - MAX_BANNERS + ring.problems_omitted)}. The Overview lists them.`),
        ring.incomplete.length > 0 && warning("gaps", "The ring's state is not fully known.", ring.incomplete.map(sentence).join(" ")),
    ];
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
