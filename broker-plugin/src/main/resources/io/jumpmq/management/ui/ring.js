// The ring of a consistent-hash exchange: who owns which share, what was observed, what a change would move.

import { mayWeigh } from "./access.js";
import { actionButton } from "./dialogs.js";
import { h, patch } from "./dom.js";
import { count, counted, dateTime, decimal, percent, probability, sentence, someOf } from "./format.js";
import { help } from "./help.js";
import { ignoredNotes } from "./ignored.js";
import { incomplete, ringsBanner } from "./outage.js";
import { badge, card, facts, shortTable, table, unbroken, warning } from "./parts.js";
import { problemBanner } from "./remedies.js";
import { ringReplicasCard } from "./replicas.js";
import { keyOf, ringFigure, Tones, troubleLegend } from "./ring-figure.js";
import { confirmRingChange, consentOf, outcomeOf, warningBanners, weightChanges } from "./ring-forecast.js";
import { KeyTester, ringLocation } from "./ring-keys.js";
import { lostOrderNote, waitsCard } from "./ring-order.js";
import { pinsCard } from "./ring-pins.js";
import { ChangePlan } from "./ring-plan.js";
import { isTroubled, worstProblemCell } from "./ring-problems.js";
import { retirementsCard } from "./ring-retirements.js";
import { WeightEditor } from "./ring-weights.js";
import { workersCard } from "./ring-workers.js";
import { exchangeHref, href } from "./routes.js";
import { problemName } from "./states.js";

const LIST_COLUMNS = [
    { title: "Exchange", cell: ring => h("a", { href: href("rings", ring.vhost, ring.exchange) }, ring.exchange) },
    { title: "Virtual host", minor: true, cell: ring => ring.vhost },
    { title: "Worst problem", cell: worstProblemCell },
    { title: "Backlog", numeric: true, cell: ring => (ring.messages === null ? "–" : count(ring.messages)) },
    { title: "Keys down", numeric: true, minor: true, cell: ring => (ring.down_share > 0 ? badge(percent(ring.down_share), "bad") : "none") },
    { title: "Algorithm", wide: true, cell: ring => ring.algorithm },
    { title: "Ordered", minor: true, cell: ring => (ring.ordered ? "yes" : "no") },
    { title: "Destinations", numeric: true, minor: true, cell: ring => count(ring.destinations) },
    { title: "Buckets", numeric: true, minor: true, cell: ring => count(ring.bucket_count) },
    { title: "Epoch", numeric: true, wide: true, cell: ring => String(ring.epoch) },
    { title: "Digest", wide: true, cell: ring => h("code", null, ring.digest) },
];
const HISTORY_COLUMNS = [
    { title: "Time", cell: change => dateTime(change.at) },
    { title: "User", cell: change => (change.user === "" ? "(the broker)" : change.user) },
    { title: "Epoch", numeric: true, cell: change => String(change.epoch) },
    { title: "Keys moved", numeric: true, cell: change => percent(change.moved) },
    { title: "Buckets", numeric: true, minor: true, cell: change => count(change.bucket_count) },
    { title: "Weights", cell: change => [weightChanges(change.changes), lostOrderNote(change.lost_order)] },
];
const NODE_COLUMNS = [
    { title: "Node", cell: node => h("a", { href: href("nodes", node.name) }, node.name) },
    { title: "Epoch", numeric: true, cell: node => (node.epoch === null ? "no response" : String(node.epoch)) },
    { title: "Digest", cell: node => (node.digest === null ? "–" : h("code", null, node.digest)) },
    { title: "Applied index", numeric: true, cell: node => (node.applied_index === null ? "–" : count(node.applied_index)) },
];
const AGREEMENT = {
    same: ["good", "Every node sends each key to the same queue. The counts on this page cover all nodes."],
    behind: ["change", "Not all nodes have applied the latest changes yet."],
    unknown: ["change", "Some nodes did not respond."],
    different: ["bad", "Nodes that have applied the same changes have different rings: they send keys to different queues."],
};
// The broker sends this instead of a hot key whose messages the user may not read.
const HIDDEN_KEY = "(hidden)";
const WEIGHTS_HINT = "Change a weight to preview which keys would move.";
const MAX_WARNINGS = 10;

export function ringsPage(view) {
    const list = h("div");
    const banner = h("div");
    view.title("Rings", help("ring", "destination", "bucket", "ordered ring", "epoch", "digest"));
    view.add(banner, card("Consistent-hash exchanges", list));
    view.live(async () => {
        const rings = await view.get(["rings", ...view.scope]);
        patch(banner, ringsBanner(rings));
        patch(
            list,
            table({
                caption: "Rings",
                columns: LIST_COLUMNS,
                rows: rings,
                key: ring => JSON.stringify([ring.vhost, ring.exchange]),
                empty: "No x-consistent-hash exchanges yet. Declare one on the Exchanges page.",
            }),
        );
    });
}

