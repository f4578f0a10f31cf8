// What is wrong with a queue: a badge for lists, and the banners at the top of its page, with the buttons that resolve it.

import { ApiError } from "./api.js";
import { h, patch } from "./dom.js";
import { counted, duration } from "./format.js";
import { help, helpFor } from "./help.js";
import { purgeAfterPreview } from "./key-backlog.js";
import { shownKey } from "./messages.js";
import { stateBadge } from "./outage.js";
import { actionButton as button, badge, banner, buttonRow, confirm, dangerButton, notice, unbroken } from "./parts.js";
import { askForPause, pauseAfterAsking } from "./pause.js";
import { retire } from "./ring-retirements.js";
import { href } from "./routes.js";
import { lacksConsumers, problemBadge, problemName, queueProblem } from "./states.js";
import { lastOutcome, WAITING_ADVICE } from "./stuck-actions.js";

/** The verdicts in which many keys fail, so that the oldest of them is not the cause. */
const WIDESPREAD = ["outage", "recovering", "frequent_failures", "failing_member"];

/** The verdicts that end if one member's connection is closed. */
const OF_ONE_CONSUMER = ["hanging", "slow_member", "failing_member", "no_prefetch_limit", "high_prefetch"];

const MEASURED_ON_RINGS = ["hanging", "behind", "limited"];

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

/** The rings that a queue without consumers still gets keys from, and that have another destination for them. */
export async function ringsThatFeed(view, queue, bindings) {
    if (!lacksConsumers(queue) || bindings.every(binding => binding.source === "")) {
        return [];
    }
    try {
        const rings = await view.get(["rings", queue.vhost], { columns: "exchange" });
        const bound = rings.filter(ring => bindings.some(binding => binding.source === ring.exchange));
        const whole = await Promise.all(bound.map(ring => view.get(["rings", queue.vhost, ring.exchange])));
        return whole.filter(ring => ring.destinations.length > 1);
    } catch (error) {
        if (error instanceof ApiError) {
            return []; // The banner then offers no retirement.
        }
        throw error;
    }
}

/** The row in the list of problems that explains the wait in a ring's classic or quorum queue, which has no verdict. */
export async function listedProblem(view, queue) {
    if (queue.elastic || !MEASURED_ON_RINGS.includes(queue.problem)) {
        return null;
    }
    try {
        const { problems } = await view.get(["problems"]);
        return problems.find(row => row.type === "queue" && row.vhost === queue.vhost && row.name === queue.name && row.kind === queue.problem);
    } catch (error) {
        if (error instanceof ApiError) {
            return null; // The banner then only names the problem.
        }
        throw error;
    }
}

/** The banner of a problem that the page has no explanation for. */
function otherProblem({ kind, severity }) {
    const overview = h("a", { href: href("overview") }, "Overview");
    return banner(severity, "other", `The queue has the problem “${problemName(kind)}”.`, "The ", overview, " gives its cause and the next step.");
}

function postponed(queue) {
    const text = `Consumers have postponed ${counted(queue.postponed_keys, "key")}, whose messages count as ready.`;
    return h("p", { class: "banner", "data-key": "postponed" }, text, help("postpone", "parked key"));
}

