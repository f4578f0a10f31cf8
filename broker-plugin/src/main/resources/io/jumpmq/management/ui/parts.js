// What pages are put together from: tables, forms, notices, questions.

import { h, inert, newId } from "./dom.js";
import { count } from "./format.js";

// The style of `.short` has the same number.
const SHORT_ROWS = 5;
// The length of a UUID.
const LONGEST_UNBROKEN = 36;

/** A part of a page under a heading. */
export function card(title, ...children) {
    const id = newId("card");
    return h("section", { class: "card", "aria-labelledby": id }, h("h2", { id }, title), children);
}

/**
 * A table. A column is `{title, cell(item)}` and may have `numeric`, `minor` (left out on a phone), `wide` (on a tablet, too),
 * `sort`, the field's name for the API, and `total(items)`, what stands below it. `total` names the line of these.
 */
export function table({ caption, columns, rows, key, sort, total, empty = "None." }) {
    if (rows.length === 0 && !sort) {
        return h("p", { class: "empty" }, empty);
    }
    const classes = column => [column.numeric && "numeric", column.minor && "minor", column.wide && "wide"].filter(Boolean).join(" ") || null;
    const head = column => {
        if (!sort || !column.sort) {
            return h("th", { scope: "col", class: classes(column) }, column.title);
        }
        const active = sort.by === column.sort;
        return h(
            "th",
            {
                scope: "col",
                class: classes(column),
                "aria-sort": active ? (sort.reverse ? "descending" : "ascending") : "none",
            },
            h("button", { type: "button", class: "sort", onclick: () => sort.change(column.sort) }, column.title),
        );
    };
    const cell = (column, content) => {
        const element = h("td", { class: classes(column), "data-label": column.title }, content);
        if (hasLongWord(element)) {
            element.classList.add("long");
        }
        return element;
    };
    const row = item => h("tr", { "data-key": key?.(item) }, columns.map(column => cell(column, column.cell(item))));
    const totals = total && columns.some(column => column.total);
    return h(
        "div",
        { class: "scroll", tabindex: 0, role: "group", "aria-label": caption },
        h(
            "table",
            null,
            h("caption", { class: "unseen" }, caption),
            h("thead", null, h("tr", null, columns.map(head))),
            h("tbody", null, rows.map(row)),
            totals &&
                h(
                    "tfoot",
                    null,
                    h(
                        "tr",
                        null,
                        h("th", { scope: "row" }, total),
                        columns.slice(1).map(column => cell(column, column.total?.(rows))),
                    ),
                ),
        ),
        rows.length === 0 && h("p", { class: "empty" }, empty),
    );
}

/** A table that shows only its first five rows until the user unfolds it. */
export function shortTable(options) {
    const rest = h("details", null, h("summary", null, `Show all ${count(options.rows.length)}`));
    return h("div", { class: "short" }, table(options), options.rows.length > SHORT_ROWS && rest);
}

/** A column is as wide as its longest word, unless that word is so long that it has to be broken. */
function hasLongWord(node) {
    return node instanceof Text ? /\S{21}/.test(node.data) : [...node.childNodes].some(hasLongWord);
}

/** Names and values. */
export function facts(entries) {
    return h(
        "dl",
        { class: "facts" },
        entries.filter(Boolean).map(([name, value]) => h("div", null, h("dt", null, name), h("dd", null, value))),
    );
}

/** Arguments, a policy's definition or other fields with any values, as a table of names and values. */
export function pairs(object) {
    const entries = Object.entries(object ?? {});
    return entries.length === 0
        ? "–"
        : h("dl", { class: "pairs" }, entries.map(([name, value]) => [h("dt", null, name), h("dd", null, fieldValue(value))]));
}

/** A text is quoted only if it could be taken for another type, or if its ends could not be seen. */
function fieldValue(value) {
    if (Array.isArray(value)) {
        return value.length === 0 ? "–" : h("ul", null, value.map(item => h("li", null, fieldValue(item))));
    } else if (typeof value === "object" && value !== null) {
        return pairs(value);
    }
    const isAmbiguous = typeof value === "string" && /^(|true|false|null|-?\d+(\.\d+)?|".*")$|^\s|\s$/.test(value);
    return h("code", null, isAmbiguous ? `"${value}"` : String(value));
}

/** What is set of something, as badges. */
export function badges(texts) {
    const set = texts.filter(Boolean);
    return set.length === 0 ? "–" : set.map(text => badge(text));
}

export function badge(text, kind = "plain") {
    return h("span", { class: `badge ${kind}` }, text);
}

/** A banner in the colour of a problem's severity. */
export function banner(severity, key, headline, ...details) {
    return h("p", { class: `banner ${severity}`, "data-key": key }, h("strong", null, headline), " ", details);
}