/** Makes the ring what it was before a change, after telling what that moves. */
async function revert(view, path, change) {
    const way = [...path, "history", String(change.epoch), "revert"];
    const question = { title: `Revert to before epoch ${change.epoch}?`, introduction: "This change and all later ones are undone.", button: "Revert" };
    const preview = await confirmRingChange(question, () => view.get(way));
    if (preview) {
        await view.finish(`Reverted: ${outcomeOf(await view.send("POST", way, { query: { if_epoch: preview.before.epoch, ...consentOf(preview) } }))}`);
    }
}

/** The broker's warnings, and a banner for each kind of problem. A warning of unroutable messages says more than their problem. */
function troubleBanners(view, ring) {
    const isTold = row => row.kind === "unroutable" && ring.warnings.some(one => one.kind === row.kind);
    const byKind = Map.groupBy(ring.problems.filter(row => row.severity !== "info" && !isTold(row)), row => row.kind);
    const warnings = ring.warnings.filter(one => !byKind.has(one.kind));
    const rowBanner = ([row, ...others]) => {
        const target = row.type === "queue" ? href("queues", row.vhost, row.name) : exchangeHref(row.vhost, row.name);
        const headline = [row.type === "queue" ? "Queue " : "Exchange ", h("a", { href: target }, row.name), `: ${problemName(row.kind)}.`];
        const more = others.length > 0 && [` The same problem affects ${someOf(others.map(one => one.name))}: see the `, h("a", { href: href("overview") }, "Overview"), "."];
        return problemBanner(view, row, headline, more);
    };
    return [
        warningBanners(warnings.slice(0, MAX_WARNINGS)),
        warnings.length > MAX_WARNINGS && warning("more", "More warnings:", "The command “jumpmq ring show” lists them."),
        [...byKind.values()].map(rowBanner),
        ring.incomplete.length > 0 && warning("gaps", "The ring's state is not fully known.", ring.incomplete.map(sentence).join(" ")),
    ];
}

const VERDICTS = {
    uniform: ["good", "The key distribution matches the weights, within random variation."],
    "not uniform": ["change", "The key distribution differs significantly from the weights."],
    "too few keys": ["plain", "Too few distinct keys have been seen to test the distribution."],
};

function testResult({ verdict: found, alpha }) {
    const text = { "uniform": `passes: at least ${alpha}`, "not uniform": `fails: below ${alpha}` }[found];
    return text && h("small", null, ` (${text})`);
}

function verdict(u) {
    const [kind, text] = VERDICTS[u.verdict] ?? ["plain", ""];
    const isHealthy = u.down_share === 0 && u.load.verdict === "even" && !isTroubled(u);
    return [
        h("p", { class: "verdict" }, badge(u.verdict, kind === "good" && !isHealthy ? "plain" : kind), " ", text),
        u.load.verdict === "uneven" &&
            h(
                "p",
                { class: "verdict" },
                badge("uneven load", "change"),
                ` ${u.load.busiest} gets ${percent(u.load.share)} of the messages, ${decimal(u.load.ratio)} times its share. See the hot keys.`,
            ),
        u.down_share > 0 &&
            h("p", { class: "verdict" }, badge("down", "bad"), ` ${percent(u.down_share)} of the keys reach no queue, though they count as routed.`),
        incomplete(u.unanswered_nodes),
        facts([
            ["p-value", [probability(u.p_value), testResult(u)]],
            ["Chi-squared", u.chi_squared === null ? "–" : `${decimal(u.chi_squared)}, ${counted(u.degrees_of_freedom, "degree")} of freedom`],
            ["Cramér's V", decimal(u.cramers_v, 4)],
            ["Max-to-mean ratio", decimal(u.max_to_mean, 3)],
            ["Distinct keys", `about ${count(u.distinct_keys)}; sampled: ${count(u.sampled_keys)}`],
            ["Messages in this epoch", `${count(u.routed)} routed, ${count(u.unroutable)} unroutable`],
        ]),
    ];
}

/** What the ring is on each node; nothing for a node on its own. */
function agreement({ verdict: found, nodes }) {
    if (nodes.length === 1) {
        return null;
    }
    const [kind, text] = AGREEMENT[found];
    return card(
        "Nodes",
        h("p", { class: "verdict" }, badge(found, kind), " ", text),
        table({ caption: "The ring on each node", columns: NODE_COLUMNS, rows: nodes, key: node => node.name }),
    );
}

