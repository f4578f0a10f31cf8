// The whole broker at a glance.

import { h, patch } from "./dom.js";
import { DropTable } from "./drops.js";
import { editForm } from "./editor.js";
import { count, rate } from "./format.js";
import { field, folded, textInput } from "./forms.js";
import { nodesTable } from "./nodes.js";
import { incomplete, ringsBanner, routersBanner } from "./outage.js";
import { card, table } from "./parts.js";
import { showProblems } from "./problems.js";
import { href } from "./routes.js";
import { CHANNEL_RATES, chartsCard, QUEUED_MESSAGES } from "./traffic.js";

const CHURN = [
    ["Connections", "connection_created", "connection_closed"],
    ["Channels", "channel_created", "channel_closed"],
    ["Queues", "queue_created", "queue_deleted"],
];

const LISTENER_COLUMNS = [
    { title: "Protocol", cell: listener => listener.protocol },
    { title: "Address", cell: listener => listener.ip_address },
    { title: "Port", numeric: true, cell: listener => String(listener.port) },
    { title: "Node", minor: true, cell: listener => listener.node },
];
const TOTALS = [
    ["connections", "Connections"],
    ["channels", "Channels"],
    ["exchanges", "Exchanges"],
    ["queues", "Queues"],
    ["consumers", "Consumers"],
];

function churnTable(churn) {
    if (!churn) {
        return h("p", { class: "empty" }, "Viewing churn requires the “monitoring” tag.");
    }
    const figure = counter => [count(churn[counter]), h("small", null, ` (${rate(churn[`${counter}_details`]?.rate)})`)];
    const columns = [
        { title: "Objects", cell: ([name]) => name },
        { title: "Created", numeric: true, cell: ([, created]) => figure(created) },
        { title: "Closed or deleted", numeric: true, cell: ([, , ended]) => figure(ended) },
    ];
    return table({ caption: "Churn", columns, rows: CHURN });
}

const clusterKind = view => ({
    noun: "cluster",
    name: () => "name",
    identity: [],
    button: "Rename",
    parts: () => ({ name: field("Cluster name", textInput({ required: true })) }),
    list: async () => [await view.getCurrent(["cluster-name"])],
    save: body => view.send("PUT", ["cluster-name"], { body }),
});

export function overviewPage(view) {
    const charts = chartsCard(view, CHANNEL_RATES, QUEUED_MESSAGES);
    const identity = h("span", { class: "muted" });
    const problems = h("div", { class: "stack" });
    const totals = h("ul", { class: "tiles" });
    const churn = h("div");
    const outage = h("div", { class: "banners" });
    const drops = h("div");
    const dropTable = new DropTable();
    const nodes = h("div");
    const listeners = h("div");
    const rename = editForm(view, clusterKind(view));
    // Drops and churn are counted only for all virtual hosts together.
    const isWhole = view.vhost === "";
    view.title("Overview", identity);
    view.add(
        outage,
        problems,
        totals,
        charts.element,
        isWhole && card("Dropped messages", drops),
        card("Nodes", nodes),
        h("div", { class: "columns" }, isWhole && card("Churn", churn), card("Listeners", listeners)),
        view.has("administrator") && folded("Rename the cluster", rename.element),
    );
    view.live(async () => {
        const [overview, rings, routers, problemRows] = await Promise.all([
            view.get(["overview"], { ...charts.query(), vhost: view.vhost }),
            view.get(["rings", ...view.scope], { columns: "vhost,exchange,down_share" }),
            view.has("administrator", "monitoring") ? view.get(["routers"]) : [],
            showProblems(view, problems),
        ]);
        const dropped = overview.message_drops && Object.values(overview.message_drops).reduce((sum, total) => sum + total, 0);
        patch(outage, ringsBanner(rings), routersBanner(routers), incomplete(overview.unanswered_nodes));
        patch(drops, dropTable.next(overview));
        view.showClusterName(overview.cluster_name);
        rename.show({ name: overview.cluster_name });
        patch(identity, `${overview.product_name ?? "JumpMQ"} ${overview.product_version ?? ""}`);
        patch(
            totals,
            TOTALS.map(([name, title]) =>
                h(
                    "li",
                    null,
                    h("b", null, count(overview.object_totals?.[name])),
                    h("a", { href: href(name) }, title),
                ),
            ),
            isWhole && h("li", null, h("b", null, count(dropped)), "Dropped"),
        );
        charts.draw({ ...overview.queue_totals, message_stats: overview.message_stats });
        patch(churn, churnTable(overview.churn_rates));
        patch(listeners, table({ caption: "Listeners", columns: LISTENER_COLUMNS, rows: overview.listeners ?? [] }));
        patch(nodes, await nodesTable(view, problemRows));
    });
}