/** The top of a queue's page. */
export class Incident {
    #view;
    #stuck;
    #tenants;
    #menu;
    #banners = h("div", { class: "banners" });
    #result = h("div", { "aria-live": "polite" });
    element = h("div", { class: "incident" }, this.#banners, this.#result);

    /** @param menu the page's actions, with those to `move` and to `purge` the messages */
    constructor(view, { stuck, tenants, menu }) {
        this.#view = view;
        this.#stuck = stuck;
        this.#tenants = tenants;
        this.#menu = menu;
    }

    /**
     * Shows the incident as it is now.
     *
     * @param members the document of an elastic queue's members, with the `connection` of the verdict's member, or null
     * @param stuck the `total` of the stuck keys, and the `oldest`
     * @param tenants those that the user may see
     * @param rings see {@link ringsThatFeed}
     * @param listed see {@link listedProblem}
     */
    update({ queue, members, stuck, tenants, rings, listed }) {
        // A queue leader that runs an earlier release sends no verdict, and a paused queue has a banner of its own.
        const verdict = members?.verdict?.kind === "paused" ? null : members?.verdict;
        const namesKey = stuck.oldest && queue.state !== "paused" && !WIDESPREAD.includes(verdict?.kind) && typeof verdict?.failing_tenant !== "string";
        const ofTenant = this.#tenantButtons(verdict, tenants);
        const isToldByKey = namesKey && ["keeps_up", "stuck_keys", "hanging"].includes(verdict?.kind) && ofTenant.length === 0;
        const problem = queueProblem(queue);
        const severity = problem?.severity ?? "info";
        const isPlain = !verdict && queue.state === "running";
        const isAboutKeys = ["stuck_keys", "hanging"].includes(problem?.kind);
        // A queue can keep up and still have a problem, such as dead letters that wait.
        const missesProblem = problem && verdict?.kind === "keeps_up" && ofTenant.length === 0;
        const told = [
            verdict && !isToldByKey && !missesProblem && this.#verdict(verdict, problem, [...this.#remedies(queue, members, rings), ...ofTenant], members.connection),
            listed && banner(listed.severity, "listed", h("bdi", null, listed.cause), listed.advice),
            isPlain && lacksConsumers(queue) && this.#abandoned(queue, severity, rings),
            namesKey && this.#stuckKey(stuck, isAboutKeys ? severity : "warning", isToldByKey && members.connection),
            !verdict && queue.back_off_milliseconds !== undefined && this.#backOff(queue),
        ].filter(Boolean);
        patch(
            this.#banners,
            told,
            told.length === 0 && problem && problem.kind !== "paused" && otherProblem(problem),
            queue.postponed_keys > 0 && postponed(queue),
        );
        this.element.hidden = !this.#banners.hasChildNodes() && !this.#result.hasChildNodes();
    }

    #verdict({ summary, advice }, problem, remedies, connection) {
        const explain = helpFor("verdict", summary, advice);
        const offered = remedies.some(Boolean) && buttonRow(remedies);
        if (!problem) {
            return h("p", { class: "banner", "data-key": "verdict" }, summary, explain, offered);
        }
        const where = connection && [" The member’s connection is ", h("a", { href: href("connections", connection) }, connection), "."];
        return banner(problem.severity, "verdict", h("bdi", null, summary), advice, where, explain, offered);
    }

