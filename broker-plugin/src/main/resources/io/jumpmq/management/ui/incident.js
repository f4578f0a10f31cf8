// What is wrong with a queue: a badge for lists, and the banners at the top of its page, with their advice.
// A banner's button carries out the first step of that advice. If the broker cannot take that step, the banner has none.

import { mayManage } from "./access.js";
import { actionButton as button } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { counted, duration } from "./format.js";
import { help, helpFor } from "./help.js";
import { shownKey } from "./messages.js";
import { stateBadge } from "./outage.js";
import { badge, banner, buttonRow, unbroken } from "./parts.js";
import { pauseAfterAsking, resumeQueue } from "./pause.js";
import { problemBanner } from "./remedies.js";
import { href } from "./routes.js";
import { problemBadge, problemName, queueProblem } from "./states.js";
import { lastOutcome } from "./stuck-actions.js";

/** The verdicts in which many keys fail, so that the oldest of them is not the cause. */
const WIDESPREAD = ["outage", "recovering", "frequent_failures", "failing_member"];

const link = (text, ...target) => h("a", { class: "button", href: href(...target) }, text);

/** A queue's state, or what troubles it while it runs. Only a queue without trouble is green. */
export function verdictBadge(queue) {
    const problem = queueProblem(queue);
    if (problem?.kind === "stuck_keys" && queue.stuck_keys > 0) {
        return problemBadge(problem.kind, problem.severity, counted(queue.stuck_keys, "stuck key"));
    } else if (problem) {
        return problemBadge(problem.kind, problem.severity);
    }
    return queue.state === "running" && queue.verdict ? badge("keeps up", "good") : stateBadge(queue.state);
}

/** A queue's rows in the list of problems. A pause has a banner of its own. */
export async function listedProblems(view, queue) {
    if (!queue.problem || queue.problem === "paused") {
        return [];
    }
    // Without the list, the banner only names the problem.
    const { problems } = await view.getOr(["problems"], {}, () => ({ problems: [] }));
    return problems.filter(row => row.type === "queue" && row.vhost === queue.vhost && row.name === queue.name && row.kind !== "paused");
}

/** The banner of a problem that the broker has not explained. */
function otherProblem({ kind, severity }) {
    return banner(severity, "other", `The queue has the problem “${problemName(kind)}”.`, "The command “jumpmq problems” gives its cause and the next step.");
}

function postponed(queue) {
    const text = `Consumers have postponed ${counted(queue.postponed_keys, "key")}, whose messages count as ready.`;
    return h("p", { class: "banner", "data-key": "postponed" }, text, help("postpone", "parked key"));
}

/** The name that a client has given the connection of a member or of a consumer tag, if it is known. */
function clientName(holder, queue, members) {
    if (members) {
        return members.members.find(member => member.id === holder)?.client_name;
    }
    const [consumer, other] = (queue.consumer_details ?? []).filter(one => one.consumer_tag === holder && one.active);
    return !other && consumer?.channel_details?.user_provided_name;
}

