// Where one key goes, and why.

import { h, patch } from "./dom.js";
import { count, counted } from "./format.js";
import { field, textInput } from "./forms.js";
import { attempt } from "./notices.js";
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

    constructor(view, path, describe, located) {
        this.#view = view;
        this.#path = path;
        this.#describe = describe;
        this.#located = located;
        this.result = h("div", { class: "located", role: "status" });
        this.input = textInput({ required: true, placeholder: "order-42" });
        this.element = h(
            "div",
            null,
            h(
                "form",
                {
                    class: "inline",
                    onsubmit: event => {
                        event.preventDefault();
                        attempt(() => this.locate(this.input.value));
                    },
                },
                field("Key", this.input),
                h("button", { class: "primary" }, "Locate"),
            ),
            this.result,
        );
    }

    /** Asks where a key goes. */
    async locate(key) {
        this.input.value = key;
        this.#key = key;
        await this.#ask();
    }

    /** The ring is another one: so may be the answer. */
    async ringChanged() {
        if (this.#key !== null) {
            await this.#ask();
        }
    }

    async #ask() {
        const key = this.#key;
        let found;
        try {
            found = await this.#view.get([...this.#path, "locate"], { key });
        } catch (error) {
            if (error.status !== 404) {
                throw error;
            }
            patch(this.result, h("p", { class: "empty" }, error.message));
            this.#located(null);
            return;
        }
        patch(this.result, this.#describe(found));
        this.#located(found);
    }
}
