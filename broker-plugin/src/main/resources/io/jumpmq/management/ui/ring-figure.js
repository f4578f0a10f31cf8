// The ring, drawn: every bucket a sector in its destination's colour. A destination in trouble is hatched, and has a sign.

import { h, svg } from "./dom.js";
import { count, counted, percent, shortened } from "./format.js";
import { isDown } from "./outage.js";
import { troubleOf } from "./ring-problems.js";
import { problemName } from "./states.js";

// A ring of more runs than this is sampled, so that a million buckets draw as fast as ten.
const CELLS = 720;
const OUTER = 150;
const INNER = 112;
const PLANNED_OUTER = 106;
const PLANNED_INNER = 92;
const SIGN_RADIUS = 11;
const MAX_NAMED = 2;

/** As many as tones.css has. */
const COLOURS = 48;

/** Colours, given to destinations in the order in which they appear, and kept. Beyond the last they begin again. */
export class Tones {
    #given = new Map();

    of(key) {
        if (!this.#given.has(key)) {
            this.#given.set(key, this.#given.size % COLOURS);
        }
        return this.#given.get(key);
    }
}

/** What distinguishes a destination: an exchange may be called like a queue. */
export function keyOf({ destination, destination_type }) {
    return JSON.stringify([destination_type, destination]);
}

function point(radius, turn) {
    const angle = (turn - 0.25) * 2 * Math.PI;
    return `${(radius * Math.cos(angle)).toFixed(2)} ${(radius * Math.sin(angle)).toFixed(2)}`;
}

/** A sector between two radii; turns from 0 to 1, clockwise from the top. */
function sector(from, to, outer, inner) {
    if (to - from > 0.5) {
        // An arc of a full turn has no length: two halves do.
        const middle = (from + to) / 2;
        return sector(from, middle, outer, inner) + sector(middle, to, outer, inner);
    }
    return (
        `M${point(outer, from)}A${outer} ${outer} 0 0 1 ${point(outer, to)}` +
        `L${point(inner, to)}A${inner} ${inner} 0 0 0 ${point(inner, from)}Z`
    );
}

/** `[owner, from, to]` around the ring. */
function runs(ring) {
    const total = ring.bucket_count;
    if (ring.buckets.length <= CELLS) {
        let at = 0;
        return ring.buckets.map(([owner, length]) => [owner, at / total, (at += length) / total]);
    }
    const cells = [];
    let run = 0;
    let end = ring.buckets[0][1];
    for (let cell = 0; cell < CELLS; cell++) {
        const middle = Math.floor(((cell + 0.5) / CELLS) * total);
        while (end <= middle) {
            run++;
            end += ring.buckets[run][1];
        }
        const owner = ring.buckets[run][0];
        const last = cells.at(-1);
        if (last?.[0] === owner) {
            last[2] = (cell + 1) / CELLS;
        } else {
            cells.push([owner, cell / CELLS, (cell + 1) / CELLS]);
        }
    }
    return cells;
}

function path(tone, key, shape, { marked, mark, thin, plan, down }) {
    const dim = marked !== null && marked !== key;
    return svg("path", {
        onpointerenter: () => mark(key),
        onpointerleave: () => mark(null),
        "data-key": plan ? `plan ${key}` : key,
        class: `sector tone-${tone} ${thin ? "thin" : ""} ${dim ? "dim" : ""} ${plan ? "plan" : ""} ${down ? "down" : ""}`,
        d: shape,
    });
}

const troubleName = destination => (isDown(destination) ? "down" : problemName(troubleOf(destination).kind));

/** The destinations that are in trouble, the critical ones first. */
function troubled(ring) {
    const withSeverity = severity => ring.destinations.filter(destination => troubleOf(destination)?.severity === severity);
    return [...withSeverity("critical"), ...withSeverity("warning")];
}

