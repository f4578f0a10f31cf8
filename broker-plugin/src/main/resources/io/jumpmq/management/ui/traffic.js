// The charts of messages and bytes that the overview, virtual hosts, queues, exchanges, connections and channels share.

import { drawLines, growth, levels, spanChoice } from "./charts.js";
import { h } from "./dom.js";
import { byteRate, count, rate } from "./format.js";

/** The label and the colour number of each message counter's line. */
const COUNTERS = {
    publish: ["Published", 0],
    confirm: ["Confirmed", 1],
    deliver_get: ["Deliver/get", 2],
    ack: ["Acknowledged", 3],
    redeliver: ["Redelivered", 4],
    drop_unroutable: ["Unroutable, dropped", 5],
    fail: ["Failed attempts", 1],
    give_up: ["Messages given up", 3],
    publish_in: ["In", 0],
    publish_out: ["Out", 1],
};

/** The chart of these counters in an object's `message_stats`. */
export function messageRates(...counters) {
    return {
        title: "Message rates",
        format: rate,
        series: ({ message_stats: stats }) =>
            counters.map(counter => ({ name: COUNTERS[counter][0], tone: COUNTERS[counter][1], points: growth(stats?.[`${counter}_details`]) })),
    };
}

export const FAILURES = { ...messageRates("fail", "give_up"), title: "Failures" };

export const CHANNEL_RATES = messageRates("publish", "confirm", "deliver_get", "ack", "redeliver", "drop_unroutable");

export const QUEUED_MESSAGES = {
    title: "Queued messages",
    format: count,
    series: object => [
        { name: "Ready", tone: 0, points: levels(object.messages_ready_details), now: object.messages_ready },
        { name: "Unacknowledged", tone: 1, points: levels(object.messages_unacknowledged_details), now: object.messages_unacknowledged },
        { name: "Total", tone: 9, points: levels(object.messages_details), now: object.messages, isArea: true },
    ],
};

export const DATA_RATES = {
    title: "Data rates",
    format: byteRate,
    series: object => [
        { name: "From client", tone: 0, points: growth(object.recv_oct_details) },
        { name: "To client", tone: 1, points: growth(object.send_oct_details) },
    ],
};

/** A card of charts with a choice of their time range. Request an object with `query()`, and pass it to `draw`. */
export function chartsCard(view, ...charts) {
    const span = spanChoice(() => view.refresh());
    const plots = charts.map(() => h("div", { class: "plot" }));
    return {
        element: h("div", { class: "card" }, span.element, h("div", { class: "columns plots" }, plots)),
        query: span.query,
        draw: object => charts.forEach((chart, i) => drawLines(plots[i], { ...chart, series: chart.series(object) })),
    };
}