/** A banner about something that still works, but not as intended. */
export const warning = (...parts) => banner("warning", ...parts);

/** The buttons that follow a banner's explanation. */
export const buttonRow = (...buttons) => h("span", { class: "actions" }, buttons);

/** A name that is not broken at its hyphens, unless it is too long for a phone's screen. */
export function unbroken(name, content = name) {
    return h("bdi", { class: name.length <= LONGEST_UNBROKEN && "unbroken" }, content);
}

/** A button that does something for the user, and tells what goes wrong. */
export function actionButton(text, run) {
    return h("button", { type: "button", "data-key": text, onclick: () => attempt(run) }, text);
}

/** The same for an action that destroys messages or objects. */
export function dangerButton(text, run) {
    const button = actionButton(text, run);
    button.className = "danger";
    return button;
}

/** The buttons that lead to the previous and the next page. Pages are numbered from 1. */
export function pager(page, pages, turnTo, summary) {
    const step = (text, to, possible) => h("button", { type: "button", disabled: !possible, onclick: () => turnTo(to) }, text);
    return h(
        "div",
        { class: "pages" },
        step("Previous", page - 1, page > 1),
        h("span", null, `Page ${count(page)} of ${count(pages)}`),
        step("Next", page + 1, page < pages),
        h("span", { class: "muted", role: "status" }, summary),
    );
}

/** A control with its label, which may have a hint. */
export function field(label, control, hint) {
    control.id ||= newId("field");
    const hintId = hint && newId("hint");
    if (hintId) {
        control.setAttribute("aria-describedby", hintId);
    }
    return h(
        "div",
        { class: "field" },
        h("label", { for: control.id }, label),
        control,
        hint && h("small", { id: hintId }, hint),
    );
}

export function textInput(attributes) {
    return h("input", { autocomplete: "off", autocapitalize: "none", spellcheck: "false", ...attributes });
}

export function choice(options, attributes) {
    const select = h(
        "select",
        attributes,
        options.map(option => {
            const [value, text] = Array.isArray(option) ? option : [option, option];
            return h("option", { value }, text);
        }),
    );
    if (attributes?.value !== undefined) {
        select.value = attributes.value;
    }
    return select;
}

export function checkbox(label, attributes) {
    const input = h("input", { type: "checkbox", ...attributes });
    const id = newId("check");
    input.id = id;
    return { input, element: h("div", { class: "check" }, input, h("label", { for: id }, label)) };
}

/** A form that is busy while what it asks for is under way, and says what came of it. */
export function form({ fields, button, kind = "primary", submit }) {
    const press = h("button", { class: kind }, button);
    return h(
        "form",
        {
            class: "form",
            onsubmit: async event => {
                event.preventDefault();
                press.disabled = true;
                try {
                    await attempt(() => submit(event.target));
                } finally {
                    press.disabled = false;
                }
            },
        },
        fields,
        h("div", { class: "actions" }, press),
    );
}

/** A form that is unfolded when it is needed. */
export function folded(title, ...children) {
    return h("details", { class: "card folded" }, h("summary", null, title), children);
}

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

/** Does something for the user; what goes wrong is told. Returns whether it went well. */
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

/** Asks before something is destroyed: the name has to be typed. Resolves to whether to go on. */
export async function confirmByName({ title, text, name, button }) {
    // A field has one line: what cannot be typed is not asked for.
    const wanted = inert(name.replace(/[\r\n]/g, ""));
    const input = textInput({ oninput: () => (go.disabled = inert(input.value) !== wanted) });
    const go = h("button", { class: "danger", disabled: true, value: "go" }, button);
    const asked = [h("p", null, text), h("p", null, "To confirm, type ", h("code", { class: "name" }, wanted)), field("Name", input)];
    return (await ask(title, asked, go)) && inert(input.value) === wanted;
}

/** Asks the user to confirm an action, and resolves to true if they do. The `kind` is "danger" if the action destroys something. */
export function confirm({ title, told, button, kind = "primary" }) {
    return ask(title, told, h("button", { class: kind, value: "go" }, button));
}

function ask(title, asked, go) {
    const heading = newId("dialog");
    const dialog = h(
        "dialog",
        { "aria-labelledby": heading },
        h(
            "form",
            { method: "dialog" },
            h("h2", { id: heading }, title),
            asked,
            h(
                "div",
                { class: "actions" },
                h("button", { type: "button", onclick: () => dialog.close("") }, "Cancel"),
                go,
            ),
        ),
    );
    document.body.append(dialog);
    return new Promise(resolve => {
        dialog.addEventListener("close", () => {
            dialog.remove();
            resolve(dialog.returnValue === "go");
        });
        dialog.showModal();
        (dialog.querySelector("input") ?? go).focus();
    });
}
