// The members of an elastic queue: their shares of keys and messages, their backlogs, hand-overs and hot keys.

import { comparison, swatch } from "./charts.js";
import { shownClient } from "./clients.js";
import { h, patch } from "./dom.js";
import { count, counted, duration, percent } from "./format.js";
import { folded } from "./forms.js";
import { help, helpFor } from "./help.js";
import { memberWeightForm } from "./member-weights.js";
import { shownKey } from "./messages.js";
import { badge, card, facts, shortTable, table, unbroken, warning } from "./parts.js";
import { keyOf, ringFigure, Tones } from "./ring-figure.js";
import { KeyTester } from "./ring-keys.js";
import { href } from "./routes.js";
import { problemBadge } from "./states.js";

const STATES = { active: "good", absent: "change", hanging: "change" };
const MOST_ROWS = 200;
const MOST_HAND_OVERS = 10;
const UNAVAILABLE = 503;
const BALANCES = {
    keys: "Balance: keys. If loads stay uneven, set the policy key balance to auto.",
    auto: "Balance: auto. Buckets move away from a member that falls behind.",
    load: "Balance: load. Buckets move until the loads follow the weights.",
    free: "Balance: free. Buckets have no owners, and faster consumers take more.",
};

const asDestination = member => ({ destination: member.id, destination_type: "member", weight: member.buckets, share: member.share });
const keyName = ({ key }) => (key === "" ? "(none)" : unbroken(key, h("code", null, key)));
const keyOfMember = id => keyOf(asDestination({ id }));

/** A member's buckets are scattered among thousands of others, so the drawing shows them as one arc. */
function asRing({ members, bucket_count }) {
    const owners = members.filter(member => member.buckets > 0);
    return {
        bucket_count: owners.length === 0 ? 0 : bucket_count,
        destinations: owners.map(asDestination),
        buckets: owners.map((member, index) => [index, member.buckets]),
    };
}

/** A bucket by the key that stands for it. There is none if its messages are on disk, or the user may not read them. */
const bucketName = row => (typeof row.hex === "string" ? shownKey(row) : h("span", { class: "muted" }, `a key in bucket ${row.bucket}`));

function skewWarning({ skewed, hash_on, messages_without_key, verdict }) {
    return (
        skewed &&
        verdict?.kind !== "no_key" &&
        warning(
            "skewed",
            "Nearly all messages fall into one bucket.",
            `One consumer gets them all, however many there are. The key is the ${hash_on}`,
            messages_without_key > 0 ? `, and ${counted(messages_without_key, "message")} had none.` : ": check that publishers vary it.",
            help("key", "bucket"),
        )
    );
}

/** A member without buckets is not idle while it holds deliveries: the new owners of its buckets wait for them. */
function stateBadge({ state, messages_unacknowledged: unacknowledged }) {
    return state === "standby" && unacknowledged > 0 ? badge("hand-over", "change") : badge(state, STATES[state]);
}

/**
 * The column with a member's or a line's share of the ready messages. Its own count is from another moment than the queue's, and
 * would seem to contradict it.
 */
function backlogColumn({ members, longest_lines: lines }, readyInQueue) {
    const sum = rows => rows.reduce((total, row) => total + row.messages_ready, 0);
    const ready = Math.max(1, sum(members) || readyInQueue, sum(lines));
    return { title: "Backlog", numeric: true, cell: row => percent(row.messages_ready / ready) };
}

/** The part of a queue's page that only an elastic queue has. */
export class ElasticMembers {
    #view;
    #path;
    #tones = new Tones();
    #queue = null;
    #marked = null;
    #figure = h("div", { class: "figure" });
    #members = h("div");
    #shares = card("Shares of the keys", help("key", "bucket"), this.#figure);
    #hotKeys = h("div");
    #handOvers = h("div");
    #lines = h("div");
    #linesCard = card("Longest lines", help("line", "bucket", "owner"), this.#lines);
    #hotKeysCard = card("Hot keys", help("hot key", "owner"), this.#hotKeys);
    banner = h("div", { class: "banners" });
    element = h("div", { class: "elastic" });

