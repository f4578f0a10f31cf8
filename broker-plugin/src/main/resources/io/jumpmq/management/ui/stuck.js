// The list of a queue's keys that make no progress, with its search, pages and selection.

import { actionButton as button, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { count, counted, duration } from "./format.js";
import { field, form } from "./forms.js";
import { help, helpFor } from "./help.js";
import { keyFields, shownKey, shownMessage } from "./messages.js";
import { pagedSearch } from "./paged-search.js";
import { badge, card, table, unbroken } from "./parts.js";
import { durationField } from "./pause.js";
import { KeyActions, lastOutcome } from "./stuck-actions.js";

const idOf = row => `${row.hex} ${row.sequence}`;
const detail = text => text && h("div", null, h("small", null, text));

/** The part of a queue's page that lists its stuck keys. */
export class StuckKeys {
    #view;
    #mayAct;
    #queue = {};
    #shown = { total: 0, keys: [] };
    // Only rows of the page that is shown, so that no action takes a key that the operator cannot see.
    #selected = new Set();
    #pages = pagedSearch(query => this.#fetch(query), (...page) => this.#show(...page));
    #search = this.#pages.input;
    #bulk = h("div", { class: "actions" });
    #list = h("div", { class: "stuck" });
    #peeked = h("div", { "aria-live": "polite" });
    #notes = h("div", { class: "notes" });
    #filter = h("div", { class: "filter" }, field("Search keys", this.#search), this.#bulk);
    element = card("Stuck keys", help("stuck key", "parked key", "holder", "skip", "settle"), this.#notes, this.#filter, this.#list, this.#peeked);
    actions;
    pauseForm;

    constructor(view, vhost, name) {
        this.#view = view;
        this.#mayAct = view.may("read", "write");
        this.actions = new KeyActions(view, vhost, name, () => {
            this.#selected.clear();
            patch(this.#peeked);
        });
        const key = keyFields("Key to pause", "Its messages wait, and the other keys continue.", { required: true });
        const time = durationField("Pause the key for");
        const submit = () => this.actions.pauseTyped(key.value(), time.value());
        this.pauseForm = form({ button: "Pause the key", fields: [key.elements, time.element], submit });
        this.element.hidden = true;
    }

    /**
     * Shows the keys as they are now. Returns the `total` of all stuck keys, whatever is searched, the `holders` of those that
     * are listed, and the `oldest`. If a handler hangs, that is the oldest which a consumer holds.
     */
    async update(queue) {
        this.#queue = queue;
        const [page, first] = await Promise.all([this.#pages.load(), this.#pages.isNarrowed() && this.#fetch({ count: 1 })]);
        const { total, keys } = first || page;
        if (total === 0) {
            this.#search.value = "";
        }
        this.element.hidden = total === 0;
        const held = [...keys, ...page.keys].filter(row => row.state === "unacknowledged");
        return { total, oldest: (queue.problem === "hanging" && held[0]) || keys[0], holders: held.map(row => row.holder) };
    }

    /** Takes the user to the list. */
    reveal() {
        this.element.scrollIntoView();
        this.#search.focus({ preventScroll: true });
    }

    #show(answer, pager) {
        this.#shown = { ...answer, pager };
        this.#selected = new Set(answer.keys.map(idOf).filter(id => this.#selected.has(id)));
        this.#draw();
    }

    /** Only this list has an elastic queue's unacknowledged keys at once. It needs read permission and a leader. */
    async #fetch(query) {
        const known = { total: this.#queue.stuck_keys ?? 0, keys: [] };
        return known.total > 0 || this.#queue.elastic ? this.#view.getOr(this.actions.path("stuck"), query, error => ({ ...known, problem: error.message })) : known;
    }

    #draw() {
        const { total, keys, pager, problem } = this.#shown;
        const notes = [...new Set(keys.map(row => row.note).filter(Boolean))];
        const isCommon = keys.length > 1 && keys.every(row => row.note === notes[0]);
        const label = note => (isCommon ? "Each key on this page" : `Note ${notes.indexOf(note) + 1}`);
        patch(this.#notes, notes.map(note => h("p", null, h("b", null, `${label(note)}:`), " ", note, helpFor(note))));
        const summary = counted(total, this.#search.value === "" ? "stuck key" : "matching key");
        patch(
            this.#list,
            table({ caption: "Stuck keys", columns: this.#columns(row => !isCommon && row.note && label(row.note)), rows: keys, key: idOf, empty: problem ?? "No stuck key matches." }),
            keys.length > 0 && pager(summary),
        );
        for (const box of this.#list.querySelectorAll("input")) {
            box.checked = this.#selected.has(box.closest("tr").dataset.key);
        }
        patch(this.#bulk, this.#mayAct && keys.length > 0 && (this.#selected.size > 0 ? this.#buttonsForSelected() : this.#buttonsForAll()));
    }

    #select(rows, isSelected) {
        rows.map(idOf).forEach(id => (isSelected ? this.#selected.add(id) : this.#selected.delete(id)));
        this.#draw();
    }

    #columns(noteLabel) {
        const box = row =>
            h("input", { type: "checkbox", "aria-label": `Select ${row.key ?? row.hex}`, onchange: event => this.#select([row], event.target.checked) });
        const waiting = row => [...new Set([row.messages_waiting, row.messages_waiting_at_most])].map(n => count(n)).join(" to ");
        return [
            { title: "Key", cell: row => h("label", { class: "selectable" }, this.#mayAct && box(row), h("span", null, shownKey(row))) },
            { title: "State", cell: row => [badge(row.state, "change"), detail(noteLabel(row))] },
            { title: "Last outcome", cell: row => lastOutcome(row) ?? "–" },
            { title: "Age", numeric: true, cell: row => duration(row.age_milliseconds) },
            { title: "Attempts", numeric: true, minor: true, cell: row => count(row.attempts) },
            { title: "Next attempt", numeric: true, minor: true, cell: row => duration(row.next_attempt_milliseconds) },
            { title: "Holder", minor: true, cell: row => unbroken(row.holder ?? "–") },
            { title: "Waiting", numeric: true, minor: true, cell: waiting },
            { title: "Actions", cell: row => this.#buttons(row) },
        ];
    }

    #buttons(row) {
        const action = (text, verb) => button(text, () => this.actions.onOne(verb, { hex: row.hex }));
        const peek = async () => {
            patch(this.#peeked, shownMessage(await this.actions.first(row)));
            this.#peeked.scrollIntoView({ block: "nearest" });
        };
        return h(
            "div",
            { class: "actions" },
            button("Peek", peek),
            this.#mayAct && !row.may_be_healthy && dangerButton("Skip…", () => this.actions.skip(row)),
            this.#mayAct && this.#queue.elastic && (row.state === "paused" ? action("Resume", "resume") : action("Pause", "pause")),
            this.#mayAct && row.state === "retrying" && action("Retry", "retry"),
        );
    }

    #buttonsForSelected() {
        const rows = this.#shown.keys.filter(row => this.#selected.has(idOf(row)));
        const withMessage = rows.filter(row => row.sequence !== null);
        const action = (text, verb) => button(`${text} selected`, () => this.actions.onSelected(verb, rows));
        return [
            action("Retry", "retry"),
            this.#queue.elastic && [action("Pause", "pause"), action("Resume", "resume")],
            withMessage.some(row => !row.may_be_healthy) && dangerButton("Skip selected…", () => this.actions.skipMany(withMessage)),
            button("Select none", () => this.#select(rows, false)),
        ];
    }

    #buttonsForAll() {
        const search = this.#search.value;
        const action = (text, verb, create = button) => create(`${text} all ${search === "" ? "keys" : "matches"}…`, () => this.actions.onAll(verb, search));
        return [
            action("Retry", "retry"),
            this.#queue.elastic && action("Resume", "resume"),
            action("Skip", "skip", dangerButton),
            button("Select this page", () => this.#select(this.#shown.keys, true)),
        ];
    }
}
