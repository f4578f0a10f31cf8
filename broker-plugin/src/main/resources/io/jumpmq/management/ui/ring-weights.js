// The weights of a ring: changed by dragging or typing.

import { mayWeigh } from "./access.js";
import { h, newId, patch } from "./dom.js";
import { comparison, swatch } from "./charts.js";
import { count, counted, percent } from "./format.js";
import { choice, destinationInput, field, form, textInput } from "./forms.js";
import { isDown, stateBadge } from "./outage.js";
import { badge } from "./parts.js";
import { troubleBadge } from "./ring-problems.js";
import { exchangeHref, href } from "./routes.js";
import { keyOf } from "./ring-figure.js";

const HEAVIEST = 10_000;
const PREVIEW_AFTER_MILLIS = 250;
const ROWS = 100;

/** The weight that a text tells; null when it tells none. */
function weightOf(text) {
    return /^\d+$/.test(text) && Number(text) <= HEAVIEST ? Number(text) : null;
}

/**
 * The table of destinations with their weights.
 *
 * @param plan what is told of the weights that are changed
 * @param marked called with the key of the destination that is pointed at, or null
 */
export class WeightEditor {
    #view;
    #path;
    #tones;
    #plan;
    #marked;
    #draft = new Map();
    #rows = new Map();
    #ring = null;
    #filter = "";
    #markedKey = null;

