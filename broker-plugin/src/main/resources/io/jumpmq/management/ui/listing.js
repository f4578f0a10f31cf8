// A list that the broker filters, sorts and cuts into pages.

import { ColumnChoice } from "./columns.js";
import { h, patch } from "./dom.js";
import { count, counted } from "./format.js";
import { checkbox, choice, field, textInput } from "./forms.js";
import { pager, table } from "./parts.js";
import { replaceQuery } from "./routes.js";

const PAGE_SIZES = ["50", "100", "500"];

/**
 * Shows a list, and keeps it up to date.
 *
 * @param resource the API's path of the list
 * @param filter what the field to search by is called
 * @param inVhost the path of the list of one virtual host
 */
export function listing(view, { resource, inVhost = vhost => [...resource.split("/"), vhost], noun, filter: label = "Filter by name", columns, key, empty }) {
    const state = {
        name: view.query.get("name") ?? "",
        regex: view.query.get("regex") === "true",
        page: Number(view.query.get("page") ?? 1) || 1,
        size: PAGE_SIZES.includes(view.query.get("size")) ? view.query.get("size") : PAGE_SIZES[0],
        sort: view.query.get("sort") ?? "",
        reverse: view.query.get("reverse") === "true",
    };
    const change = changes => {
        Object.assign(state, { page: 1 }, changes);
        const query = Object.entries(state).filter(
            ([name, value]) => value && value !== "" && !(name === "page" && value === 1) && value !== PAGE_SIZES[0],
        );
        replaceQuery(new URLSearchParams(query));
        return view.refresh();
    };
    const singular = noun.toLowerCase().replace(/s$/, "");
    const result = h("div");
    const chosen = new ColumnChoice(resource, columns, () => view.refresh());
    const regex = checkbox("Regular expression", { checked: state.regex, onchange: event => change({ regex: event.target.checked }) });
    const filter = textInput({
        type: "search",
        value: state.name,
        oninput: event => change({ name: event.target.value }),
    });
    view.add(
        h(
            "div",
            { class: "card" },
            h(
                "div",
                { class: "filter", role: "search" },
                field(label, filter),
                regex.element,
                field("Per page", choice(PAGE_SIZES, { value: state.size, onchange: e => change({ size: e.target.value }) })),
                chosen.element,
            ),
            result,
        ),
    );
    const sort = {
        get by() {
            return state.sort;
        },
        get reverse() {
            return state.reverse;
        },
        change: by => change({ sort: by, reverse: state.sort === by && !state.reverse }),
    };
    view.live(async () => {
        const path = view.vhost === "" ? resource.split("/") : inVhost(view.vhost);
        const query = { page_size: state.size, name: state.name, use_regex: state.name !== "" && state.regex, sort: state.sort, sort_reverse: state.reverse };
        const answer = await view.get(path, { ...query, page: state.page }).catch(error => {
            if (error.error !== "page_out_of_range") {
                throw error;
            }
            state.page = 1; // The list has become shorter.
            return view.get(path, { ...query, page: 1 });
        });
        const all = counted(answer.total_count, singular);
        patch(
            result,
            table({
                caption: noun,
                columns: chosen.shown,
                rows: answer.items,
                key,
                sort,
                empty,
                total: answer.items.length > 1 && (answer.page_count > 1 ? "This page" : "Total"),
            }),
            pager(answer.page, answer.page_count, page => change({ page }), state.name === "" ? all : `${count(answer.filtered_count)} of ${all}`),
        );
    });
}
