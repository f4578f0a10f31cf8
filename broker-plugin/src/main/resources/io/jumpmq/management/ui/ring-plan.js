// What a change of weights would move, and making it: never anything but what is shown.

import { h, newId, patch } from "./dom.js";
import { flowFigure } from "./flow-figure.js";
import { count, counted, percent, someOf } from "./format.js";
import { checkbox } from "./forms.js";
import { notice } from "./notices.js";
import { downWarning } from "./outage.js";
import { badge, table } from "./parts.js";
import { forecast, withMessages } from "./ring-forecast.js";
import { scaledWeights, scaling } from "./ring-minimal.js";
import { acceptsPauses, movesPausedKeys } from "./ring-pauses.js";

const ROWS = 100;
const FLOW_COLUMNS = [
    { title: "From", cell: flow => flow.from ?? "(unroutable)" },
    { title: "To", cell: flow => flow.to ?? "(unroutable)" },
    { title: "Share of all keys", numeric: true, cell: flow => percent(flow.share) },
];

/**
 * The preview of a change, with the button that makes it.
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
    #previewed = [];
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
            this.#settle(null, [], wrong.length > 0 ? `First correct the weight of ${someOf(wrong)}.` : null);
            return;
        }
        this.#current = false;
        this.#draw();
        this.#timer = setTimeout(() => this.#ask(round), afterMillis);
    }

    async #ask(round) {
        const weights = this.#drafts;
        const minimal = this.#minimal.input.checked;
        let preview = null;
        let problem = null;
        try {
            preview = await this.#view.send("POST", [...this.#path, "preview"], { body: { weights, minimal } });
        } catch (error) {
            problem = error.message;
        }
        if (round === this.#round) {
            this.#settle(preview, weights, problem);
        }
    }

    #settle(preview, weights, problem) {
        this.#preview = preview;
        this.#previewed = weights;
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
        this.body.setAttribute("aria-busy", !this.#current);
        if (idle) {
            patch(this.body);
            return;
        }
        const warningCount = (preview?.warnings.length ?? 0) + (preview?.minimal?.warnings.length ?? 0);
        const mayApply = preview !== null && this.#current && !this.#applying;
        patch(
            this.body,
            h("div", { "data-key": "said" }, this.#said(), preview !== null && [forecast(preview), scaling(preview), downWarning(preview)]),
            h(
                "div",
                { class: "actions", "data-key": "actions" },
                h("button", { type: "button", class: "primary", disabled: !mayApply, onclick: () => this.#apply(false) }, "Apply"),
                h("button", { type: "button", disabled: !mayApply, title: "Later binds keep these weights", onclick: () => this.#apply(true) }, "Set and pin"),
                h("button", { type: "button", disabled: this.#applying, onclick: this.#reset }, "Reset"),
                warningCount > 0 && badge(counted(warningCount, "warning"), "change"),
            ),
            preview !== null &&
                h(
                    "div",
                    { class: "flow", "data-key": "flow" },
                    // The figure would show the omitted flows as keys that stay.
                    !preview.flows_omitted && flowFigure(preview, this.#tones, this.body.clientWidth),
                    h(
                        "details",
                        null,
                        h("summary", null, `Flows between destinations (${preview.flows.length + (preview.flows_omitted ?? 0)})`),
                        table({ caption: "Flows of keys", columns: FLOW_COLUMNS, rows: preview.flows.slice(0, ROWS) }),
                    ),
                ),
        );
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
        const preview = this.#preview;
        const weights = preview.minimal ? scaledWeights(preview, pin) : this.#previewed;
        if (!(await acceptsPauses(preview))) {
            return;
        }
        this.#applying = true;
        this.#draw();
        try {
            const result = await this.#view.send("PUT", [...this.#path, "weights"], {
                body: { weights, pin, if_epoch: preview.before.epoch },
                query: { ignore_pauses: movesPausedKeys(preview) },
            });
            notice(`Applied: ${percent(result.moved)} of the keys moved${withMessages(result)}, epoch ${result.after.epoch}.`);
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
            this.follow(this.#drafts);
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
