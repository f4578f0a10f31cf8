// Keys that make no progress, and what an operator can do about them.

import { ApiError } from "./api.js";
import { h, patch } from "./dom.js";
import { count, counted, duration } from "./format.js";
import { firstOfKey, keyFields, shownMessage } from "./messages.js";
import { attempt, badge, card, confirm, folded, form, notice, table, warning } from "./parts.js";
import { href } from "./routes.js";

const MOST_ROWS = 20;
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
        const key = keyFields("Key to pause", "Its messages wait until you resume it.", { required: true });
        const submit = () => this.#act("pause", key.value());
        this.pauseForm = folded("Pause a key", form({ button: "Pause the key", fields: key.elements, submit }));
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

    #path(verb) {
        return ["queues", this.#vhost, this.#name, "keys", verb];
    }

    #columns() {
        return [
            { title: "Key", cell: keyName },
            { title: "State", cell: state },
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
        const button = (text, run) =>
            h("button", { type: "button", "data-key": text, onclick: () => attempt(run) }, text);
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
