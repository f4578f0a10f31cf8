// A card with a menu of actions, which shows the form of one at a time.

import { h } from "./dom.js";
import { field } from "./forms.js";
import { attempt } from "./notices.js";
import { card } from "./parts.js";

export class ActionMenu {
    #entries = new Map();
    #select = h("select", { onchange: () => this.#show() }, h("option", { value: "" }, "Choose an action…"));
    element;

    /** @param groups the actions under each heading, by name. An action has a `title`, its `content`, and may have `onShow()`. It is false if the user may not do it. */
    constructor(groups) {
        for (const [label, actions] of Object.entries(groups)) {
            const group = h("optgroup", { label });
            for (const [name, { title, content, onShow }] of Object.entries(actions).filter(([, action]) => action)) {
                const option = h("option", { value: name }, title);
                const panel = h("div", { role: "group", "aria-label": title, hidden: true }, content);
                this.#entries.set(name, { option, panel, onShow });
                group.append(option);
            }
            this.#select.append(...(group.hasChildNodes() ? [group] : []));
        }
        this.element = card("Actions", field("Action", this.#select), [...this.#entries.values()].map(entry => entry.panel));
        this.element.classList.add("action-menu");
        this.element.hidden = this.#entries.size === 0;
    }

    /** Adds an action to the menu, or takes it out. */
    offer(name, isOffered) {
        Object.assign(this.#entries.get(name)?.option ?? {}, { hidden: !isOffered, disabled: !isOffered });
    }

    #show() {
        for (const [name, { panel, onShow }] of this.#entries) {
            panel.hidden = name !== this.#select.value;
            if (!panel.hidden && onShow) {
                attempt(onShow);
            }
        }
    }
}
