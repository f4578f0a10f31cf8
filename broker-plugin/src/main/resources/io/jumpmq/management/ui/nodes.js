// Nodes: what they take of their machine, how they are set, what they have logged.

import { drawLines, levels } from "./charts.js";
import { h, patch, svg } from "./dom.js";
import { bytes, count, counted, duration } from "./format.js";
import { checkbox, field, textInput } from "./forms.js";
import { badge, card, facts, table } from "./parts.js";
import { href } from "./routes.js";
import { problemBadge } from "./states.js";

const SPAN = { node_stats_age: "3600", node_stats_incr: "30" };

/** How much of something is used: a bar, and the numbers. */
function usage(used, limit, format, alarm = false) {
    const share = Math.min(1, used / limit || 0);
    return h(
        "div",
        { class: "usage" },
        h("span", null, `${format(used)} of ${format(limit)}`),
        svg(
            "svg",
            { class: `meter ${alarm ? "bad" : ""}`, viewBox: "0 0 100 4", preserveAspectRatio: "none", "aria-hidden": "true" },
            svg("rect", { class: "track", width: 100, height: 4 }),
            svg("rect", { class: "fill", width: (share * 100).toFixed(2), height: 4 }),
        ),
    );
}

/**
 * A node's problems, under the names that the Overview gives them.
 *
 * @param problems the rows of the list of problems
 * @param down names the nodes known to be down: not reaching these is no fault of this one
 */
function state(node, problems, down = []) {
    if (!node.running) {
        return problemBadge("node_absent");
    }
    const alarms = [
        ...problems.filter(row => row.type === "node" && row.name === node.name).map(row => problemBadge(row.kind, row.severity)),
        ...(node.cluster?.quorum === false ? [badge("no quorum: refuses changes", "bad")] : []),
        ...(node.cluster?.alarms ?? []).map(alarm => badge(alarm, "bad")),
    ];
    const cutOff = node.partitions.filter(name => !down.includes(name));
    return [
        alarms.length > 0 ? alarms : badge("running", "good"),
        cutOff.length > 0 && badge(`cannot reach ${cutOff.join(", ")}`, "change"),
    ];
}

/** What a node that is down does not tell. */
function told(cell) {
    return node => (node.running ? cell(node) : "–");
}

const COLUMNS = [
    { title: "Messages in memory", cell: told(node => usage(node.mem_used, node.mem_limit, bytes, node.mem_alarm)) },
    { title: "Disk free", numeric: true, cell: told(node => bytes(node.disk_free)) },
    { title: "Open files", minor: true, cell: told(node => usage(node.fd_used, node.fd_total, count)) },
    { title: "Uptime", numeric: true, minor: true, cell: told(node => duration(node.uptime)) },
];

/** Of interest as soon as there are several. */
const CLUSTER_COLUMNS = [
    { title: "Role", minor: true, cell: told(node => node.cluster.role) },
    { title: "Version", wide: true, cell: node => node.cluster.version },
];

/** All nodes, for those who may see them. */
export async function nodesTable(view, problems) {
    if (!view.has("administrator", "monitoring")) {
        return h("p", { class: "empty" }, "Viewing nodes requires the “monitoring” tag.");
    }
    const rows = await view.get(["nodes"]);
    const down = rows.filter(node => !node.running).map(node => node.name);
    const columns = [
        { title: "Name", cell: node => h("a", { href: href("nodes", node.name) }, node.name) },
        { title: "State", cell: node => state(node, problems, down) },
        ...COLUMNS,
        ...(rows.length > 1 ? CLUSTER_COLUMNS : []),
    ];
    return h("div", { class: "nodes" }, table({ caption: "Nodes", columns, rows, key: node => node.name }));
}

export function nodesPage(view) {
    const list = h("div");
    view.title("Nodes");
    view.add(card("All nodes", list));
    view.live(async () => patch(list, await nodesTable(view, (await view.get(["problems"])).problems)));
}

const MEMORY_COLUMNS = [
    { title: "Category", cell: row => row.what },
    { title: "Bytes", numeric: true, cell: row => bytes(row.bytes) },
    { title: "Limit", numeric: true, cell: row => bytes(row.limit) },
    { title: "Counts toward alarm", minor: true, cell: row => (row.counted ? "yes" : "no") },
];

function lag(of) {
    return of.messages === 0 ? "–" : `${counted(of.messages, "message")}, ${bytes(of.bytes)}, ${count(of.milliseconds)} ms`;
}

const LINK_COLUMNS = [
    { title: "Link to", cell: link => h("a", { href: href("nodes", link.name) }, link.name) },
    { title: "Not received yet", numeric: true, cell: link => lag(link.unreceived) },
    { title: "Not flushed yet", numeric: true, cell: link => lag(link.unflushed) },
    { title: "Dropped while unreachable", numeric: true, minor: true, cell: link => count(link.dropped) },
];

function memoryRows(memory) {
    return [
        { what: "Messages in queues", bytes: memory.messages, limit: memory.counted_limit, counted: true },
        { what: "Messages buffered by connections", bytes: memory.connections, limit: memory.connections_limit, counted: true },
        { what: "Java heap in use, messages included", bytes: memory.heap_used, limit: memory.total.limit },
        { what: "Java heap allocated", bytes: memory.total.allocated, limit: memory.total.limit },
        { what: "Process resident memory (RSS)", bytes: memory.total.rss },
    ];
}

