// Keeps tables from being clipped: a table that is wider than its card shows each row as a block of labelled values.

/** The attribute of such a table's container. Its value is the container's width and the number of columns when the table was stacked. */
export const STACKED = "data-stacked";

function fit(container) {
    const layout = `${container.clientWidth} ${container.querySelector("tr").cells.length}`;
    // A stacked table stays stacked while only its values change, so that it does not jump with each refresh.
    if (container.getAttribute(STACKED) !== layout) {
        container.removeAttribute(STACKED);
        if (container.scrollWidth > container.clientWidth) {
            container.setAttribute(STACKED, layout);
        }
    }
}

/** Fits all tables from now on, whenever the page or the window changes. */
export function keepTablesFitted() {
    const fitAll = () => document.querySelectorAll(".scroll").forEach(fit);
    new MutationObserver(fitAll).observe(document.body, { subtree: true, childList: true, characterData: true, attributeFilter: ["open"] });
    addEventListener("resize", fitAll);
}
