// The search field and the pages of a list on a queue's page.

import { textInput } from "./forms.js";
import { attempt } from "./notices.js";
import { pager } from "./parts.js";

const PAGE_SIZE = 10;

/**
 * Returns the search field as `input`, and `load()`, which shows the chosen page as it is now and resolves to the broker's answer.
 *
 * @param fetch resolves to the answer for a query, which has the `total` of the matching rows
 * @param draw shows an answer. Its second argument turns a summary into the buttons for the pages
 * @param most how many rows the broker lists at most
 */
export function pagedSearch(fetch, draw, most = Infinity) {
    let page = 1;
    let loads = 0;
    const turnTo = wanted => attempt(() => load(wanted));
    const input = textInput({ type: "search", maxlength: 2048, oninput: () => turnTo(1) });
    const load = async (wanted = page) => {
        const round = ++loads;
        page = wanted;
        const answer = await fetch({ search: input.value, offset: (page - 1) * PAGE_SIZE || null, count: PAGE_SIZE });
        const pages = Math.max(1, Math.ceil(Math.min(answer.total, most) / PAGE_SIZE));
        if (round === loads && page > pages) {
            return load(pages);
        } else if (round === loads) {
            draw(answer, summary => pager(page, pages, turnTo, summary));
        }
        return answer;
    };
    return { input, load, isNarrowed: () => input.value !== "" || page > 1 };
}
