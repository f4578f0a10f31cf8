// The weights of a ring that an operator has pinned.

import { mayWeigh } from "./access.js";
import { actionButton, confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { count } from "./format.js";
import { help } from "./help.js";
import { card, table } from "./parts.js";
import { keyOf } from "./ring-figure.js";

async function unpin(view, ring, pin) {
    const told = [h("p", null, `It keeps the weight ${pin.weight} until it is bound again. That bind then sets the weight, which may move keys.`)];
    if (await confirm({ title: `Unpin “${pin.destination}”?`, told, button: "Unpin" })) {
        await view.change("DELETE", ["rings", ring.vhost, ring.exchange, "pins", pin.destination_type === "queue" ? "q" : "e", pin.destination], "The weight is unpinned.");
    }
}

/** The pins, including those of destinations that are off the ring; nothing if there are none. */
export function pinsCard(view, ring) {
    const columns = [
        { title: "Destination", cell: pin => pin.destination },
        { title: "Type", minor: true, cell: pin => pin.destination_type },
        { title: "Weight", numeric: true, cell: pin => count(pin.weight) },
        { title: "Actions", cell: pin => mayWeigh(ring.vhost, ring.exchange, pin.destination) && actionButton("Unpin…", () => unpin(view, ring, pin)) },
    ];
    return (
        ring.pins.length > 0 &&
        card(
            "Pinned weights",
            help("pin"),
            h("p", { class: "muted" }, "A bind of these destinations succeeds, and gets the pinned weight. Weight 0 keeps a destination off the ring."),
            table({ caption: "Pinned weights", columns, rows: ring.pins, key: keyOf }),
        )
    );
}
