// The next step for a row of the broker's list of problems: its advice, its command, and a button if the broker can take that step.

import { actionButton, confirm } from "./dialogs.js";
import { h } from "./dom.js";
import { field, textInput } from "./forms.js";
import { helpFor } from "./help.js";
import { banner, buttonRow } from "./parts.js";
import { pauseAfterAsking, resumeQueue } from "./pause.js";
import { confirmRingChange, outcomeOf, previewWeights, setWeights } from "./ring-forecast.js";
import { retire } from "./ring-retirements.js";
import { restartShovel } from "./shovels.js";
import { KeyActions } from "./stuck-actions.js";
import { resumeTenant } from "./tenants.js";

const queuePath = row => ["queues", row.vhost, row.name];

/** The field for each rule by which a row proposes to limit a tenant. */
const LIMITS = {
    max_unacked: ["Most unacknowledged messages", "The proposal is half of what it has now. A number below that of your handlers keeps some free for other tenants."],
    rate: ["Rate", "The proposal is the rate at which its deliveries succeed now."],
};

async function limitTenant(view, row, rule) {
    const limit = textInput({ value: String(row[rule]) });
    const told = [
        h("p", null, "Its messages wait, and none is lost. The limit stays until you remove it on the queue's page."),
        field(LIMITS[rule][0], limit, LIMITS[rule][1]),
    ];
    if (await confirm({ title: `Limit the tenant “${row.tenant}”?`, told, button: "Limit" })) {
        const overrides = { [row.tenant]: { [rule]: limit.value.trim() } };
        await view.change("PUT", [...queuePath(row), "tenants", "overrides"], "The tenant is limited.", { body: { overrides } });
    }
}

async function setWeight(view, row, weight, pin) {
    const weights = [{ destination: row.name, destination_type: row.type, weight }];
    const question = { title: `${pin ? "Pin" : "Set"} the weight of ${row.name} at ${weight}?`, button: pin ? "Set and pin" : "Set" };
    const preview = await confirmRingChange(question, () => previewWeights(view, row.vhost, row.exchange, weights));
    if (preview) {
        await view.finish(`Applied: ${outcomeOf(await setWeights(view, row.vhost, row.exchange, preview, { weights, pin }))}`);
    }
}

/** The buttons for the steps of a row's advice that the broker can carry out, if the user may take them. */
export function remedy(view, row) {
    const hasTenant = row.tenant !== undefined;
    switch (row.permitted && row.kind) {
        case "abandoned":
            return actionButton("Retire the queue…", () => retire(view, row, row.name, true));
        case "stranded":
        case "unbound":
            return actionButton("Drain the queue…", () => retire(view, row, row.name, false));
        case "weight_undone":
            return [
                actionButton(`Restore and pin ${row.undone_weight}…`, () => setWeight(view, row, row.undone_weight, true)),
                actionButton(`Accept ${row.weight}…`, () => setWeight(view, row, row.weight, false)),
                actionButton(`Pin ${row.weight}…`, () => setWeight(view, row, row.weight, true)),
            ];
        case "flood":
            return hasTenant && actionButton("Limit the tenant…", () => limitTenant(view, row, "max_unacked"));
        case "tenant_failing":
            return hasTenant && actionButton("Limit the tenant…", () => limitTenant(view, row, "rate"));
        case "hanging":
            return row.skip !== undefined && !row.may_be_healthy && actionButton("Skip the running message…", () => new KeyActions(view, row.vhost, row.name, () => {}).skip(row.skip));
        case "dropping":
        case "dead_lettering":
            return actionButton("Pause the queue…", () => pauseAfterAsking(view, row.vhost, row.name));
        case "backing_off":
        case "paused":
            return actionButton("Resume the queue", () => resumeQueue(view, row.vhost, row.name));
        case "tenant_paused":
            return hasTenant && actionButton("Resume the tenant", () => resumeTenant(view, [...queuePath(row), "tenants"], row.tenant));
        case "shovel_stopped":
            return actionButton("Restart the shovel", () => restartShovel(view, row));
        default:
            return null;
    }
}

export const commandOf = row => h("small", { class: "muted command" }, h("code", null, row.command));

/** A row as a banner, on the page of its queue or ring. */
export function problemBanner(view, row, headline, ...more) {
    const buttons = remedy(view, row);
    const key = JSON.stringify([row.type, row.name, row.kind, row.exchange]);
    const text = headline ? `${row.cause} ${row.advice}` : row.advice;
    return banner(row.severity, key, headline ?? h("bdi", null, row.cause), text, helpFor(row.cause, row.advice), more, commandOf(row), buttons && buttonRow(buttons));
}
