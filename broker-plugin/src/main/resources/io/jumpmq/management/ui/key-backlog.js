// The forms that list and purge all messages of one key, and the purge of a tenant.

import { confirm } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { count, counted } from "./format.js";
import { form } from "./forms.js";
import { keyFields, shownMessage } from "./messages.js";

const MOST_SHOWN = 20;

const damageNote = unreadable => (unreadable > 0 ? ` Left out, and possibly among them: ${counted(unreadable, "damaged message")}.` : "");

/** The key's oldest messages. The broker searches for a second at a time. */
async function list(view, path, key) {
    const found = { messages: [], unreadable: 0 };
    let range = {};
    let page;
    do {
        page = await view.get([...path, "messages"], new URLSearchParams({ ...key, ...range, count: MOST_SHOWN - found.messages.length }));
        found.messages.push(...page.messages);
        found.unreadable += page.unreadable;
        range = { from: page.next, before: page.before };
    } while (page.next !== null && found.messages.length < MOST_SHOWN);
    const summary = page.next === null
        ? `The key has ${counted(found.messages.length, "message")}.`
        : `These are the key’s oldest ${MOST_SHOWN} messages; “jumpmq queues peek --all” lists more.`;
    return [h("p", null, summary, damageNote(found.unreadable)), found.messages.map(shownMessage)];
}

/** Requests one batch after another until the page is left, and adds up the counts. */
async function purge(view, path, body) {
    const totals = { purged: 0, unacknowledged: 0, unreadable: 0 };
    let range = {};
    do {
        const batch = await view.send("POST", [...path, "purge"], { body: { ...body, ...range }, signal: view.left.signal });
        for (const name of Object.keys(totals)) {
            totals[name] += batch[name];
        }
        range = { from: batch.next, before: batch.before };
    } while (range.from !== null);
    return { ...totals, before: range.before };
}

function purgeReport(verb, { purged, unacknowledged, unreadable }) {
    const held = unacknowledged > 0 ? ` Consumers hold ${count(unacknowledged)} more, which stay.` : "";
    return h("p", null, `${verb} ${counted(purged, "message")}.`, held, damageNote(unreadable));
}

/** Counts the messages of the key or tenant that `selection` names, asks, drops them, and reports in `result`. */
export async function purgeAfterPreview(view, path, selection, subject, result) {
    const plan = await purge(view, path, { ...selection, dry_run: true });
    patch(result, purgeReport("Would drop", plan));
    const question = { title: ["Purge ", subject, "?"], told: purgeReport("Would drop", plan), button: "Purge", kind: "danger" };
    if (plan.purged > 0 && (await confirm(question))) {
        patch(result, purgeReport("Dropped", await purge(view, path, { ...selection, before: plan.before })));
        await view.refresh();
    }
}

export function keyBacklogForms(view, vhost, name) {
    const path = ["queues", vhost, name, "keys"];
    const result = h("div", { "aria-live": "polite" });
    const listed = keyFields("Key to list", "The messages are not delivered.", { required: true });
    const purged = keyFields("Key to purge", "Its ready messages are dropped, not dead-lettered.", { required: true });
    const show = async () => patch(result, await list(view, path, listed.value()));
    const drop = () => purgeAfterPreview(view, path, purged.value(), "this key", result);
    return [
        form({ button: "List", fields: listed.elements, submit: show }),
        form({ button: "Purge the key…", kind: "danger", fields: purged.elements, submit: drop }),
        result,
    ];
}
