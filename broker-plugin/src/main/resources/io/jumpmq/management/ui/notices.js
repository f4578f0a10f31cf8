// Notices that report the result of an action.

import { h } from "./dom.js";

const MOST_NOTICES = 3;
const NOTICE_MILLIS = { done: 6_000, problem: 30_000 };

/** Tells the user something: read out by screen readers, gone after a while, but not while it is pointed at. */
export function notice(text, kind = "done") {
    let timer = 0;
    const close = () => item.remove();
    const wait = () => {
        clearTimeout(timer);
        timer = setTimeout(close, NOTICE_MILLIS[kind]);
    };
    const stay = () => clearTimeout(timer);
    const item = h(
        "div",
        {
            class: `notice ${kind}`,
            role: kind === "problem" ? "alert" : "status",
            onpointerenter: stay,
            onpointerleave: wait,
        },
        h("span", null, text),
        h("button", { type: "button", class: "quiet", "aria-label": "Dismiss", onclick: close }, "×"),
    );
    const notices = document.getElementById("notices");
    item.addEventListener("focusin", stay);
    item.addEventListener("focusout", wait);
    notices.append(item);
    wait();
    // More than a few cover what they are about.
    [...notices.querySelectorAll(`.${kind}`)].slice(0, -MOST_NOTICES).forEach(old => old.remove());
}

/** Runs an action for the user, and shows any error. Returns whether the action succeeded. */
export async function attempt(action) {
    try {
        await action();
        return true;
    } catch (error) {
        if (error.name !== "AbortError") {
            notice(error.message, "problem");
        }
        return false;
    }
}