    constructor(view, vhost, name) {
        this.#view = view;
        this.#path = ["queues", vhost, name, "members"];
        const tester = new KeyTester(view, this.#path, found => this.#location(found), found => this.#mark(found?.owner ? keyOfMember(found.owner) : null));
        const assignment = folded(
            "Shares, hand-overs and where a key goes",
            h("div", { class: "members" }, this.#shares, card("Where does a key go?", tester.element)),
            card("Hand-overs that wait", help("hand-over", "owner", "holder", "settle"), this.#handOvers),
        );
        const weights = view.may("read", "write") && folded("Set a member’s weight", memberWeightForm(view, this.#path, () => this.#queue.weights));
        const terms = help("member", "bucket", "weight", "balance", "delivery window", "standby", "absent", "hand-over");
        this.element.append(card("Members", terms, this.#members, weights, assignment), h("div", { class: "columns" }, this.#linesCard, this.#hotKeysCard));
        this.element.hidden = true;
    }

    /**
     * Shows the members as they are now, and returns their document, with the `connection` of the verdict's member.
     * Shows nothing and returns null if there is no document.
     *
     * @param members see {@link fetch}
     * @param queue the queue's document
     * @param holders the members that hold the message of a stuck key
     */
    show(members, queue, holders) {
        this.#queue = members;
        this.element.hidden = this.#queue === null;
        if (this.#queue === null) {
            this.banner.replaceChildren();
            return null;
        }
        // A consumer that hangs looks like one that waits for a batch, and the advice on the hang covers both.
        const warnings = queue.problem === "hanging" ? [] : this.#queue.warnings;
        patch(this.banner, skewWarning(this.#queue), warnings?.map(text => warning(text, "A consumer limits throughput.", text, helpFor(text))));
        this.#shares.hidden = this.#queue.balance === "free";
        this.#linesCard.hidden = this.#queue.longest_lines.length === 0;
        this.#hotKeysCard.hidden = this.#queue.hot_keys.length === 0;
        const backlog = backlogColumn(this.#queue, queue.messages_ready);
        const hanging = member => queue.problem === "hanging" && holders.includes(member.id) && problemBadge(queue.problem, queue.problem_severity);
        this.#drawMembers(backlog, hanging);
        this.#drawFigure();
        this.#drawBuckets(backlog);
        this.#drawHotKeys();
        const cause = this.#queue.members.find(member => member.id === this.#queue.verdict?.member);
        return { ...this.#queue, connection: cause?.connection };
    }

    /** Resolves to the document of the members, or to null if the queue has no leader. */
    fetch() {
        // While the queue changes its leader, the rest of its page is still valid.
        return this.#view.getOr(this.#path, {}, error => (error.status === UNAVAILABLE ? null : Promise.reject(error)));
    }

    #mark(key) {
        this.#marked = key;
        if (this.#queue !== null) {
            this.#drawFigure();
        }
    }

    #name(id) {
        return id === null ? "–" : unbroken(id, [swatch(this.#tones.of(keyOfMember(id))), id]);
    }

    #link({ id, connection }) {
        return connection ? h("a", { href: href("connections", connection) }, this.#name(id)) : this.#name(id);
    }

    #drawFigure() {
        const ring = asRing(this.#queue);
        patch(
            this.#figure,
            ringFigure({
                ring,
                tones: this.#tones,
                planned: null,
                marked: this.#marked,
                mark: key => this.#mark(key),
                located: null,
                summary: [count(ring.destinations.length), ring.destinations.length === 1 ? "member" : "members", counted(this.#queue.bucket_count, "bucket")],
            }),
            h("p", { class: "muted" }, `The key is the ${this.#queue.hash_on}.`),
        );
    }

    #drawMembers(backlog, hanging) {
        const { members, weights, balance } = this.#queue;
        const scale = 1.05 * Math.max(0.001, ...members.map(member => Math.max(member.load, member.target_load)));
        const load = member => [
            percent(member.load),
            h("small", null, ` / ${percent(member.target_load)}`),
            member.target_load > 0 &&
                comparison(member.target_load, member.load, scale, this.#tones.of(keyOfMember(member.id))),
        ];
        const columns = [
            { title: "Member", cell: member => this.#link(member) },
            {
                title: "State",
                cell: member => [
                    hanging(member) || stateBadge(member),
                    member.consumer_tags.length > 1 && h("small", null, ` (+${member.consumer_tags.length - 1} standby)`),
                ],
            },
            {
                title: "Weight",
                numeric: true,
                minor: true,
                cell: member => [member.weight < 1 ? String(member.weight) : count(member.weight), Object.hasOwn(weights, member.id) && h("small", null, " (operator)")],
            },
            backlog,
            { title: "Unacked", numeric: true, minor: true, cell: member => count(member.messages_unacknowledged) },
            { title: "Oldest", numeric: true, cell: member => duration(member.oldest_milliseconds) },
            { title: "Keys", numeric: true, minor: true, cell: member => percent(balance === "free" ? null : member.share) },
            { title: "Load / target", numeric: true, cell: load },
            members.some(member => member.connection) && { title: "Connection", cell: member => shownClient(member) ?? "–" },
        ].filter(Boolean);
        patch(
            this.#members,
            shortTable({ caption: "Members", columns, rows: members.slice(0, MOST_ROWS), empty: "No consumers. Messages wait until one subscribes." }),
            members.length > MOST_ROWS && h("p", { class: "muted" }, `${count(members.length - MOST_ROWS)} more are listed by “jumpmq queues members”.`),
            h("p", { class: "muted" }, "Backlog is the share of the ready messages, and load that of the recent ones. ", BALANCES[balance]),
        );
    }

    #drawHotKeys() {
        patch(
            this.#hotKeys,
            shortTable({
                caption: "Hot keys",
                columns: [
                    { title: "Key", cell: hot => keyName(hot) },
                    { title: "Owner", cell: hot => this.#name(hot.owner) },
                    { title: "Messages", numeric: true, cell: hot => percent(hot.share) },
                ],
                rows: this.#queue.hot_keys,
            }),
        );
    }

    #drawBuckets(backlog) {
        const { hand_overs, buckets_waiting, longest_lines } = this.#queue;
        const key = { title: "Key", cell: bucketName };
        const owner = { title: "Owner", cell: row => this.#name(row.owner) };
        patch(
            this.#handOvers,
            buckets_waiting > 0 &&
                h(
                    "p",
                    { class: "muted" },
                    `Buckets that wait: ${count(buckets_waiting)}. A new owner starts when the holder has settled its deliveries.`,
                    buckets_waiting > MOST_HAND_OVERS && ` These ${MOST_HAND_OVERS} have waited longest.`,
                ),
            table({
                caption: "Hand-overs that wait",
                columns: [
                    key,
                    { title: "Holder", cell: row => this.#name(row.holder) },
                    owner,
                    { title: "Waited", numeric: true, cell: row => duration(row.waited_milliseconds) },
                ],
                rows: hand_overs.slice(0, MOST_HAND_OVERS),
                key: row => row.bucket,
            }),
        );
        patch(
            this.#lines,
            shortTable({
                caption: "Longest lines",
                columns: [key, owner, backlog],
                rows: longest_lines,
                key: row => row.bucket,
            }),
            h("p", { class: "muted" }, "Each line is named by its largest key, and also counts the other keys of its bucket."),
        );
    }

    #location(found) {
        return facts([
            ["Key", h("code", null, found.key)],
            ["Bucket", h("b", { class: "bucket" }, String(found.bucket))],
            ["Owner", this.#name(found.owner)],
            ["Holder", this.#name(found.holder)],
            ["Ready in its bucket", count(found.messages_ready)],
        ]);
    }
}
