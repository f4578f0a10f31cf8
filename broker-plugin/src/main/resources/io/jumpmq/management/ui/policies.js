// Policies, those of operators too.

import { mayManage, vhostChoice } from "./access.js";
import { argumentsEditor } from "./arguments.js";
import { dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { listEditor } from "./editor.js";
import { count } from "./format.js";
import { choice, field, textInput } from "./forms.js";
import { acceptsPolicy, acceptsPolicyDeletion } from "./harm.js";
import { conflictNotes, ignoredNotes, protectionNote } from "./ignored.js";
import { operatorPolicyKeys, policyKeys } from "./keys.js";
import { card, pairs, table } from "./parts.js";

const QUEUES = ["queues", "classic_queues", "quorum_queues", "streams"];
const APPLIES_TO = ["all", ...QUEUES, "exchanges"];

export function policiesPage(view) {
    view.title("Policies");
    const updates = [
        section(view, "Policies", { resource: "policies", noun: "policy", known: policyKeys(view), appliesTo: APPLIES_TO }, mayManage(view.vhost)),
        section(view, "Operator policies", { resource: "operator-policies", noun: "operator policy", known: operatorPolicyKeys(view), appliesTo: ["all", ...QUEUES] }, view.has("administrator")),
    ];
    view.live(() => Promise.all(updates.map(update => update())));
}

const policyKind = (view, { resource, noun, known, appliesTo }) => ({
    noun,
    name: policy => policy.name,
    identity: ["vhost", "name"],
    parts: () => ({
        vhost: field("Virtual host", vhostChoice(view.vhost, { isOffered: mayManage })),
        name: field("Name", textInput({ required: true })),
        pattern: field("Pattern", textInput({ required: true }), "A regular expression that matches queue or exchange names."),
        "apply-to": field("Applies to", choice(appliesTo)),
        priority: field("Priority", textInput({ type: "number", value: "0" }), "If several policies match, only the one with the highest priority applies."),
        definition: argumentsEditor("Definition", known),
    }),
    list: ({ vhost }) => view.getCurrent([resource, vhost]),
    save: async ({ vhost, name, pattern, priority, definition, "apply-to": applyTo }) => {
        const body = { pattern, "apply-to": applyTo, priority: Number(priority), definition };
        return (await acceptsPolicy(view, [resource, vhost, name], body)) ? view.send("PUT", [resource, vhost, name], { body }) : false;
    },
    warnings: saved => [saved.policy_conflicts?.[0].message, saved.warning],
});

function section(view, title, sort, mayChange) {
    const { resource } = sort;
    const list = h("div");
    const editor = listEditor(view, policyKind(view, sort));
    view.add(card(title, list, mayChange && editor.element));
    const remove = async policy => {
        if (await acceptsPolicyDeletion(view, [resource, policy.vhost, policy.name])) {
            await view.change("DELETE", [resource, policy.vhost, policy.name], `Policy ${policy.name} deleted.`);
        }
    };
    const columns = [
        { title: "Name", cell: p => p.name },
        { title: "Virtual host", minor: true, cell: p => p.vhost },
        { title: "Pattern", cell: p => h("code", null, p.pattern) },
        { title: "Applies to", minor: true, cell: p => p["apply-to"] },
        { title: "Priority", numeric: true, minor: true, cell: p => count(p.priority) },
        { title: "Definition", cell: p => [pairs(p.definition), ignoredNotes(p), conflictNotes(p), protectionNote(p)] },
        mayChange && {
            title: "Actions",
            cell: p => h("div", { class: "actions" }, editor.editButton(p), dangerButton("Delete…", () => remove(p), { label: `Delete ${p.name}…` })),
        },
    ].filter(Boolean);
    return async () => {
        const rows = await view.get([resource, ...view.scope]);
        patch(list, table({ caption: title, columns, rows, key: p => JSON.stringify([p.vhost, p.name]) }));
    };
}
