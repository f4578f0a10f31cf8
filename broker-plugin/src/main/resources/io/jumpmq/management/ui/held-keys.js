// Which stuck keys may be healthy, because their messages only wait in the prefetch of a consumer that hangs on another.

const STORED = "jumpmq.skipped";

/** A skip frees its key's next message, and a plain queue's next message has an age only from the next review on. */
const AFTER_SKIP_MILLIS = 10_000;

export const WAITING_ADVICE = "A consumer with one handler does not begin the messages behind the one that hangs, even after a skip. Restart that consumer.";

/** Whether a consumer holds the row's message, which is not known to fail. */
export const isHeld = row => Boolean(row.holder) && ["unacknowledged", "paused"].includes(row.state);

/** The held messages of one queue. A row is a stuck key as the API lists it. */
export class HeldKeys {
    #queue;

    constructor(vhost, name) {
        this.#queue = [vhost, name];
    }

    /** Notes that a row's message was skipped. That does not free a handler which hangs on it. */
    skipped(row) {
        if (row.holder) {
            sessionStorage.setItem(this.#storedAs(row), Date.now());
        }
    }

    /**
     * Whether a row's message may only wait for its turn. A consumer has surely begun only the first message that it holds.
     *
     * @param oldestFirst the queue's stuck keys, whatever is searched
     */
    mayOnlyWait(row, oldestFirst) {
        if (!isHeld(row)) {
            return false;
        }
        const held = oldestFirst.filter(other => other.holder === row.holder);
        // A paused key's age is that of its pause, so the order of the deliveries is unknown.
        const isOrdered = held.length === 1 || held.every(other => other.state !== "paused");
        return !isOrdered || held[0]?.hex !== row.hex || this.#followsSkip(row);
    }

    #followsSkip(row) {
        const skippedAt = sessionStorage.getItem(this.#storedAs(row));
        return skippedAt !== null && (row.state === "paused" || Date.now() - row.age_milliseconds < Number(skippedAt) + AFTER_SKIP_MILLIS);
    }

    #storedAs(row) {
        return `${STORED} ${JSON.stringify([...this.#queue, row.holder])}`;
    }
}
