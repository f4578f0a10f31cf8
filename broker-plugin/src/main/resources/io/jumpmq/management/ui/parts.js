// What pages are put together from: cards, tables, badges and banners.

import { h, newId } from "./dom.js";
import { count } from "./format.js";
import { isObject } from "./json.js";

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
    } else if (isObject(value)) {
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

/** The buttons that lead to the previous and the next page. Pages are numbered from 1. */
export function pager(page, pages, turnTo, summary) {
    const step = (text, to, possible) => h("button", { type: "button", disabled: !possible, onclick: () => turnTo(to) }, text);
    return h(
        "div",
        { class: "pages" },
        step("Previous", page - 1, page > 1),
        h("span", null, `Page ${count(page)} of ${count(Math.max(1, pages))}`),
        step("Next", page + 1, page < pages),
        h("span", { class: "muted", role: "status" }, summary),
    );
}
