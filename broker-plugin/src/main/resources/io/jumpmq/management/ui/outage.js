// Shows outages: badges for the states of queues, and banners for the list of rings and the cluster.

import { h } from "./dom.js";
import { percent, someOf } from "./format.js";
import { badge } from "./parts.js";
import { href } from "./routes.js";

const KINDS = { running: "good", down: "bad", stopped: "bad", paused: "plain" };

export const isDown = item => item.state === "down";

/** The state of a queue, or of a ring's destination. */
export function stateBadge(state) {
    return badge(state, KINDS[state] ?? "change");
}

/** A red banner. Screen readers announce the headline only: the details change with every refresh. */
export function outageBanner(key, headline, ...details) {
    return h("p", { class: "banner critical", "data-key": key }, h("strong", { role: "alert" }, headline), " ", details);
}

/** One banner for all rings in a list that route keys to destinations that are down. */
export function ringsBanner(rings) {
    const worst = rings.filter(ring => ring.down_share > 0).sort((a, b) => b.down_share - a.down_share);
    const shares = worst.map(ring => `${percent(ring.down_share)} on ${ring.exchange}`);
    const target = worst.length === 1 ? href("rings", worst[0].vhost, worst[0].exchange) : href("rings");
    return worst.length > 0 && outageBanner("rings", "Keys are down:", h("a", { href: target }, someOf(shares)));
}

/** A banner if the node that serves the pages cannot reach other nodes. */
export function clusterBanner(cluster) {
    const names = cluster.nodes.filter(node => !node.reachable).map(node => node.name);
    const [subject, their] = names.length === 1 ? [`Node ${names[0]} is`, "Its"] : [`Nodes ${names.join(", ")} are`, "Their"];
    return (
        names.length > 0 &&
        outageBanner(
            "cluster",
            `${subject} unreachable.`,
            `${their} classic queues are down; lists and totals exclude ${their.toLowerCase()} clients and messages.`,
            !cluster.quorum && " There is no quorum: declarations and other changes are refused.",
        )
    );
}

/** A banner if routers are down. */
export function routersBanner(routers) {
    const names = routers.filter(isDown).map(router => router.name);
    return (
        names.length > 0 &&
        outageBanner(
            "routers",
            names.length === 1 ? `Router ${names[0]} is down.` : `Routers ${someOf(names)} are down.`,
            "Check the process and its network. ",
            h("a", { href: href("routers") }, "All routers"),
        )
    );
}

/** Says which nodes and routers are missing from the counts beside it. */
export function incomplete(unanswered) {
    return unanswered.length > 0 && h("p", { class: "verdict problem" }, `No response from ${someOf(unanswered)}: not counted.`);
}
