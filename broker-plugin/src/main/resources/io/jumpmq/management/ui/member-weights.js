// Sets the weight of an elastic queue's member, after a preview of the keys that the change moves.

import { confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { counted, percent } from "./format.js";
import { field, form, textInput } from "./forms.js";

function effect({ moved, messages_moved, moved_message_share, moved_hot_keys = [], unknown_members }) {
    return [
        `${percent(moved)} of all keys move, with ${counted(messages_moved, "ready message")}.`,
        moved_message_share > 0 && `They carry about ${percent(moved_message_share)} of the recent messages.`,
        ...moved_hot_keys.map(hot => `The hot key ${hot.key} moves, with ${percent(hot.share)} of the messages.`),
        unknown_members.length > 0 && "No member has this id now. The weight applies when one joins.",
    ].map(text => text && h("p", null, text));
}

/** `weights()` returns those that operators have set, by member. The form shows a member's weight until the user types another. */
export function memberWeightForm(view, path, weights) {
    let isTyped = false;
    const present = () => (Object.hasOwn(weights(), member.value) ? weights()[member.value] : null);
    const member = textInput({ required: true, oninput: () => isTyped || (weight.value = present() ?? "") });
    const weight = textInput({ type: "number", min: 0.01, max: 10_000, step: 0.01, oninput: () => (isTyped = true) });
    return form({
        button: "Preview…",
        fields: [
            field("Member id", member, "Its x-member-id."),
            field("Member weight", weight, "A whole number, or a fraction below 1. Leave empty to return to the consumer’s own weight."),
        ],
        submit: async () => {
            const body = { weights: { [member.value]: weight.value === "" ? null : Number(weight.value) } };
            if (body.weights[member.value] === present()) {
                throw new Error("This is the present setting, so nothing was changed.");
            }
            const preview = await view.send("POST", [...path, "preview"], { body });
            if (await confirm({ title: "Change this weight?", told: effect(preview), button: "Apply" })) {
                await view.send("PUT", [...path, "weights"], { body });
                isTyped = false;
                await view.finish(`Weight of ${member.value} changed.${preview.unknown_members.length > 0 ? " No member has this id now." : ""}`);
            }
        },
    });
}