/** The top of a queue's page. */
export class Incident {
    #view;
    #stuck;
    #tenants;
    #banners = h("div", { class: "banners" });
    element = h("div", { class: "incident" }, this.#banners);

    constructor(view, { stuck, tenants }) {
        this.#view = view;
        this.#stuck = stuck;
        this.#tenants = tenants;
    }

    /**
     * Shows the incident as it is now.
     *
     * @param members the document of an elastic queue's members, with the `connection` of the verdict's member, or null
     * @param stuck the `total` of the stuck keys, and the `oldest`
     * @param tenants those that the user may see
     * @param listed see {@link listedProblems}
     */
    update({ queue, members, stuck, tenants, listed }) {
        // A paused queue has a banner of its own.
        const verdict = members?.verdict?.kind === "paused" ? null : members?.verdict;
        const namesKey = stuck.oldest && queue.state !== "paused" && !WIDESPREAD.includes(verdict?.kind) && typeof verdict?.failing_tenant !== "string";
        const named = [verdict?.failing_tenant, verdict?.flooding_tenant, verdict?.occupying_tenant, verdict?.limited_tenant];
        const namesTenant = tenants.some(row => named.includes(row.tenant));
        const isToldByKey = namesKey && ["keeps_up", "stuck_keys", "hanging"].includes(verdict?.kind) && !namesTenant;
        const problem = queueProblem(queue);
        const severity = problem?.severity ?? "info";
        const isAboutKeys = ["stuck_keys", "hanging"].includes(problem?.kind);
        // A queue can keep up and still have a problem, such as dead letters that wait. A ring knows more about a missing consumer.
        const missesProblem = (problem && verdict?.kind === "keeps_up" && !namesTenant) || (listed.length > 0 && verdict?.kind === "no_consumers");
        const showsVerdict = verdict && !isToldByKey && !missesProblem;
        const told = [
            showsVerdict && this.#verdict(verdict, problem, this.#firstStep(queue, verdict, tenants), members.connection),
            namesKey && this.#stuckKey(stuck, isAboutKeys ? severity : "warning", clientName(stuck.oldest.holder, queue, members)),
            ...listed.filter(row => !showsVerdict && (!verdict || row.kind === queue.problem)).map(row => problemBanner(this.#view, row)),
        ].filter(Boolean);
        patch(
            this.#banners,
            told,
            told.length === 0 && queue.problem && queue.problem !== "paused" && otherProblem(problem),
            queue.postponed_keys > 0 && postponed(queue),
        );
        this.element.hidden = !this.#banners.hasChildNodes();
    }

    #verdict({ summary, advice }, problem, firstStep, connection) {
        const explain = helpFor("verdict", summary, advice);
        const offered = firstStep && buttonRow(firstStep);
        if (!problem) {
            return h("p", { class: "banner", "data-key": "verdict" }, summary, explain, offered);
        }
        const where = connection && [" The member’s connection is ", h("a", { href: href("connections", connection) }, connection), "."];
        return banner(problem.severity, "verdict", h("bdi", null, summary), advice, where, explain, offered);
    }

    /** @param client see {@link clientName} */
    #stuckKey({ total, oldest }, severity, client) {
        const outcome = lastOutcome(oldest);
        const isPaused = oldest.state === "paused";
        const verb = this.#view.may("read", "write") && !oldest.holder && { paused: "Resume", retrying: "Retry" }[oldest.state];
        return banner(
            severity,
            "stuck",
            ["The key ", shownKey(oldest), ` ${isPaused ? "is paused, and " : ""}has been stuck for ${duration(oldest.age_milliseconds)}.`],
            oldest.holder && [client ? "The client " : "Its consumer ", unbroken(client || oldest.holder), " has not acknowledged its message. "],
            outcome && `The outcome of its last attempt: ${outcome}. `,
            oldest.may_be_healthy && oldest.note,
            help("stuck key", "parked key"),
            buttonRow(
                verb && button(`${verb} the key`, () => this.#stuck.actions.onOne(verb.toLowerCase(), { hex: oldest.hex })),
                total > 1 && button(`Show all ${counted(total, "stuck key")}`, () => this.#stuck.reveal()),
            ),
        );
    }

    /** The advice begins with the late message's obstacle or the verdict's kind. Only then does it turn to a tenant. */
    #firstStep(queue, verdict, tenants) {
        const isPaused = tenants.some(row => row.tenant === verdict.limited_tenant && row.held_by === "pause");
        const resumeTenant = isPaused && button("Resume the tenant", () => this.#tenants.resume(verdict.limited_tenant));
        switch ((verdict.kind === "limited" || this.#view.may("read", "write")) && verdict.kind) {
            case "dropping":
            case "dead_lettering":
                return button("Pause the queue…", () => pauseAfterAsking(this.#view, queue.vhost, queue.name));
            case "backing_off":
                return button("Resume the queue", () => resumeQueue(this.#view, queue.vhost, queue.name));
            case "limited":
                return verdict.late_message?.waits_for !== "order" && mayManage(queue.vhost) && link("Change its policy", "policies");
            case "behind":
                return verdict.late_message?.waits_for === "tenant" && resumeTenant;
            case "keeps_up":
                return tenants.some(row => row.tenant === verdict.failing_tenant)
                    ? button("Limit the tenant…", () => this.#tenants.manage(verdict.failing_tenant, "rate"))
                    : resumeTenant;
            default:
                return false;
        }
    }
}
