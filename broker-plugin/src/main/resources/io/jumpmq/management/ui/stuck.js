// Keys that make no progress, and what an operator can do about them.

import { ApiError } from "./api.js";
import { h, patch } from "./dom.js";
import { count, counted, duration } from "./format.js";
import { firstOfKey, keyFields, shownMessage } from "./messages.js";
import { attempt, badge, card, confirm, folded, form, notice, table, warning } from "./parts.js";
import { durationField } from "./pause.js";
import { href } from "./routes.js";

const MOST_ROWS = 20;
const SKIPPED_AT_ONCE = 100;
const DONE = { retry: "The key’s delay has ended.", pause: "The key is paused.", resume: "The key is resumed." };

function keyName({ key, hex }) {
    if (key === null) {
        return [h("code", null, hex), h("small", null, " (hex)")];
    }
    return key === "" ? "(none)" : h("bdi", null, h("code", null, key));
}

function state(row) {
    const color = row.state === "paused" ? "change" : "bad";
    return [badge(row.state, color), row.note && h("div", { class: "muted" }, h("small", null, row.note))];
}

function button(text, run) {
    return h("button", { type: "button", "data-key": text, onclick: () => attempt(run) }, text);
}

/** The badge that replaces `running` while a queue has stuck keys. */
export function stuckBadge(keys) {
    return keys > 0 && badge(counted(keys, "stuck key"), "bad");
}

/** The overview's banner that lists the queues with stuck keys. */
export function stuckQueuesBanner(queues = []) {
    const link = ({ vhost, name }, index) => [index > 0 && ", ", h("a", { href: href("queues", vhost, name) }, name)];
    return queues.length > 0 && warning("stuck", "Queues with stuck keys:", queues.map(link));
}

/** The part of a queue's page that lists its stuck keys. */
export class StuckKeys {
    #view;
    #vhost;
    #name;
    #isElastic = false;
    #list = h("div", { class: "stuck" });
    #peeked = h("div", { "aria-live": "polite" });
    element = card("Stuck keys", this.#list, this.#peeked);
    pauseForm;

    constructor(view, vhost, name) {
        this.#view = view;
        this.#vhost = vhost;
        this.#name = name;
        const key = keyFields("Key to pause", "Its messages wait, and the other keys continue.", { required: true });
        const time = durationField("Pause the key for");
        const submit = () => this.#act("pause", { ...key.value(), ...time.value() });
        this.pauseForm = folded("Pause a key", form({ button: "Pause the key", fields: [key.elements, time.element], submit }));
        this.element.hidden = true;
        this.pauseForm.hidden = true;
    }

    /** Shows the keys as they are now, and returns their number. */
    async update(queue) {
        this.#isElastic = queue.elastic === true;
        const { total, keys, problem } = await this.#fetch(queue);
        const more = `These ${MOST_ROWS} of ${count(total)} are the oldest; “jumpmq queues stuck” lists more.`;
        this.element.hidden = total === 0;
        this.pauseForm.hidden = !this.#isElastic;
        patch(
            this.#list,
            table({
                caption: "Stuck keys",
                columns: this.#columns(),
                rows: keys.slice(0, MOST_ROWS),
                key: row => `${row.hex} ${row.sequence}`,
                empty: problem,
            }),
            keys.length > MOST_ROWS && h("p", { class: "muted" }, more),
            keys.length > 0 && this.#bulkButtons(),
        );
        return total;
    }

    /** Fetches the full list, which alone has an elastic queue's unacknowledged keys. That needs read permission and a leader. */
    async #fetch(queue) {
        const known = { total: queue.stuck_keys ?? 0, keys: [] };
        try {
            return known.total > 0 || this.#isElastic ? await this.#view.get(this.#path("stuck")) : known;
        } catch (error) {
            if (error instanceof ApiError) {
                return { ...known, problem: error.message };
            }
            throw error;
        }
    }

    #path(...segments) {
        return ["queues", this.#vhost, this.#name, "keys", ...segments];
    }

    #columns() {
        return [
            { title: "Key", cell: keyName },
            { title: "State", cell: state },
            { title: "Last outcome", minor: true, cell: row => row.last_outcome?.replaceAll("_", " ") ?? "–" },
            { title: "Age", numeric: true, cell: row => duration(row.age_milliseconds) },
            { title: "Attempts", numeric: true, minor: true, cell: row => count(row.attempts) },
            { title: "Next attempt", numeric: true, minor: true, cell: row => duration(row.next_attempt_milliseconds) },
            { title: "Holder", minor: true, cell: row => h("bdi", null, row.holder ?? "–") },
            { title: "Waiting", numeric: true, minor: true, cell: row =>
                [...new Set([row.messages_waiting, row.messages_waiting_at_most])].map(n => count(n)).join(" to ") },
            { title: "Actions", cell: row => this.#buttons(row) },
        ];
    }

