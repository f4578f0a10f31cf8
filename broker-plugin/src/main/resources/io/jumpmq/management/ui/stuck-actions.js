// What an operator can do about stuck keys: about one, the selected ones, or all that match a search.

import { ApiError } from "./api.js";
import { confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { count, counted } from "./format.js";
import { firstOfKey, shownKey, shownMessage } from "./messages.js";
import { notice } from "./notices.js";
import { shortTable, warning } from "./parts.js";

const MOST_PREVIEWED = 20;
const SKIPPED_AT_ONCE = 100;

const KEEP_A_COPY = "To keep a copy, cancel, and first give the queue a dead-letter exchange that leads to a queue.";
const NOT_APPLICABLE = ["not_parked", "paused", "no_message"];
const VERBS = {
    retry: { text: "Retry", past: "Retried", done: "The key’s delay has ended." },
    pause: { text: "Pause", past: "Paused", done: "The key is paused." },
    resume: { text: "Resume", past: "Resumed", done: "The key is resumed." },
    skip: { text: "Skip", kind: "danger" },
};

export const lastOutcome = row => row.last_outcome?.replaceAll("_", " ");

const PREVIEW_COLUMNS = [
    { title: "Key", cell: shownKey },
    { title: "State", cell: row => row.state },
    { title: "Last outcome", cell: row => lastOutcome(row) ?? "–" },
];

/** Shows some of the `total` keys that a verb applies to. Resolves to whether the operator agrees. */
function confirmKeys(verb, title, rows, total, remark) {
    const told = [
        remark,
        total > rows.length && h("p", null, `These ${count(rows.length)} of ${count(total)} are the oldest.`),
        shortTable({ caption: `Keys to ${verb}`, columns: PREVIEW_COLUMNS, rows }),
    ];
    return confirm({ title, told, button: VERBS[verb].text, kind: VERBS[verb].kind });
}

/** The actions on the keys of one queue. A row is a stuck key as the API lists it. */
export class KeyActions {
    #view;
    #vhost;
    #name;
    #finished;

    /** @param finished called after each action that has changed something */
    constructor(view, vhost, name, finished) {
        this.#view = view;
        this.#vhost = vhost;
        this.#name = name;
        this.#finished = finished;
    }

    path(...segments) {
        return ["queues", this.#vhost, this.#name, "keys", ...segments];
    }

    first({ hex }) {
        return firstOfKey(this.#view, this.#vhost, this.#name, { hex });
    }

    /** Retries, pauses or resumes the key that the body names. */
    async onOne(verb, body) {
        await this.#view.send("POST", this.path(verb), { body });
        await this.#finish(VERBS[verb].done);
    }

    /** Pauses a key that the user has typed, and points out a possible typo. */
    async pauseTyped(key, time) {
        await this.#view.send("POST", this.path("pause"), { body: { ...key, ...time } });
        const isIdle = (await firstOfKey(this.#view, this.#vhost, this.#name, key).catch(error => error)).error === "no_message";
        await this.#finish(`${VERBS.pause.done}${isIdle ? " No message has this key now: check its spelling." : ""}`, isIdle ? "problem" : "done");
    }

    /** Retries, pauses or resumes these rows, and leaves out those whose state does not allow it. */
    async onSelected(verb, rows) {
        const keys = new Set(rows.map(row => row.hex));
        let done = 0;
        for (const hex of keys) {
            try {
                await this.#view.send("POST", this.path(verb), { body: { hex } });
                done++;
            } catch (error) {
                if (!(error instanceof ApiError && NOT_APPLICABLE.includes(error.error))) {
                    throw new Error(`${VERBS[verb].past} ${count(done)} of ${counted(keys.size, "key")}, then: ${error.message}`, { cause: error });
                }
            }
        }
        const rest = done < keys.size ? ` The state of the other ${count(keys.size - done)} does not allow that.` : "";
        await this.#finish(`${VERBS[verb].past} ${counted(done, "key")}.${rest}`);
    }

    /** Retries, resumes or skips all stuck keys that contain a text, after a preview. */
    async onAll(verb, search = "") {
        const { total, keys } = await this.#view.get(this.path("stuck", verb), { search });
        const { text, past } = VERBS[verb];
        if (total === 0) {
            notice(`There is no key to ${verb}.`);
        } else if (verb === "skip") {
            await this.skipMany(keys, total);
        } else if (await confirmKeys(verb, `${text} ${counted(total, "key")}?`, keys.slice(0, MOST_PREVIEWED), total)) {
            const answer = await this.#view.send("POST", this.path("stuck", verb), { body: { search } });
            await this.#finish(`${past} ${counted(answer.total, "key")}.`);
        }
    }

    /** Skips only the messages that the preview has shown. */
    async skipMany(listed, total = listed.length) {
        const rows = listed.filter(row => !row.may_be_healthy);
        const spared = listed.length - rows.length;
        const reason = `The skip leaves out ${counted(spared, "key")}. ${listed.find(row => row.may_be_healthy)?.note}`;
        const title = `Skip the first message of ${counted(rows.length, "key")}?`;
        if (!(await confirmKeys("skip", title, rows, total - spared, [await this.#outlook(), spared > 0 && h("p", null, reason)]))) {
            return;
        }
        const sent = { results: [] };
        const { results } = sent;
        await this.#sendSkips(rows, false, sent);
        const left = rows.filter((row, index) => results[index] === "no_dead_letter_target");
        const told = h("p", null, `No queue would receive their dead letters, so they will be lost. ${KEEP_A_COPY}`);
        if (left.length > 0 && (await confirm({ title: `Drop ${counted(left.length, "message")}?`, told, button: "Drop", kind: "danger" }))) {
            await this.#sendSkips(left, true, sent);
        }
        const number = kind => results.filter(result => result === kind).length;
        const kept = number("dead_lettered") + number("dead_letter_unconfirmed");
        const dropped = number("dropped") + number("dead_letter_dropped");
        const summary = verb => `Of ${counted(rows.length, "message")}: ${count(kept)} ${verb}, ${count(dropped)} dropped.`;
        await (sent.warning ? this.#finish(`${summary("skipped")} ${sent.warning}`, "problem") : this.#finish(summary("dead-lettered")));
    }

    /** Adds each row's result to `sent.results`, and sets `sent.warning` if dead letters wait. */
    async #sendSkips(rows, drop, sent) {
        for (let done = 0; done < rows.length; ) {
            const keys = rows.slice(done, done + SKIPPED_AT_ONCE).map(({ hex, sequence }) => ({ hex, sequence }));
            const answer = await this.#view.send("POST", this.path("stuck", "skip"), { body: { keys, drop } });
            sent.results.push(...answer.results);
            done += answer.results.length;
            sent.warning = answer.warning ?? sent.warning;
        }
    }

    /** Skips only the row's message, even if the row is out of date. A row without one stands for the key's first message. */
    async skip(row) {
        await this.skipShown(await (row.sequence === null ? this.first(row) : this.#named(row)), { hex: row.hex });
    }

    /** Skips a message that was peeked at, and resolves to whether the user has agreed. Without its `key`, that needs a paused queue. */
    async skipShown(message, key = {}) {
        const send = async drop => {
            const result = await this.#view.send("POST", this.path("skip"), { body: { ...key, if_sequence: message.sequence, drop } });
            if (result.dead_lettered && result.warning) {
                await this.#finish(`The message was skipped. ${result.warning}`, "problem");
            } else {
                await this.#finish(`The message was ${result.dead_lettered ? "dead-lettered" : "dropped"}.`);
            }
            return true;
        };
        const told = [await this.#outlook(), shownMessage(message)];
        try {
            return (await confirm({ title: "Skip this message?", told, button: "Skip", kind: "danger" })) && (await send(false));
        } catch (error) {
            if (error.error !== "no_dead_letter_target") {
                throw error;
            }
            const loss = `No queue would receive its dead letter, so it will be lost. ${KEEP_A_COPY}`;
            return (await confirm({ title: "Drop this message?", told: loss, button: "Drop", kind: "danger" })) && send(true);
        }
    }

    /** The broker's warning if the queue's dead letters have nowhere to go. */
    async #outlook() {
        const { dead_letter_warning: text } = await this.#view.get(this.path("stuck"), { count: 1 });
        return text && warning("dead letters", "Warning:", text);
    }

    #named({ hex, sequence }) {
        return firstOfKey(this.#view, this.#vhost, this.#name, { hex, if_sequence: sequence });
    }

    async #finish(text, kind) {
        this.#finished();
        await this.#view.finish(text, kind);
    }
}