    #abandoned(queue, severity, rings) {
        const fed = rings.length > 0 ? ", and a ring still sends it keys. Start a consumer, or retire the queue to move its keys and messages to the others." : ".";
        const explanation = [`It holds ${counted(queue.messages_ready, "message")}${fed}`, rings.length > 0 && help("ring", "retirement")];
        return banner(severity, "abandoned", "The queue has no consumers.", explanation, buttonRow(this.#backlogButtons(queue, rings)));
    }

    #backOff(queue) {
        const resume = buttonRow(button("Resume the queue", () => this.#resume(queue)));
        return banner("info", "back-off", "The queue backs off at a consumer’s request.", "Deliveries resume by themselves.", help("back-off"), resume);
    }

    /** @param connection that of a consumer that has stopped acknowledging, if it is known */
    #stuckKey({ total, oldest }, severity, connection) {
        const { actions } = this.#stuck;
        const act = (text, verb) => button(text, () => actions.onOne(verb, { hex: oldest.hex }));
        const outcome = lastOutcome(oldest);
        const isPaused = oldest.state === "paused";
        // A message that a consumer holds, or has only returned, may be healthy. The Overview proposes its skip when that is due.
        const offersSkip = oldest.sequence !== null && !oldest.holder && (isPaused || oldest.state === "retrying");
        return banner(
            severity,
            "stuck",
            ["The key ", shownKey(oldest), ` has been ${isPaused ? "paused" : "stuck"} for ${duration(oldest.age_milliseconds)}.`],
            oldest.holder && ["Its consumer ", unbroken(oldest.holder), " has not acknowledged its message. "],
            outcome && `The outcome of its last attempt: ${outcome}. `,
            offersSkip && "A skip lets the key continue. Only a dead-letter exchange keeps a copy of the message, so set one first.",
            oldest.holder && ["The ", h("a", { href: href("overview") }, "Overview"), " has the next step. "],
            oldest.may_be_healthy && `The message may be healthy. ${WAITING_ADVICE}`,
            help("stuck key", "parked key", "skip"),
            buttonRow(
                connection && dangerButton("Close its connection…", () => this.#close(connection)),
                offersSkip && dangerButton("Skip its message…", () => actions.skip(oldest)),
                isPaused && act("Resume the key", "resume"),
                oldest.state === "retrying" && act("Retry it now", "retry"),
                total > 1 && button(`Show all ${counted(total, "stuck key")}`, () => this.#stuck.reveal()),
            ),
        );
    }

    #remedies(queue, { verdict, longest_lines: lines, connection }, rings) {
        const pause = button("Pause the queue…", () => pauseAfterAsking(this.#view, queue.vhost, queue.name));
        if (OF_ONE_CONSUMER.includes(verdict.kind)) {
            return [connection && dangerButton("Close its connection…", () => this.#close(connection))];
        }
        switch (verdict.kind) {
            case "hot_key":
                return this.#keyButtons(lines.find(line => line.bucket === verdict.bucket));
            case "outage":
            case "frequent_failures":
                return [button("Retry all keys now…", () => this.#stuck.actions.onAll("retry")), pause];
            case "dropping":
            case "dead_lettering":
                return [pause];
            case "no_consumers":
                return this.#backlogButtons(queue, rings);
            case "backing_off":
                return [button("Resume the queue", () => this.#resume(queue))];
            case "limited":
                return [this.#view.has("administrator", "policymaker") && link("Change its policy", "policies")];
            default:
                return [];
        }
    }

    /** The line's `hex` is missing if the user may not read the queue. */
    #keyButtons(line) {
        if (typeof line?.hex !== "string") {
            return [];
        }
        const { actions } = this.#stuck;
        const pause = async () => {
            const time = await askForPause("key", ["The messages of ", shownKey(line), " wait, and the other keys continue."]);
            if (time) {
                await actions.onOne("pause", { hex: line.hex, ...time });
            }
        };
        const purge = () => purgeAfterPreview(this.#view, actions.path(), { hex: line.hex }, ["the key ", shownKey(line)], this.#result);
        return [button("Pause the key…", pause), dangerButton("Purge the key…", purge)];
    }

    #tenantButtons(verdict, listed) {
        const names = [verdict?.failing_tenant, verdict?.flooding_tenant ?? verdict?.occupying_tenant, verdict?.limited_tenant];
        const [failing, flooding, limited] = names.map(name => listed.find(row => row.tenant === name));
        const tenants = this.#tenants;
        if (failing) {
            return [button("Limit the tenant…", () => tenants.manage(failing.tenant, "rate"))];
        } else if (flooding) {
            return [
                button("Limit the tenant…", () => tenants.manage(flooding.tenant, "max_unacked")),
                button("Pause the tenant…", () => tenants.pauseAfterAsking(flooding.tenant)),
                dangerButton("Purge its messages…", () => tenants.purge(flooding.tenant, this.#result)),
            ];
        } else if (["pause", "back_off"].includes(limited?.held_by)) {
            return [button("Resume the tenant", () => tenants.resume(limited.tenant))];
        }
        return limited ? [button("Manage the tenant…", () => tenants.manage(limited.tenant))] : [];
    }

    #backlogButtons(queue, rings) {
        return [
            ...rings.map(ring => button(`Retire from ${ring.exchange}…`, () => retire(this.#view, ring, queue.name))),
            button("Move the messages…", () => this.#menu.reveal("move")),
            dangerButton("Discard the messages…", () => this.#menu.reveal("purge")),
        ];
    }

    async #resume(queue) {
        await this.#view.send("PUT", ["queues", queue.vhost, queue.name, "resume"], {});
        notice("The queue is resumed.");
        await this.#view.refresh();
    }

    async #close(connection) {
        const told = h("p", null, "All its consumers are cancelled, and their unacknowledged messages return to their queues. The client may reconnect, but one that hangs needs a restart.");
        if (await confirm({ title: `Close ${connection}?`, told, button: "Close the connection", kind: "danger" })) {
            await this.#view.send("DELETE", ["connections", connection], { headers: { "x-reason": "Closed via management UI" } });
            notice(`Connection ${connection} closed.`);
            await this.#view.refresh();
        }
    }
}