    constructor(view, path, tones, plan, marked) {
        this.#view = view;
        this.#path = path;
        this.#tones = tones;
        this.#plan = plan;
        this.#marked = marked;
        // Roles are said aloud: where there is little room the table is laid out as blocks, which would take them away.
        this.tbody = h("tbody", { role: "rowgroup" });
        this.more = h("p", { class: "muted" });
        this.filterField = field(
            "Filter by name",
            textInput({
                type: "search",
                oninput: event => {
                    this.#filter = event.target.value.toLowerCase();
                    this.#draw();
                },
            }),
        );
        this.filterField.classList.add("weights-filter");
        this.element = h(
            "div",
            null,
            this.filterField,
            h(
                "table",
                { class: "weights", role: "table" },
                h("caption", { class: "unseen" }, "Destinations of the ring, their weights and shares"),
                h(
                    "thead",
                    { role: "rowgroup" },
                    h(
                        "tr",
                        { role: "row" },
                        ["Destination", "Weight", "Backlog", "Expected", "Observed", "Keys sampled"].map((title, i) =>
                            h("th", { scope: "col", role: "columnheader", class: i > 1 ? "numeric" : null }, title),
                        ),
                    ),
                ),
                this.tbody,
            ),
            this.more,
            mayWeigh(...this.#path.slice(1), null) && this.#additionForm(),
        );
    }

    /** What the broker says now. */
    show(ring) {
        const before = this.#ring;
        this.#ring = ring;
        const weights = new Map(ring.destinations.map(d => [keyOf(d), d.weight]));
        for (const [key, { weight }] of this.#draft) {
            if (weight === (weights.get(key) ?? 0)) {
                this.#draft.delete(key);
            }
        }
        this.#draw();
        if (before !== null && (before.epoch !== ring.epoch || before.down_share !== ring.down_share)) {
            this.#plan.follow([...this.#draft.values()]);
        }
    }

    /** Marks the row of a destination, by its key; null: none. */
    mark(key) {
        this.#markedKey = key;
        for (const row of this.tbody.children) {
            row.classList.toggle("marked", row.getAttribute("data-key") === key);
        }
    }

    /** Gives up all changes. */
    reset() {
        this.#draft.clear();
        this.#draw();
        this.#plan.follow([]);
    }

    /** A new queue is dragged onto the ring by its name. */
    #additionForm() {
        const type = choice(["queue", "exchange"]);
        const [name, known] = destinationInput(this.#view, this.#path[1], type);
        const submit = () => {
            const destination = { destination: name.value, destination_type: type.value };
            if (this.#ring.destinations.some(d => keyOf(d) === keyOf(destination))) {
                throw new Error(`${name.value} is on the ring already. Change its weight in the table.`);
            }
            this.#set(destination, 1);
            name.value = "";
        };
        return form({ button: "Add", kind: null, fields: [known, field("New destination", name), field("Type", type)], submit, isInline: true });
    }

    /** A weight was typed or dragged; null: what was typed is none. */
    #set(destination, weight) {
        const key = keyOf(destination);
        const now = this.#ring.destinations.find(d => keyOf(d) === key);
        if (weight === (now?.weight ?? 0)) {
            this.#draft.delete(key);
        } else {
            this.#draft.set(key, {
                destination: destination.destination,
                destination_type: destination.destination_type,
                weight,
            });
        }
        this.#draw();
        this.#plan.follow([...this.#draft.values()], PREVIEW_AFTER_MILLIS);
    }

    #draw() {
        const known = new Set(this.#ring.destinations.map(keyOf));
        const added = [...this.#draft.values()].filter(d => !known.has(keyOf(d)));
        const all = [...this.#ring.destinations, ...added.map(d => ({ ...d, weight: 0, share: 0 }))];
        const isChanged = d => this.#draft.has(keyOf(d));
        const fitting = all.filter(d => isChanged(d) || d.destination.toLowerCase().includes(this.#filter));
        // Always in sight: what is going to be applied, and the first of what is not running.
        const failing = new Set(fitting.filter(d => d.state !== "running" || d.dead_end).slice(0, ROWS));
        const shown = fitting.filter((d, i) => i < ROWS || isChanged(d) || failing.has(d));
        const largest = Math.max(0.01, ...all.map(d => Math.max(d.share, d.routed_share ?? 0)));
        const heaviest = Math.max(...all.map(d => d.weight));
        this.filterField.hidden = all.length <= 10;
        patch(
            this.tbody,
            all.length === 0 && h("tr", { role: "row" }, h("td", { colspan: 6, role: "cell", class: "empty" }, "The ring has no destinations: messages are unroutable.")),
            shown.map(d => this.#row(d, largest, heaviest)),
        );
        // Fields keep what their user types; all others follow the broker.
        for (const d of shown) {
            const controls = this.#rows.get(keyOf(d));
            const draft = this.#draft.get(keyOf(d));
            if (draft?.weight === null) {
                continue;
            }
            const weight = draft?.weight ?? d.weight;
            for (const control of this.tbody.querySelectorAll(`[data-control="${CSS.escape(controls)}"]`)) {
                if (control !== document.activeElement || draft === undefined || control.type === "range") {
                    control.value = weight;
                }
            }
        }
        this.more.textContent =
            fitting.length > shown.length ? `${count(fitting.length - shown.length)} more: filter by name to see them.` : "";
    }

    #row(d, largest, heaviest) {
        const key = keyOf(d);
        if (!this.#rows.has(key)) {
            this.#rows.set(key, newId("weight"));
        }
        const control = this.#rows.get(key);
        const draft = this.#draft.get(key);
        const tone = this.#tones.of(key);
        const wrong = draft?.weight === null;
        const change = event => this.#set(d, weightOf(event.target.value));
        const vhost = this.#path[1];
        const link = d.destination_type === "exchange" ? exchangeHref(vhost, d.destination) : href("queues", vhost, d.destination);
        return h(
            "tr",
            {
                "data-key": key,
                role: "row",
                class: `${draft ? "changed" : ""} ${isDown(d) ? "down" : ""} ${key === this.#markedKey ? "marked" : ""}`,
                onpointerenter: () => this.#marked(key),
                onpointerleave: () => this.#marked(null),
            },
            h(
                "td",
                { role: "cell" },
                swatch(tone),
                h("a", { href: link }, d.destination),
                d.destination_type === "exchange" && badge("exchange"),
                d.pinned && badge("pinned"),
                draft && !wrong && badge(draft.weight === 0 ? "removed" : d.weight === 0 ? "new" : `was ${d.weight}`, "change"),
                d.state && h("small", { class: "detail" }, troubleBadge(this.#ring, d) || stateBadge(d.state), d.node),
            ),
            h(
                "td",
                { class: "weight", role: "cell" },
                h("input", {
                    type: "range",
                    disabled: !mayWeigh(...this.#path.slice(1), d.destination),
                    min: 0,
                    max: Math.min(HEAVIEST, Math.max(10, heaviest * 2)),
                    "aria-label": `Weight of ${d.destination}, by dragging`,
                    "data-control": control,
                    oninput: change,
                }),
                h("input", {
                    type: "number",
                    disabled: !mayWeigh(...this.#path.slice(1), d.destination),
                    min: 0,
                    max: HEAVIEST,
                    "aria-label": `Weight of ${d.destination}`,
                    "aria-invalid": wrong && "true",
                    "aria-describedby": wrong && `${control}-wrong`,
                    "data-control": control,
                    oninput: change,
                }),
                wrong && h("small", { id: `${control}-wrong`, class: "problem" }, `Enter a whole number from 0 to ${count(HEAVIEST)}.`),
            ),
            h(
                "td",
                { class: "numeric", role: "cell", "data-label": "Backlog" },
                count(d.messages),
                Number.isInteger(d.consumers) && h("small", { class: "detail" }, counted(d.consumers, "consumer")),
            ),
            h("td", { class: "numeric", role: "cell", "data-label": "Expected" }, percent(d.share)),
            h(
                "td",
                { class: "numeric observed", role: "cell", "data-label": "Observed" },
                h("span", null, percent(d.routed_share)),
                comparison(d.share, d.routed_share, largest, tone),
            ),
            h("td", { class: "numeric", role: "cell", "data-label": "Keys sampled" }, percent(d.sampled_share)),
        );
    }
}
