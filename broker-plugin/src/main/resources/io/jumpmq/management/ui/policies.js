// Policies, those of operators too.

import { argumentsEditor } from "./arguments.js";
import { confirm, dangerButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { count } from "./format.js";
import { choice, field, folded, form, textInput } from "./forms.js";
import { conflictNotes, ignoredNotes, protectionNote, sentence } from "./ignored.js";
import { operatorPolicyKeys, policyKeys } from "./keys.js";
import { notice } from "./notices.js";
import { card, pairs, table } from "./parts.js";
import { vhostChoice } from "./vhosts.js";

const QUEUES = ["queues", "classic_queues", "quorum_queues", "streams"];
const APPLIES_TO = ["all", ...QUEUES, "exchanges"];
const OPERATOR_APPLIES_TO = ["all", ...QUEUES];

export function policiesPage(view) {
    view.title("Policies");
    const updates = [section(view, "policies", "Policies", "Add or replace a policy", policyKeys(view), APPLIES_TO, true)];
    updates.push(
        section(
            view,
            "operator-policies",
            "Operator policies",
            "Add or replace an operator policy",
            operatorPolicyKeys(view),
            OPERATOR_APPLIES_TO,
            view.has("administrator"),
        ),
    );
    view.live(() => Promise.all(updates.map(update => update())));
}

function section(view, resource, title, addition, known, appliesTo, mayChange) {
    const list = h("div");
    view.add(card(title, list));
    const remove = async policy => {
        const told = "It will no longer apply to the queues and exchanges that it matches.";
        if (await confirm({ title: "Delete this policy?", told, name: policy.name, button: "Delete the policy" })) {
            await view.send("DELETE", [resource, policy.vhost, policy.name]);
            notice(`Policy ${policy.name} deleted.`);
            await view.refresh();
        }
    };
    const editor = mayChange ? policyForm(view, resource, known, appliesTo) : null;
    if (mayChange) {
        editor.part = folded(addition, editor.element);
        view.add(editor.part);
    }
    const edit = policy => {
        editor.part.open = true;
        editor.fill(policy);
        editor.part.scrollIntoView({ block: "nearest" });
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
            cell: p =>
                h(
                    "div",
                    { class: "actions" },
                    h("button", { type: "button", "aria-label": `Edit ${p.name}`, onclick: () => edit(p) }, "Edit"),
                    dangerButton("Delete…", () => remove(p), { label: `Delete ${p.name}…` }),
                ),
        },
    ].filter(Boolean);
    return async () => {
        const rows = await view.get(view.vhost === "" ? [resource] : [resource, view.vhost]);
        patch(list, table({ caption: title, columns, rows, key: p => JSON.stringify([p.vhost, p.name]) }));
    };
}

function policyForm(view, resource, known, appliesTo) {
    const vhost = vhostChoice(view);
    const name = textInput({ required: true });
    const pattern = textInput({ required: true });
    const applyTo = choice(appliesTo);
    const priority = textInput({ type: "number", value: "0" });
    const definition = argumentsEditor("Definition", known);
    const element = form({
        button: "Save",
        fields: [
            field("Virtual host", vhost),
            field("Name", name, "An existing policy with this name is replaced."),
            field("Pattern", pattern, "A regular expression that matches queue or exchange names."),
            field("Applies to", applyTo),
            field("Priority", priority, "If several policies match, only the one with the highest priority applies."),
            definition.element,
        ],
        submit: async () => {
            await view.send("PUT", [resource, vhost.value, name.value], {
                body: {
                    pattern: pattern.value,
                    "apply-to": applyTo.value,
                    priority: Number(priority.value),
                    definition: definition.value(),
                },
            });
            notice(`Policy ${name.value} saved.`);
            const saved = await view.get([resource, vhost.value, name.value]);
            const warning = [saved.policy_conflicts?.[0].message, saved.warning].filter(Boolean).map(sentence).join(" ");
            if (warning) {
                notice(warning, "problem");
            }
            await view.refresh();
        },
    });
    return {
        element,
        /** Shows a policy, to be changed. */
        fill: policy => {
            vhost.value = policy.vhost;
            name.value = policy.name;
            pattern.value = policy.pattern;
            if (!appliesTo.includes(policy["apply-to"])) {
                applyTo.append(h("option", null, policy["apply-to"]));
            }
            applyTo.value = policy["apply-to"];
            priority.value = policy.priority;
            definition.set(policy.definition);
            pattern.focus();
        },
    };
}