    #buttons(row) {
        const action = (text, verb) => button(text, () => this.#act(verb, { hex: row.hex }));
        return h(
            "div",
            { class: "actions" },
            button("Peek", async () => patch(this.#peeked, shownMessage(await this.#first(row)))),
            button("Skip…", () => this.#skip(row)),
            this.#isElastic && (row.state === "paused" ? action("Resume", "resume") : action("Pause", "pause")),
            row.state === "retrying" && action("Retry", "retry"),
        );
    }

    #bulkButtons() {
        return h(
            "div",
            { class: "actions", "data-key": "all" },
            button("Retry all keys…", () => this.#actOnAll("retry", "Retry", "Retried")),
            this.#isElastic && button("Resume all keys…", () => this.#actOnAll("resume", "Resume", "Resumed")),
            button("Skip all keys…", () => this.#skipAll()),
        );
    }

    /** Shows at most `most` of the keys that a verb applies to, and returns the shown ones if the operator agrees. */
    async #confirmAll(verb, text, most, title) {
        const { total, keys } = await this.#view.get(this.#path("stuck", verb));
        if (total === 0) {
            notice(`There is no key to ${verb}.`);
            return [];
        }
        const rows = keys.slice(0, most);
        const told = [
            total > rows.length && h("p", null, `These ${count(rows.length)} of ${count(total)} are the oldest.`),
            table({ caption: `Keys to ${verb}`, columns: this.#columns().slice(0, 3), rows }),
        ];
        return (await confirm({ title: title(total, rows.length), told, button: text })) ? rows : [];
    }

    async #actOnAll(verb, text, done) {
        if ((await this.#confirmAll(verb, text, MOST_ROWS, total => `${text} ${counted(total, "key")}?`)).length > 0) {
            const { total } = await this.#view.send("POST", this.#path("stuck", verb));
            await this.#finish(`${done} ${counted(total, "key")}.`);
        }
    }

    /** Skips only the messages that the preview has shown. */
    async #skipAll() {
        const title = (total, shown) => `Skip the first message of ${counted(shown, "key")}?`;
        const rows = await this.#confirmAll("skip", "Skip", Infinity, title);
        if (rows.length === 0) {
            return;
        }
        const results = await this.#sendSkips(rows, false);
        const left = rows.filter((row, index) => results[index] === "no_dead_letter_target");
        const told = h("p", null, "No queue would receive their dead letters, so they will be lost.");
        if (left.length > 0 && (await confirm({ title: `Drop ${counted(left.length, "message")}?`, told, button: "Drop" }))) {
            results.push(...(await this.#sendSkips(left, true)));
        }
        const [kept, dropped] = ["dead_lettered", "dropped"].map(kind => results.filter(result => result === kind).length);
        await this.#finish(`Of ${counted(rows.length, "message")}: ${count(kept)} dead-lettered, ${count(dropped)} dropped.`);
    }

    async #sendSkips(rows, drop) {
        const results = [];
        while (results.length < rows.length) {
            const keys = rows.slice(results.length, results.length + SKIPPED_AT_ONCE).map(({ hex, sequence }) => ({ hex, sequence }));
            const answer = await this.#view.send("POST", this.#path("stuck", "skip"), { body: { keys, drop } });
            results.push(...answer.results);
        }
        return results;
    }

    #first({ hex }) {
        return firstOfKey(this.#view, this.#vhost, this.#name, { hex });
    }

    async #act(verb, body) {
        await this.#view.send("POST", this.#path(verb), { body });
        await this.#finish(DONE[verb]);
    }

    async #finish(text) {
        notice(text);
        patch(this.#peeked);
        await this.#view.refresh();
    }

    /** Skips only the message that the operator has seen. */
    async #skip(row) {
        const message = await this.#first(row);
        const send = async drop => {
            const body = { hex: row.hex, if_sequence: message.sequence, drop };
            const result = await this.#view.send("POST", this.#path("skip"), { body });
            await this.#finish(`The message was ${result.dead_lettered ? "dead-lettered" : "dropped"}.`);
        };
        if (!(await confirm({ title: "Skip this message?", told: shownMessage(message), button: "Skip" }))) {
            return;
        }
        try {
            await send(false);
        } catch (error) {
            if (error.error !== "no_dead_letter_target") {
                throw error;
            }
            const told = h("p", null, "No queue would receive its dead letter, so it will be lost.");
            if (await confirm({ title: "Drop this message?", told, button: "Drop" })) {
                await send(true);
            }
        }
    }
}
