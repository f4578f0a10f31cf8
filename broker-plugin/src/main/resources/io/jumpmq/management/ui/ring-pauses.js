// The paused keys that a ring change would take from their queues, or has taken.

import { confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { counted, someOf } from "./format.js";
import { warning } from "./parts.js";

const named = key => `${key.key ?? `0x${key.hex}`} of ${key.queue}`;

export function movesPausedKeys(preview) {
    return preview.moved_paused_keys.length > 0;
}

/** Warns of the paused keys that a previewed change moves. */
export function pauseWarning(preview) {
    const keys = preview.moved_paused_keys;
    const all = counted(keys.length + preview.moved_paused_keys_omitted, "paused key");
    return (
        keys.length > 0 &&
        h(
            "p",
            { class: "problem" },
            `${all} ${keys.every(key => key.certain) ? "will" : "may"} move: ${someOf(keys.map(named))}. `,
            "A pause does not follow its key: the new queue delivers the key's later messages.",
        )
    );
}

/** Resolves to whether the change may go ahead. The user is asked only if paused keys move. */
export async function acceptsPauses(preview) {
    return !movesPausedKeys(preview) || confirm({ title: "Move paused keys?", told: [pauseWarning(preview)], button: "Move" });
}

/** A banner for pauses that stayed on a queue when a ring change moved their keys, or null if there are none. */
export function pausesBanner(ring) {
    const keys = ring.paused_keys.filter(key => key.left_behind);
    if (keys.length === 0) {
        return null;
    }
    return warning(
        "pauses",
        `The ring has moved ${counted(keys.length, "paused key")}: ${someOf(keys.map(named))}.`,
        "A pause does not follow its key: pause it in its new queue, or resume it in the old one.",
    );
}
