// Where one key goes, and why.

import { h, patch } from "./dom.js";
import { count, counted } from "./format.js";
import { field, form, textInput } from "./forms.js";
import { stateBadge } from "./outage.js";
import { facts } from "./parts.js";

const CHOICE = {
    jump: "the jump consistent hash of Lamping and Veach",
    "jump-back": "JumpBackHash",
    rabbitmq: "RabbitMQ's variant of jump consistent hash",
};
const HASH = { jump: "XXH3, 64 bits", "jump-back": "XXH3, 64 bits", rabbitmq: "Erlang's phash2" };

/** Where a ring sends a key, and how it comes to that. */
export function ringLocation(found, hashOn) {
    return [
        facts([
            [`Input (${hashOn})`, h("code", null, found.key)],
            ["Hash", h("code", { class: "hash" }, found.hash)],
            [`Position among ${counted(found.bucket_count, "bucket")}`, h("b", { class: "bucket" }, `bucket ${found.bucket}`)],
            ["Destination", h("b", { class: "destination" }, found.destination)],
            ["State", [stateBadge(found.state), found.node && `on ${found.node}`]],
        ]),
        h(
            "p",
            { class: "muted" },
            `The hash function is ${HASH[found.algorithm] ?? found.algorithm}; ` +
                `the bucket is chosen by ${CHOICE[found.algorithm] ?? found.algorithm} among buckets 0 to ` +
                `${count(found.bucket_count - 1)} of epoch ${found.epoch}. The key keeps this destination until the ring changes.`,
        ),
    ];
}

/**
 * The key tester.
 *
 * @param describe turns the broker's answer into elements
 * @param located called with that answer, or null
 */
export class KeyTester {
    #view;
    #path;
    #describe;
    #located;
    #key = null;
    #input = textInput({ required: true, placeholder: "order-42" });
    #result = h("div", { class: "located", role: "status" });

    constructor(view, path, describe, located) {
        this.#view = view;
        this.#path = path;
        this.#describe = describe;
        this.#located = located;
        const search = form({ button: "Locate", fields: field("Key", this.#input), submit: () => this.locate(this.#input.value), isInline: true });
        this.element = h("div", null, search, this.#result);
    }

    /** Asks where a key goes. */
    async locate(key) {
        this.#input.value = key;
        this.#key = key;
        await this.refresh();
    }

    /** Asks again for the last key, whose place may have changed. */
    async refresh() {
        if (this.#key !== null) {
            const missing = error => (error.status === 404 ? { error } : Promise.reject(error));
            const found = await this.#view.getOr([...this.#path, "locate"], { key: this.#key }, missing);
            patch(this.#result, found.error ? h("p", { class: "empty" }, found.error.message) : this.#describe(found));
            this.#located(found.error ? null : found);
        }
    }
}