export function ringPage(view) {
    const [vhost, exchange] = view.names;
    const path = ["rings", vhost, exchange];
    const tones = new Tones();
    const state = { ring: null, marked: null, located: null };
    const identity = h("span", { class: "muted" });
    const banners = h("div", { class: "banners" });
    const figure = h("div", { class: "figure" });
    const judged = h("div");
    const nodes = h("div");
    const replicas = h("div");
    const retirements = h("div");
    const pins = h("div");
    const workers = h("div");
    const hot = h("div");
    const history = h("div");

    const draw = () => {
        if (state.ring !== null) {
            const planned = plan.preview?.destinations ?? null;
            const { bucket_count, epoch } = state.ring;
            const summary = [count(bucket_count), bucket_count === 1 ? "bucket" : "buckets", `epoch ${epoch}`];
            patch(
                figure,
                ringFigure({ ...state, tones, planned, mark, summary }),
                troubleLegend(state.ring),
                h("p", { class: "muted" }, planned ? "Outer: now. Inner: after the change." : "Hover over a queue to see its buckets."),
            );
        }
    };
    const mark = marked => {
        state.marked = marked;
        editor.mark(marked);
        draw();
    };
    const plan = new ChangePlan(view, path, tones, { changed: draw, reset: () => editor.reset() });
    const editor = new WeightEditor(view, path, tones, plan, mark);
    const tester = new KeyTester(view, path, found => ringLocation(found, state.ring?.hash_on ?? "key"), found => {
        state.located = found?.bucket ?? null;
        draw();
    });
    const hotColumns = [
        { title: "Key", cell: key => unbroken(key.key, h("code", null, key.key)) },
        { title: "Share of messages", numeric: true, cell: key => percent(key.share) },
        { title: "Destination", cell: key => key.destination ?? "(unroutable)" },
        { title: "Actions", cell: key => key.key !== HIDDEN_KEY && actionButton("Locate", () => tester.locate(key.key)) },
    ];

    const historyColumns = [
        ...HISTORY_COLUMNS,
        { title: "Actions", cell: change => change.changes.every(one => mayWeigh(vhost, exchange, one.destination)) && actionButton("Revert…", () => revert(view, path, change), { label: `Revert to before epoch ${change.epoch}` }) },
    ];

    view.title(exchange, identity, h("a", { class: "button", href: exchangeHref(vhost, exchange) }, "View exchange"));
    view.add(
        banners,
        h(
            "div",
            { class: "ring-page" },
            card("Ring", help("ring", "key", "bucket", "epoch", "digest", "ordered ring"), figure),
            card("Weights and shares", help("destination", "weight", "pin"), mayWeigh(vhost, exchange, null) && h("p", { class: "muted" }, WEIGHTS_HINT), editor.element),
            plan.element,
            h(
                "div",
                { class: "stack" },
                plan.details,
                workers,
                pins,
                retirements,
                card("Uniformity", help("p-value"), judged),
                h("div", { class: "columns" }, card("Where does a key go?", tester.element), card("Hot keys", help("hot key"), hot)),
            ),
        ),
        replicas,
        nodes,
        card("Change history", history),
    );
    view.live(async () => {
        const [ring, views] = await Promise.all([view.get(path), view.get([...path, "nodes"])]);
        const another = state.ring?.epoch !== ring.epoch;
        const outageChanged = state.ring?.down_share !== ring.down_share;
        const orderChanged = JSON.stringify(state.ring?.lost_order) !== JSON.stringify(ring.lost_order);
        state.ring = ring;
        ring.destinations.forEach(destination => tones.of(keyOf(destination)));
        patch(banners, troubleBanners(view, ring), ignoredNotes(ring), waitsCard(view, ring));
        patch(replicas, ringReplicasCard(vhost, ring));
        patch(retirements, retirementsCard(view, ring));
        patch(pins, pinsCard(view, ring));
        patch(workers, workersCard(ring));
        editor.show(ring);
        draw();
        patch(
            identity,
            `${vhost} · ${ring.algorithm} · hashes the ${ring.hash_on} · epoch ${ring.epoch} · digest `,
            h("code", null, ring.digest),
            ring.ordered && " · ordered",
            ring.seed > 0 && ` · seed ${ring.seed}`,
        );
        patch(judged, verdict(ring));
        patch(nodes, agreement(views));
        patch(
            hot,
            incomplete(ring.unanswered_nodes),
            table({
                caption: "Hot keys",
                columns: hotColumns,
                rows: ring.hot_keys,
                key: key => key.hash,
                empty: "No key has a large share of the messages.",
            }),
        );
        if (another || orderChanged) {
            const changes = await view.get([...path, "history"]);
            patch(history, shortTable({ caption: "Change history", columns: historyColumns, rows: changes, key: c => c.epoch }));
        }
        if (another || outageChanged) {
            await tester.refresh();
        }
    });
}
