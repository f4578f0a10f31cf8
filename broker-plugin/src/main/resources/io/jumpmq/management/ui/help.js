// The "?" buttons, which explain the terms beside them. All share one box, which screen readers read out when it is filled.

import { h, patch } from "./dom.js";
import { someOf } from "./format.js";
import { TERMS } from "./terms.js";

const MARGIN = 15;

const box = document.getElementById("explanation");
let opener = null;

/** A button that explains these terms. */
export function help(...terms) {
    const toggle = ({ currentTarget: button }) => (button === opener ? close() : open(button, terms));
    return h("button", { type: "button", class: "help", "aria-label": `Explain: ${someOf(terms)}`, onclick: toggle });
}

/** A button for the terms that occur in the broker's sentences; false if they have none. */
export function helpFor(...sentences) {
    const text = sentences.join(" ");
    const terms = Object.keys(TERMS).filter(term => new RegExp(`\\b${term}(s|d|ed)?\\b`, "i").test(text));
    return terms.length > 0 && help(...terms);
}

function open(button, terms) {
    opener = button;
    patch(box, h("dl", null, terms.map(term => [h("dt", null, term), h("dd", null, TERMS[term])])));
    const { left, bottom } = button.getBoundingClientRect();
    // The Content-Security-Policy forbids style attributes, but allows these properties.
    box.style.left = `${Math.max(MARGIN, Math.min(left, document.documentElement.clientWidth - box.offsetWidth - MARGIN))}px`;
    box.style.top = `${scrollY + bottom}px`;
    box.scrollIntoView({ block: "nearest" });
}

function close() {
    opener = null;
    patch(box);
}

function closeIfElsewhere({ target }) {
    if (target !== opener && !box.contains(target)) {
        close();
    }
}

addEventListener("click", closeIfElsewhere);
addEventListener("focusin", event => event.target.matches(":focus-visible") && closeIfElsewhere(event));
addEventListener("keydown", event => event.key === "Escape" && close());
addEventListener("hashchange", close);
addEventListener("resize", () => box.getBoundingClientRect().right > innerWidth && close());