function hatching() {
    const pattern = { id: "hatching", width: 8, height: 8, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" };
    return svg("defs", { "data-key": "hatching" }, svg("pattern", pattern, svg("rect", { class: "hatch", width: 4, height: 8 })));
}

/** The hatching of a destination's sectors, and an exclamation mark on the longest of them. */
function troubleMark(destination, shape, ownRuns) {
    const [, from, to] = ownRuns.reduce((longest, run) => (run[2] - run[1] > longest[2] - longest[1] ? run : longest));
    return svg(
        "g",
        { "data-key": `trouble ${keyOf(destination)}`, class: `trouble ${troubleOf(destination).severity}` },
        !isDown(destination) && svg("path", { d: shape, fill: "url(#hatching)" }),
        svg(
            "g",
            { class: "sign", transform: `translate(${point((OUTER + INNER) / 2, (from + to) / 2)})` },
            svg("circle", { r: SIGN_RADIUS }),
            svg("path", { d: "M0 -5V1M0 5.5V5.6" }),
        ),
    );
}

/** Names the destinations that {@link ringFigure} marks. */
export function troubleLegend(ring) {
    const all = troubled(ring);
    const entry = destination =>
        h("li", { class: troubleOf(destination).severity }, h("b", { "aria-hidden": "true" }, "! "), `${shortened(destination.destination, 24)}: ${troubleName(destination)}`);
    return (
        all.length > 0 &&
        h(
            "ul",
            { class: "troubles", "data-key": "troubles" },
            all.slice(0, MAX_NAMED).map(entry),
            all.length > MAX_NAMED && h("li", null, `and ${count(all.length - MAX_NAMED)} more`),
        )
    );
}

/**
 * Draws a ring.
 *
 * @param planned shares after a change that is not yet made: an inner ring; or null
 * @param marked the key of the destination to tell more about, or null
 * @param mark called with the key of the one that is pointed at, or null
 * @param located the bucket to point at, or null
 * @param summary the three lines in the middle while no destination is marked
 */
export function ringFigure({ ring, tones, planned, marked, mark, located, summary }) {
    const all = runs(ring);
    const shapes = new Map();
    for (const [owner, from, to] of all) {
        const key = keyOf(ring.destinations[owner]);
        shapes.set(key, (shapes.get(key) ?? "") + sector(from, to, OUTER, INNER));
    }
    const down = new Set(ring.destinations.filter(isDown).map(keyOf));
    const thin = all.length > 180;
    let at = 0;
    const plan = (planned ?? [])
        .filter(destination => destination.share_after > 0)
        .map(destination => {
            const key = keyOf(destination);
            const shape = sector(at, (at += destination.share_after), PLANNED_OUTER, PLANNED_INNER);
            return path(tones.of(key), key, shape, { marked, mark, thin: true, plan: true });
        });
    const focus = ring.destinations.find(destination => keyOf(destination) === marked);
    const lines = focus
        ? [percent(focus.share), shortened(focus.destination, 18), `${count(focus.weight)} of ${counted(ring.bucket_count, "bucket")}`]
        : summary;
    const label =
        `Ring of ${ring.bucket_count} buckets: ` +
        ring.destinations.slice(0, 20).map(d => `${d.destination} ${percent(d.share)}${troubleOf(d) ? ` (${troubleName(d)})` : ""}`).join(", ");
    const runsByKey = Map.groupBy(all, ([owner]) => keyOf(ring.destinations[owner]));
    // In a sampled ring, a destination with few buckets may have no sector.
    const marks = troubled(ring)
        .filter(destination => shapes.has(keyOf(destination)))
        .map(destination => troubleMark(destination, shapes.get(keyOf(destination)), runsByKey.get(keyOf(destination))));
    return svg(
        "svg",
        { class: "ring", viewBox: "-175 -175 350 350", role: "img", "aria-label": label },
        ring.bucket_count === 0 && svg("circle", { class: "vacant", r: (OUTER + INNER) / 2 }),
        [...shapes].map(([key, shape]) => path(tones.of(key), key, shape, { marked, mark, thin, down: down.has(key) })),
        marks.length > 0 && [hatching(), ...marks],
        plan,
        located !== null && located < ring.bucket_count && pointer((located + 0.5) / ring.bucket_count),
        lines.map((line, i) => svg("text", { class: `center line-${i}`, y: [-4, 22, 44][i], "text-anchor": "middle" }, line)),
    );
}

function pointer(turn) {
    return svg("path", {
        "data-key": "pointer",
        class: "pointer",
        d: `M${point(OUTER + 3, turn)}L${point(OUTER + 18, turn - 0.012)}L${point(OUTER + 18, turn + 0.012)}Z`,
    });
}
