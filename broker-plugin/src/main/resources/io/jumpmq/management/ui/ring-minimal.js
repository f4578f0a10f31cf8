// The weights of a change that moves only the keys that must move. The broker scales them in its preview.

import { h } from "./dom.js";
import { count, percent } from "./format.js";
import { table, warning } from "./parts.js";

const ROWS = 100;
const COLUMNS = [
    { title: "Destination", cell: one => one.destination },
    { title: "Wanted", numeric: true, cell: one => count(one.wanted) },
    { title: "Scaled", numeric: true, cell: one => count(one.weight) },
];

/** The scaled weights, their error from rounding and their warnings; nothing for an ordinary preview. */
export function scaling({ minimal }) {
    if (!minimal) {
        return null;
    }
    const { weights, rounding_error: error, warnings } = minimal;
    return h(
        "div",
        null,
        table({ caption: "Scaled weights", columns: COLUMNS, rows: weights.slice(0, ROWS) }),
        weights.length > ROWS && h("p", { class: "muted" }, `And ${count(weights.length - ROWS)} more.`),
        h("p", null, error === 0 ? "There is no error from rounding." : `The error from rounding is at most ${percent(error)} of a destination's share.`),
        warnings.map(({ kind, message }) => warning(kind, "Warning:", `${message}.`)),
    );
}

/** The weights to send. A pin covers all destinations; otherwise the user needs no permission for those that stay as they are. */
export function scaledWeights({ minimal }, pin) {
    return minimal.weights
        .filter(one => pin || one.weight !== one.weight_before || one.wanted !== one.weight_before)
        .map(({ destination, destination_type, weight }) => ({ destination, destination_type, weight }));
}
