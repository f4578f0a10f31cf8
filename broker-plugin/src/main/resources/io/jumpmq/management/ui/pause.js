// An operator's pause of a whole queue, and the duration of any pause.

import { actionButton, confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { duration } from "./format.js";
import { choice, field, form } from "./forms.js";
import { banner, buttonRow } from "./parts.js";

const EFFECT = "Consumers get no more messages. Publishing continues.";
const MINUTES = [5, 15, 60, 240, 1440];

/** The field for the duration of a pause. `value()` returns it in the API's format. */
export function durationField(label) {
    const times = MINUTES.map(minutes => [String(minutes * 60_000), duration(minutes * 60_000).replace(/ 0 \w+$/, "")]);
    const select = choice([["", "until it is resumed"], ...times]);
    return {
        element: field(label, select),
        value: () => (select.value === "" ? {} : { duration_milliseconds: Number(select.value) }),
    };
}

/** Pauses or resumes a queue, and says whether it was in that state before. */
async function send(view, vhost, name, verb, body) {
    const { state, back_off_milliseconds: backOff } = await view.get(["queues", vhost, name], { columns: "state,back_off_milliseconds" });
    await view.send("PUT", ["queues", vhost, name, verb], { body });
    const isIdle = verb === "resume" && state === "running" && backOff === undefined;
    await view.finish(isIdle ? `Queue ${name} was not paused.` : `Queue ${name} ${verb}d.${verb === "pause" && state === "paused" ? " This replaces its earlier pause." : ""}`);
}

export const resumeQueue = (view, vhost, name) => send(view, vhost, name, "resume");

export async function pauseAfterAsking(view, vhost, name) {
    const time = durationField("Pause for");
    const told = [h("p", null, EFFECT), time.element];
    if (await confirm({ title: "Pause the queue?", told, button: "Pause" })) {
        await send(view, vhost, name, "pause", time.value());
    }
}

export function pauseForm(view, vhost, name) {
    const time = durationField("Pause the queue for");
    const fields = [h("p", null, EFFECT), time.element];
    const submit = () => send(view, vhost, name, "pause", time.value());
    return form({ button: "Pause the queue", fields, submit });
}

/** The banner of a paused queue, with the button that resumes it. */
export function pauseBanner(view, queue) {
    const left = queue.resumes_in_milliseconds;
    return (
        queue.state === "paused" &&
        banner(
            "info",
            "paused",
            "This queue is paused.",
            `It has delivered nothing for ${duration(queue.paused_milliseconds)}`,
            left === null ? "." : `, and resumes in ${duration(left)}.`,
            view.may("read", "write") && buttonRow(actionButton("Resume the queue", () => resumeQueue(view, queue.vhost, queue.name))),
        )
    );
}
