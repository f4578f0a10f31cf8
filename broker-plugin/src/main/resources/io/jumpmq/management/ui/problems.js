// The Overview's list of problems, each with its next step.

import { h, patch } from "./dom.js";
import { count, dateTime, duration } from "./format.js";
import { helpFor } from "./help.js";
import { badge, card, shortTable, unbroken } from "./parts.js";
import { commandOf, remedy } from "./remedies.js";
import { exchangeHref, href } from "./routes.js";
import { problemBadge, problemName } from "./states.js";

const STUCK_KINDS = new Set(["hanging", "stuck_keys", "outage", "frequent_failures"]);

const queuePath = row => ["queues", row.vhost, row.name];

/** The page of a row's object, or null if the user may not open it. */
function pageOf(row) {
    if (row.type === "node") {
        const isSilent = row.kind === "node_absent" || row.kind === "node_unanswered";
        return href("nodes", ...(isSilent ? [] : [row.name]));
    }
    return { queue: href(...queuePath(row)), exchange: exchangeHref(row.vhost, row.name), shovel: href("shovels"), vhost: href("queues") }[row.type];
}

function details(row) {
    if (row.exchange !== undefined && !STUCK_KINDS.has(row.kind)) {
        return h("a", { href: href("rings", row.vhost, row.exchange) }, "Show the ring");
    }
    const page = pageOf(row);
    const text = { queue: "Show the queue", exchange: "Show the exchange", shovel: "Show the shovels", vhost: "Show the queues", node: "Show the node" }[row.type];
    return page && h("a", { href: page }, STUCK_KINDS.has(row.kind) ? "Show the stuck keys" : text);
}

function subject(row) {
    return [
        problemBadge(row.kind, row.severity),
        h("div", null, h("a", { href: pageOf(row) }, unbroken(row.name))),
        row.type !== "vhost" && row.vhost !== null && row.vhost !== "/" && h("small", { class: "muted" }, `in ${row.vhost}`),
    ];
}

function problemsCard(view, { problems, omitted }) {
    const nextStep = row => [
        h("div", null, row.advice),
        commandOf(row),
        h("div", { class: "actions" }, remedy(view, row), details(row)),
    ];
    const explain = row => helpFor(problemName(row.kind), row.cause, row.advice, STUCK_KINDS.has(row.kind) ? "stuck key" : "");
    const columns = [
        { title: "Problem", cell: subject },
        { title: "Cause", cell: row => [row.cause, explain(row)] },
        { title: "Age", numeric: true, cell: row => duration(row.age_milliseconds) },
        { title: "Next step", cell: nextStep },
    ];
    const key = row => JSON.stringify([row.type, row.vhost, row.name, row.kind, row.exchange]);
    return card(
        `Problems (${count(problems.length + omitted)})`,
        h("div", { class: "problems" }, shortTable({ caption: "Problems, the most serious first", columns, rows: problems, key })),
        omitted > 0 && h("p", { class: "muted" }, `Not listed: ${count(omitted)} more.`),
    );
}

function recentCard(recent) {
    const columns = [
        { title: "Problem", cell: subject },
        { title: "Cause", cell: row => row.cause },
        { title: "Began", cell: row => dateTime(row.started_at) },
        { title: "Lasted", numeric: true, cell: row => duration(row.ended_at - row.started_at) },
    ];
    const key = row => JSON.stringify([row.type, row.vhost, row.name, row.kind, row.ended_at]);
    return card(
        `Ended in the last 24 hours (${count(recent.length)})`,
        h("div", { class: "recent-problems" }, shortTable({ caption: "Problems that have ended, the latest first", columns, rows: recent, key })),
    );
}

/** Fetches the problems, shows them in `host`, and returns them. If the request fails, the old list goes, since it may be wrong by now. */
export async function showProblems(view, host) {
    try {
        const all = await view.get(["problems"], { recent: true });
        const isChosen = row => view.vhost === "" || [null, view.vhost].includes(row.vhost);
        const list = { ...all, problems: all.problems.filter(isChosen), recent: all.recent.filter(isChosen) };
        patch(
            host,
            list.problems.length + list.omitted === 0 ? h("p", { class: "verdict" }, badge("No problems", "good")) : problemsCard(view, list),
            list.recent.length > 0 && recentCard(list.recent),
        );
        return list.problems;
    } catch (error) {
        patch(host);
        throw error;
    }
}
