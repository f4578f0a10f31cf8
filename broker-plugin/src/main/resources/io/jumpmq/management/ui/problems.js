// The Overview's list of problems, each with its next step.

import { actionButton, confirm } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { count, dateTime, duration } from "./format.js";
import { field, textInput } from "./forms.js";
import { helpFor } from "./help.js";
import { notice } from "./notices.js";
import { badge, card, shortTable, unbroken } from "./parts.js";
import { pauseAfterAsking } from "./pause.js";
import { moveLateMessages } from "./ring-retirements.js";
import { exchangeHref, href } from "./routes.js";
import { problemBadge, problemName } from "./states.js";
import { KeyActions } from "./stuck-actions.js";

const STUCK_KINDS = new Set(["hanging", "stuck_keys", "outage", "frequent_failures"]);

const queuePath = row => ["queues", row.vhost, row.name];
const ringOf = (view, row) => view.get(["rings", row.vhost, row.exchange]);

async function send(view, method, path, body, done) {
    await view.send(method, path, { body });
    notice(done);
    await view.refresh();
}

/** The field for each rule by which a row proposes to limit a tenant. */
const LIMITS = {
    max_unacked: ["Most unacknowledged messages", "The proposal is half of what it has now. A number below that of your handlers keeps some free for other tenants."],
    rate: ["Rate", "The proposal is the rate at which its deliveries succeed now."],
};

async function limitTenant(view, row, rule) {
    const limit = textInput({ value: String(row[rule]) });
    const told = [
        h("p", null, "Its messages wait, and none is lost. The limit stays until you remove it on the queue's page."),
        field(LIMITS[rule][0], limit, LIMITS[rule][1]),
    ];
    if (await confirm({ title: `Limit the tenant “${row.tenant}”?`, told, button: "Limit" })) {
        const overrides = { [row.tenant]: { [rule]: limit.value.trim() } };
        await send(view, "PUT", [...queuePath(row), "tenants", "overrides"], { overrides }, "The tenant is limited.");
    }
}

/** The button that carries out the first step of a row's advice, if the broker can do that. A later step gets no button. */
function remedy(view, row) {
    const hasTenant = row.tenant !== undefined;
    switch (row.kind) {
        case "stranded":
            return actionButton("Drain the queue…", async () => moveLateMessages(view, await ringOf(view, row), row.name));
        case "flood":
            return hasTenant && actionButton("Limit the tenant…", () => limitTenant(view, row, "max_unacked"));
        case "tenant_failing":
            return hasTenant && actionButton("Limit the tenant…", () => limitTenant(view, row, "rate"));
        case "hanging":
            return row.skip !== undefined && !row.may_be_healthy && actionButton("Skip the running message…", () => new KeyActions(view, row.vhost, row.name, () => {}).skip(row.skip));
        case "dropping":
        case "dead_lettering":
            return actionButton("Pause the queue…", () => pauseAfterAsking(view, row.vhost, row.name));
        case "backing_off":
        case "paused":
            return actionButton("Resume the queue", () => send(view, "PUT", [...queuePath(row), "resume"], undefined, "The queue is resumed."));
        case "tenant_paused": {
            const path = [...queuePath(row), "tenants", "resume"];
            return hasTenant && actionButton("Resume the tenant", () => send(view, "POST", path, { tenant: row.tenant }, "The tenant is resumed."));
        }
        case "shovel_stopped": {
            const path = ["shovels", "vhost", row.vhost, row.name, "restart"];
            return actionButton("Restart the shovel", () => send(view, "DELETE", path, undefined, "The shovel is restarting."));
        }
        default:
            return null;
    }
}

/** The page of a row's object, or null if the user may not open it. */
function pageOf(view, row) {
    if (row.type === "node") {
        const isSilent = row.kind === "node_absent" || row.kind === "node_unanswered";
        return view.has("administrator", "monitoring") ? href("nodes", ...(isSilent ? [] : [row.name])) : null;
    }
    return { queue: href(...queuePath(row)), exchange: exchangeHref(row.vhost, row.name), shovel: href("shovels"), vhost: href("queues") }[row.type];
}

function details(view, row) {
    if (row.exchange !== undefined && !STUCK_KINDS.has(row.kind)) {
        return h("a", { href: href("rings", row.vhost, row.exchange) }, "Show the ring");
    }
    const page = pageOf(view, row);
    const text = { queue: "Show the queue", exchange: "Show the exchange", shovel: "Show the shovels", vhost: "Show the queues", node: "Show the node" }[row.type];
    return page && h("a", { href: page }, STUCK_KINDS.has(row.kind) ? "Show the stuck keys" : text);
}

function subject(view, row) {
    const page = pageOf(view, row);
    return [
        problemBadge(row.kind, row.severity),
        h("div", null, page ? h("a", { href: page }, unbroken(row.name)) : unbroken(row.name)),
        row.type !== "vhost" && row.vhost !== null && row.vhost !== "/" && h("small", { class: "muted" }, `in ${row.vhost}`),
    ];
}

function problemsCard(view, { problems, omitted }) {
    const nextStep = row => [
        h("div", null, row.advice),
        h("small", { class: "muted" }, h("code", null, row.command)),
        h("div", { class: "actions" }, row.permitted && remedy(view, row), details(view, row)),
    ];
    const explain = row => helpFor(problemName(row.kind), row.cause, row.advice, STUCK_KINDS.has(row.kind) ? "stuck key" : "");
    const columns = [
        { title: "Problem", cell: row => subject(view, row) },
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

function recentCard(view, recent) {
    const columns = [
        { title: "Problem", cell: row => subject(view, row) },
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
        const list = await view.get(["problems"], { recent: true });
        patch(
            host,
            list.problems.length === 0 ? h("p", { class: "verdict" }, badge("No problems", "good")) : problemsCard(view, list),
            list.recent.length > 0 && recentCard(view, list.recent),
        );
        return list.problems;
    } catch (error) {
        patch(host);
        throw error;
    }
}
