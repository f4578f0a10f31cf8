// Everything that is declared, as a file.

import { vhostChoice } from "./access.js";
import { download } from "./api.js";
import { h, patch } from "./dom.js";
import { field, form } from "./forms.js";
import { acceptsImport } from "./harm.js";
import { notice } from "./notices.js";
import { card, table } from "./parts.js";

const EVERYTHING = "";

const path = vhost => (vhost === EVERYTHING ? ["definitions"] : ["definitions", vhost]);

const REPORT_COLUMNS = [
    { title: "Item", cell: item => item.description },
    { title: "Reason", cell: item => item.reason },
];

/** What an import has left out or warns of; nothing if there is neither. */
function importReport(name, { complete, summary, skipped, warnings }) {
    const list = (title, rows) => rows.length > 0 && [h("h3", null, title), table({ caption: title, columns: REPORT_COLUMNS, rows })];
    return (
        (!complete || warnings.length > 0) &&
        h(
            "div",
            { class: "banner warning report" },
            h("p", { role: "alert" }, h("strong", null, `${name} was imported ${complete ? "with warnings" : "only in part"}.`), " ", summary),
            list("Skipped", skipped),
            list("Warnings", warnings),
        )
    );
}

export function definitionsPage(view) {
    const scope = () => vhostChoice(view.vhost, { all: "all virtual hosts" });
    const from = scope();
    const to = scope();
    const file = h("input", { type: "file", accept: ".json,application/json", required: true });
    const result = h("div");
    view.title("Definitions");
    view.add(
        card(
            "Export",
            h("p", null, "Exports users, virtual hosts, permissions, policies, exchanges, queues, bindings and rings, but no messages. RabbitMQ can import the file too."),
            form({
                button: "Download",
                fields: [field("From", from)],
                submit: async () => download(`jumpmq-definitions-${new Date().toISOString().slice(0, 10)}.json`, await view.send("GET", path(from.value), { asBytes: true })),
            }),
        ),
        card(
            "Import",
            h("p", null, "Existing objects are not deleted. A new ring routes every key as it did at the export. An existing ring moves keys only where the file changes a weight."),
            form({
                button: "Import…",
                fields: [field("Into", to), field("File", file)],
                submit: async () => {
                    const chosen = file.files[0];
                    if (await acceptsImport(view, path(to.value).slice(1), chosen)) {
                        patch(result);
                        // As bytes: the broker detects the encoding, and reports what is wrong with the file.
                        const report = await view.send("POST", path(to.value), { body: chosen, query: { report: true } });
                        patch(result, importReport(chosen.name, report));
                        if (report.complete) {
                            notice(`${chosen.name}: ${report.summary}`, report.imported.length > 0 ? "done" : "problem");
                        }
                        await view.refresh();
                    }
                },
            }),
            result,
        ),
    );
}