function line(node, name, title, tone) {
    return { name: title, tone, points: levels(node[`${name}_details`]) };
}

export function nodePage(view) {
    const [name] = view.names;
    const [what, memory, disk, files] = [h("div"), h("div"), h("div"), h("div")];
    const [memoryPlot, diskPlot] = [h("div", { class: "plot" }), h("div", { class: "plot" })];
    const notes = view.has("administrator") ? [logCard(view, name), settingsCard(view, name)] : [];
    view.title(name);
    view.add(
        card("Node", what),
        card("Memory", memory, memoryPlot),
        card("Disk", disk, diskPlot),
        card("Files and connections", files),
        ...notes.map(part => part.element),
    );
    view.live(async () => {
        const [node, kinds, { problems }] = await Promise.all([
            view.get(["nodes", name], SPAN),
            view.get(["nodes", name, "memory"]),
            view.get(["problems"]),
        ]);
        patch(
            what,
            facts([
                ["State", state(node, problems)],
                ["Uptime", duration(node.uptime)],
                ["Version", node.applications?.[0]?.version ?? "–"],
                ["Role", node.cluster.role],
                ["Applied log index", count(node.cluster.applied_index)],
                ["Incarnation", String(node.cluster.incarnation ?? "–")],
                ["Digest of all rings", h("code", null, node.rings.digest)],
                ["OS process ID", node.os_pid],
                ["Processors", count(node.processors)],
                ["Threads", count(node.proc_used)],
                ["Plugins", h("ul", { class: "names" }, node.enabled_plugins.map(name => h("li", null, name)))],
            ]),
            node.cluster_links.length > 0 &&
                table({ caption: "Links", columns: LINK_COLUMNS, rows: node.cluster_links, key: link => link.name }),
        );
        patch(
            memory,
            facts([["Message memory / high watermark", usage(node.mem_used, node.mem_limit, bytes, node.mem_alarm)]]),
            table({ caption: "Memory by category", columns: MEMORY_COLUMNS, rows: memoryRows(kinds.memory) }),
        );
        drawLines(memoryPlot, { title: "Message memory", format: bytes, series: [line(node, "mem_used", "Messages", 0)] });
        const store = node.store;
        patch(
            disk,
            facts([
                ["Free", bytes(node.disk_free)],
                ["Free space limit", bytes(node.disk_free_limit)],
                ["Data directory", node.db_dir === "" ? "none (in memory only)" : h("code", null, node.db_dir)],
                store && ["Segment files", `${count(store.segments)}, ${bytes(store.disk_bytes)}`],
                store && ["Live data", bytes(store.live_bytes)],
                store && ["Unflushed data", bytes(store.unflushed_bytes)],
                store && ["Average flush time", `${(node.io_sync_avg_time ?? 0).toFixed(1)} ms`],
                store && ["Paged out", counted(store.messages_paged_out, "message")],
                store?.damaged_messages > 0 && ["Damaged", badge(counted(store.damaged_messages, "message"), "bad")],
            ]),
        );
        drawLines(diskPlot, { title: "Disk free", format: bytes, series: [line(node, "disk_free", "Free", 2)] });
        patch(
            files,
            facts([
                ["Open files", usage(node.fd_used, node.fd_total, count)],
                ["Connections", count(node.sockets_used)],
            ]),
        );
        await Promise.all(notes.map(part => part.update()));
    });
}

function settingsCard(view, name) {
    const list = h("div");
    const columns = [
        { title: "Key", cell: setting => h("code", null, setting.key) },
        { title: "Value", cell: setting => (setting.value === "" ? "–" : h("code", null, setting.value)) },
        { title: "Source", minor: true, cell: setting => (setting.is_set ? badge("set", "change") : "default") },
    ];
    let all = [];
    const onlySet = checkbox("Hide defaults", { checked: true, onchange: () => draw() });
    const filter = textInput({ type: "search", oninput: () => draw() });
    const draw = () =>
        patch(
            list,
            table({
                caption: "Settings",
                columns,
                rows: all.filter(
                    setting => setting.key.includes(filter.value.trim()) && (setting.is_set || !onlySet.input.checked),
                ),
                key: setting => setting.key,
                empty: all.length === 0 ? "This node is embedded in an application, which configures it." : "None.",
            }),
        );
    return {
        element: card(
            "Effective settings",
            h("div", { class: "filter", role: "search" }, field("Filter by key", filter), onlySet.element),
            list,
        ),
        // They hold until the next start.
        update: async () => {
            if (all.length === 0) {
                all = await view.get(["nodes", name, "settings"]);
                draw();
            }
        },
    };
}

function logCard(view, name) {
    const text = h("pre", { class: "log", tabindex: 0, "aria-label": "Recent log lines" });
    return {
        element: card("Log", h("p", { class: "muted" }, "Recent log lines, newest last."), text),
        update: async () => {
            const { lines } = await view.get(["nodes", name, "log"]);
            // Whoever has scrolled up reads.
            const follows = text.scrollTop + text.clientHeight >= text.scrollHeight - 8;
            patch(text, lines.length === 0 ? "No log lines yet." : lines.join("\n"));
            if (follows) {
                text.scrollTop = text.scrollHeight;
            }
        },
    };
}
