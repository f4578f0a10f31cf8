// What a change of weights would move, and making it: never anything but what is shown.

import { actionButton } from "./dialogs.js";
import { h, newId, patch } from "./dom.js";
import { flowFigure } from "./flow-figure.js";
import { count, counted, percent, someOf } from "./format.js";
import { checkbox } from "./forms.js";
import { notice } from "./notices.js";
import { badge, card, table } from "./parts.js";
import { allWarnings, confirmRingChange, forecast, outcomeOf, previewWeights, setWeights, withMessages } from "./ring-forecast.js";

const ROWS = 100;
const CARD_PADDING = 40;
const FLOW_COLUMNS = [
    { title: "From", cell: flow => flow.from ?? "(unroutable)" },
    { title: "To", cell: flow => flow.to ?? "(unroutable)" },
    { title: "Share of all keys", numeric: true, cell: flow => percent(flow.share) },
];

/** The weights to send. A pin covers all destinations; otherwise the user needs no permission for those that stay as they are. */
function scaledWeights({ minimal }, pin) {
    return minimal.weights
        .filter(one => pin || one.weight !== one.weight_before || one.wanted !== one.weight_before)
        .map(({ destination, destination_type, weight }) => ({ destination, destination_type, weight }));
}

/**
 * The preview of a change. Its short `element` has the buttons and stays in sight, and `details` has the rest.
 *
 * @param changed called when a preview came or went: the ring is drawn again
 * @param reset called when the change is given up
 */
export class ChangePlan {
    #view;
    #path;
    #tones;
    #changed;
    #reset;
    #minimal = checkbox(["Move only the keys that must move ", h("span", { class: "whole" }, "(--minimal)")], {
        onchange: () => this.follow(this.#drafts),
    });
    #drafts = [];
    #preview = null;
    #current = true;
    #problem = null;
    #applying = false;
    #round = 0;
    #timer = 0;

    constructor(view, path, tones, { changed, reset }) {
        this.#view = view;
        this.#path = path;
        this.#tones = tones;
        this.#changed = changed;
        this.#reset = reset;
        const id = newId("plan");
        this.heading = h("h2", { id, tabindex: -1 }, "Preview");
        this.option = h("div", null, this.#minimal.element);
        this.body = h("div", { class: "preview" });
        this.details = h("div");
        this.announcement = h("p", { class: "unseen", role: "status" });
        this.element = h("section", { class: "card plan", "aria-labelledby": id }, this.heading, this.option, this.body, this.announcement);
        this.#draw();
    }

    /** What the broker said that the change would do; null while there is none. */
    get preview() {
        return this.#preview;
    }

    /** The weights to change are these now; one that is no weight is null. */
    follow(drafts, afterMillis = 0) {
        const round = ++this.#round;
        clearTimeout(this.#timer);
        this.#drafts = drafts;
        const wrong = drafts.filter(draft => draft.weight === null).map(draft => draft.destination);
        if (drafts.length === 0 || wrong.length > 0) {
            this.#settle(null, wrong.length > 0 ? `First correct the weight of ${someOf(wrong)}.` : null);
            return;
        }
        this.#current = false;
        this.#draw();
        this.#timer = setTimeout(() => this.#ask(round), afterMillis);
    }

    #request() {
        return previewWeights(this.#view, ...this.#path.slice(1), this.#drafts, { minimal: this.#minimal.input.checked });
    }

    async #ask(round) {
        let preview = null;
        let problem = null;
        try {
            preview = await this.#request();
        } catch (error) {
            problem = error.message;
        }
        if (round === this.#round) {
            this.#settle(preview, problem);
        }
    }

    #settle(preview, problem) {
        this.#preview = preview;
        this.#problem = problem;
        this.#current = true;
        this.announcement.textContent =
            preview === null ? "" : `This change moves ${percent(preview.moved)} of the keys${withMessages(preview)}.`;
        this.#draw();
        this.#changed();
    }

    #draw() {
        const idle = this.#drafts.length === 0;
        const preview = this.#preview;
        this.element.classList.toggle("idle", idle);
        this.option.hidden = idle;
        patch(this.details, preview !== null && this.#effects(preview));
        const warningCount = preview === null ? 0 : allWarnings(preview).length;
        const disabled = preview === null || !this.#current || this.#applying;
        const actions = [
            actionButton("Apply…", () => this.#apply(false), { kind: "primary", disabled }),
            actionButton("Set and pin…", () => this.#apply(true), { disabled }),
            actionButton("Reset", this.#reset, { disabled: this.#applying }),
            warningCount > 0 && badge(counted(warningCount, "warning"), "change"),
        ];
        patch(this.body, !idle && [this.#said(), h("div", { class: "actions", "data-key": "actions" }, actions)]);
    }

    #effects(preview) {
        const flows = h(
            "details",
            { "data-key": "flows" },
            h("summary", null, `Flows between destinations (${preview.flows.length + (preview.flows_omitted ?? 0)})`),
            table({ caption: "Flows of keys", columns: FLOW_COLUMNS, rows: preview.flows.slice(0, ROWS) }),
        );
        // The figure would show the omitted flows as keys that stay.
        const figure = !preview.flows_omitted && flowFigure(preview, this.#tones, this.details.parentElement.clientWidth - CARD_PADDING);
        return card("Effects of the change", h("div", { class: "preview", "aria-busy": String(!this.#current) }, forecast(preview), figure, flows));
    }

    #said() {
        const preview = this.#preview;
        if (this.#problem !== null) {
            return h("p", { class: "problem", role: "alert" }, this.#problem);
        }
        if (preview === null) {
            return h("p", { class: "muted" }, "Loading the preview…");
        }
        return h(
            "p",
            { class: "moved" },
            h("b", null, percent(preview.moved)),
            " of the keys move; ",
            h("b", null, percent(1 - preview.moved)),
            ` stay where they are. Buckets: ${count(preview.before.bucket_count)} → ${count(preview.after.bucket_count)}.`,
        );
    }

    async #apply(pin) {
        const drafts = this.#drafts;
        const question = pin
            ? { title: "Set and pin these weights?", introduction: "Later binds keep pinned weights.", button: "Set and pin" }
            : { title: "Apply these weights?", button: "Apply" };
        const preview = await confirmRingChange(question, () => this.#request());
        if (preview === null) {
            return;
        }
        this.#applying = true;
        this.#draw();
        try {
            const weights = preview.minimal ? scaledWeights(preview, pin) : drafts;
            notice(`Applied: ${outcomeOf(await setWeights(this.#view, ...this.#path.slice(1), preview, { weights, pin }))}`);
            if (preview.minimal) {
                // The ring now has the scaled weights, so the typed ones would remain as a further change.
                this.#reset();
            }
        } catch (error) {
            notice(
                error.status === 412
                    ? "The ring changed after the preview, so nothing was applied. Your edits are kept, " +
                          "and the preview now uses the current ring: review it, then apply again."
                    : error.message,
                "problem",
            );
            // Without an answer the ring may have the scaled weights too.
            if (preview.minimal && (error.status === 0 || error.status >= 500)) {
                this.#reset();
            } else {
                this.follow(this.#drafts);
            }
        }
        // What was applied is no draft any more once the ring is seen to have it.
        await this.#view.refresh();
        this.#applying = false;
        this.#draw();
        if (document.activeElement === document.body) {
            this.heading.focus({ preventScroll: true });
        }
    }
}
