// Alarms, told on every page: publishers wait, and this is why.

import { h, patch } from "./dom.js";
import { bytes } from "./format.js";
import { clusterBanner } from "./outage.js";
import { href } from "./routes.js";

const TOLD = {
    memory: ({ value, limit }) => `Messages use ${bytes(value)} of memory; the limit is ${bytes(limit)}.`,
    disk: ({ value, limit }) => `Free disk space is ${bytes(value)}; the limit is ${bytes(limit)}.`,
};

/** Shows the alarms there are, with what is measured and what is allowed, and the nodes that are unreachable. */
export async function showAlarms(view, host) {
    const isMonitor = view.has("administrator", "monitoring");
    const [alarms, cluster] = await Promise.all([view.get(["alarms"]), isMonitor && view.get(["cluster"])]);
    patch(
        host,
        cluster && clusterBanner(cluster),
        alarms.map(alarm =>
            h(
                "p",
                { class: "banner alarm", "data-key": `${alarm.node} ${alarm.resource}` },
                // Said once: the numbers beside it go on changing.
                h("strong", { role: "alert" }, `${alarm.resource === "memory" ? "Memory" : "Disk"} alarm: publishers are blocked.`),
                " ",
                h("span", null, TOLD[alarm.resource](alarm)),
                " ",
                isMonitor && h("a", { href: href("nodes", alarm.node) }, alarm.node),
            ),
        ),
    );
}
