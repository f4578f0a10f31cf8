// Notes on settings and policies that have no effect, or a harmful one.

import { sentence } from "./format.js";
import { warning } from "./parts.js";

/** One warning for each ignored argument or policy key of a queue, exchange, policy, binding or consumer. */
export function ignoredNotes(object) {
    return (object.ignored_settings ?? []).map(({ key, policy, reason }) => {
        const setting = policy === null ? `The argument ${key}` : `The key ${key} of policy ${policy}`;
        return warning(setting, `${setting} has no effect:`, `${reason}.`);
    });
}

/** The warning for a queue or a policy whose settings turn off at-least-once dead-lettering. */
export const protectionNote = object => object.warning && warning("protection", "Warning:", sentence(object.warning));

/** One warning for each pair of policies of which one displaces the other, for a queue, an exchange or a policy. */
export function conflictNotes(object) {
    return (object.policy_conflicts ?? []).map(conflict => warning(conflict.message, "Policies overlap.", sentence(conflict.message)));
}

/** The warning for an elastic queue whose consumers do not acknowledge. */
export function autoAckNote(queue) {
    return (
        queue.elastic &&
        queue.consumer_details?.some(consumer => !consumer.ack_required) &&
        warning(
            "auto-ack",
            "A consumer uses automatic acknowledgement.",
            "It can process the messages of one key out of order. ",
            "Use manual acknowledgement (noAck = false), and acknowledge each message after processing it.",
        )
    );
}
