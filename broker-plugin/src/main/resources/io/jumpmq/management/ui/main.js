// Log in, choose the page that the address names, keep it up to date.

import { accessTo, hasTag, loadAccess, may, mayOpen, vhostChoice } from "./access.js";
import { showAlarms } from "./alarms.js";
import { ApiError, call, forget, remember, remembered } from "./api.js";
import { h, inert, patch } from "./dom.js";
import { keepTablesFitted } from "./fit.js";
import { time } from "./format.js";
import { notice } from "./notices.js";
import { current, href } from "./routes.js";
import { channelPage, channelsPage, connectionPage, connectionsPage, consumersPage } from "./clients.js";
import { definitionsPage } from "./definitions.js";
import { exchangePage, exchangesPage } from "./exchanges.js";
import { limitsPage } from "./limits.js";
import { nodePage, nodesPage } from "./nodes.js";
import { overviewPage } from "./overview.js";
import { policiesPage } from "./policies.js";
import { queuePage, queuesPage } from "./queues.js";
import { ringPage, ringsPage } from "./ring.js";
import { routersPage } from "./routers.js";
import { shovelsPage } from "./shovels.js";
import { userPage, usersPage } from "./users.js";
import { vhostPage, vhostsPage } from "./vhosts.js";

const REFRESH = "jumpmq.refresh";
const VHOST = "jumpmq.vhost";
const THEME = "jumpmq.theme";
const THEMES = ["auto", "light", "dark"];
const LATE_SECONDS = 15;

// By first segment of the address: the list, and the page of one, with the number of names it takes.
const PAGES = {
    overview: { title: "Overview", list: overviewPage },
    nodes: { title: "Nodes", list: nodesPage, one: nodePage, names: 1 },
    routers: { title: "Routers", list: routersPage },
    rings: { title: "Rings", list: ringsPage, one: ringPage, names: 2 },
    connections: { title: "Connections", list: connectionsPage, one: connectionPage, names: 1 },
    channels: { title: "Channels", list: channelsPage, one: channelPage, names: 1 },
    consumers: { title: "Consumers", list: consumersPage },
    exchanges: { title: "Exchanges", list: exchangesPage, one: exchangePage, names: 2 },
    queues: { title: "Queues", list: queuesPage, one: queuePage, names: 2 },
    shovels: { title: "Shovels", list: shovelsPage },
    users: { title: "Users", list: usersPage, one: userPage, names: 1 },
    policies: { title: "Policies", list: policiesPage },
    vhosts: { title: "Virtual hosts", list: vhostsPage, one: vhostPage, names: 1 },
    limits: { title: "Limits", list: limitsPage },
    definitions: { title: "Definitions", list: definitionsPage },
};

// The groups of the menu, each with its heading and its pages.
const MENU = [
    [null, ["overview", "queues", "rings", "exchanges", "shovels"]],
    ["Clients", ["connections", "channels", "consumers"]],
    ["Cluster", ["nodes", "routers"]],
    ["Administration", ["vhosts", "users", "policies", "limits", "definitions"]],
];

const element = id => document.getElementById(id);
const refreshes = () => element("refresh").value !== "off";
let user = null;
let shown = null;

/** One page while it is shown: where to put things, and how to ask the broker. */
class View {
    #updatedAt = null;

    constructor(root, names, query) {
        this.root = root;
        this.names = names;
        this.query = query;
        this.user = user;
        this.vhost = element("vhost").value;
        // The chosen virtual host as a part of a path.
        this.scope = this.vhost === "" ? [] : [this.vhost];
        this.left = new AbortController();
        this.problem = h("div", { class: "failure" });
        this.rounds = 0;
        this.update = () => {};
        this.builtFor = this.#access();
    }

    #access() {
        return accessTo(this.names.length === 2 ? this.names[0] : this.vhost);
    }

    has(...tags) {
        return hasTag(...tags);
    }

    /** Whether the user has these permissions on the queue or exchange that this page shows. */
    may(...operations) {
        return may(...this.names, ...operations);
    }

    title(text, ...beside) {
        document.title = `${inert(text)} · JumpMQ`;
        this.root.append(h("div", { class: "title" }, h("h1", { tabindex: -1 }, text), beside), this.problem);
    }

    add(...nodes) {
        this.root.append(...nodes.filter(Boolean));
    }

    get(path, query) {
        return call("GET", path, { query, signal: this.left.signal });
    }

    /** Reads a part that the page can do without. If the broker does not give it, resolves to the result of `otherwise(error)`. */
    getOr(path, query, otherwise) {
        return this.get(path, query).catch(error => (error instanceof ApiError ? otherwise(error) : Promise.reject(error)));
    }

    /** Reads what a change is based on. The node first catches up with its cluster. */
    getCurrent(path, query) {
        return call("GET", path, { query, headers: { "x-catch-up": "true" } });
    }

    /** Changes something; not interrupted when the page is left. */
    send(method, path, options) {
        return call(method, path, options);
    }

    /** Says what an action has done, and shows the new state. */
    finish(text, kind) {
        notice(text, kind);
        return this.refresh();
    }

    /** Makes a change whose success says everything about its result. */
    async change(method, path, done, options) {
        await call(method, path, options);
        await this.finish(done);
    }

    /** Deletes the object that this page shows, and returns to its list. The page does not refresh meanwhile, because it would report the object as missing. */
    async deleteShown(path, done, options) {
        this.leave();
        try {
            await call("DELETE", path, options);
        } catch (error) {
            if (shown === this) {
                this.left = new AbortController();
                this.refresh();
            }
            throw error;
        }
        notice(done);
        location.hash = href(path[0]);
    }

    /** Shows the cluster's name in the header. */
    showClusterName(name) {
        showClusterName(name);
    }

    /** Calls this now, and again every few seconds while the page is looked at. */
    live(update) {
        this.update = update;
        patch(this.problem, h("p", { class: "muted", role: "status" }, "Loading…"));
        return this.refresh();
    }

    async refresh() {
        clearTimeout(this.timer);
        const round = ++this.rounds;
        const report = (...what) => round === this.rounds && this.#report(...what);
        const late = setTimeout(() => report(`The broker has not answered for ${LATE_SECONDS} s.`), 1000 * LATE_SECONDS);
        try {
            await Promise.all([this.update(), showAlarms(this, element("alarms")), this.#followAccess()]);
            this.#updatedAt = Date.now();
            report(null);
        } catch (error) {
            if (!(error instanceof ApiError)) {
                if (error.name === "AbortError") {
                    return;
                }
                throw error;
            }
            if (error.status === 401 && error.error === "not_authorized") {
                logout("Your credentials are no longer valid. Please log in again.");
                return;
            }
            report(error.message, error.status === 0 || error.status === 404);
        } finally {
            clearTimeout(late);
        }
        if (round === this.rounds && !this.left.signal.aborted && !document.hidden && refreshes()) {
            this.timer = setTimeout(() => this.refresh(), 1000 * element("refresh").value);
        }
    }

    /** Builds the page again if the user's rights to it have changed. */
    async #followAccess() {
        await loadAccess(this.left.signal);
        if (shown === this && this.builtFor !== this.#access()) {
            show(false);
        }
    }

    /**
     * Shows why the last refresh failed, or that it did not. If the broker or the object is gone, so are the values. After any other
     * error they are marked as old, because the page's forms may still be needed.
     */
    #report(failure, isGone = false) {
        element("stage").className = failure === null ? "" : isGone ? "gone" : "stale";
        const age = !isGone && this.#updatedAt !== null && h("span", null, ` The grey values may be as old as ${time(this.#updatedAt)}.`);
        patch(this.problem, failure !== null && h("p", { class: "banner problem", role: "alert" }, failure, age));
    }

    pause() {
        clearTimeout(this.timer);
    }

    leave() {
        clearTimeout(this.timer);
        this.left.abort();
    }
}

/** Leaves the page shown; a question that it asked must not be answered on another one. */
function leave() {
    shown?.leave();
    for (const dialog of document.querySelectorAll("dialog")) {
        dialog.close("");
    }
    // What went wrong there is of no interest elsewhere.
    element("notices").querySelectorAll(".problem").forEach(item => item.remove());
}

function show(focus = true) {
    leave();
    const { segments, query } = current();
    const [first, ...names] = segments;
    const known = Object.hasOwn(PAGES, first) && mayOpen(first);
    const name = known ? first : "overview";
    const page = PAGES[name];
    const root = element("content");
    root.replaceChildren();
    element("stage").className = "";
    shown = new View(root, names, query);
    showMenu(name);
    toggleMenu(false);
    (page.one && known && names.length === page.names ? page.one : page.list)(shown);
    if (shown.rounds === 0) {
        shown.refresh(); // A page that asks for nothing itself.
    }
    if (focus) {
        root.querySelector("h1")?.focus({ preventScroll: true });
        scrollTo(0, 0);
    }
}

function toggleMenu(open) {
    element("menu").setAttribute("aria-expanded", open);
    element("navigation").classList.toggle("open", open);
}

function showMenu(chosen) {
    const link = name => h("li", { "data-key": name }, h("a", { href: href(name), "aria-current": name === chosen && "page" }, PAGES[name].title));
    const groups = MENU.map(([heading, names]) => [heading, names.filter(mayOpen).map(link)]);
    patch(element("navigation"), groups.map(([heading, links]) => links.length > 0 && [heading && h("h2", null, heading), h("ul", null, links)]));
}

function showClusterName(name) {
    patch(element("cluster"), name);
    element("cluster").title = `Cluster ${inert(name)}`;
}

async function enter() {
    user = await call("GET", ["whoami"]);
    const [cluster] = await Promise.all([call("GET", ["cluster-name"]), loadAccess()]);
    vhostChoice(sessionStorage.getItem(VHOST), { all: "All", select: element("vhost") });
    showClusterName(cluster.name);
    patch(element("whoami"), user.name);
    element("login").hidden = true;
    element("shell").hidden = false;
    show(false);
}

function logout(problem = "") {
    forget();
    leave();
    shown = null;
    user = null;
    element("content").replaceChildren();
    element("alarms").replaceChildren();
    element("notices").replaceChildren();
    element("shell").hidden = true;
    element("login").hidden = false;
    patch(element("login-problem"), problem);
    element("login-user").focus();
    document.title = "JumpMQ";
}

function theme(name) {
    if (name === "auto") {
        delete document.documentElement.dataset.theme;
        localStorage.removeItem(THEME);
    } else {
        document.documentElement.dataset.theme = name;
        localStorage.setItem(THEME, name);
    }
    element("theme").textContent = `Theme: ${name}`;
}

element("login")
    .querySelector("form")
    .addEventListener("submit", async event => {
        event.preventDefault();
        const password = element("login-password");
        element("login-problem").textContent = "";
        remember(element("login-user").value, password.value);
        try {
            await enter();
            password.value = "";
        } catch (error) {
            forget();
            const refused = error.status === 401 && error.error === "not_authorized";
            patch(element("login-problem"), refused ? "Wrong username or password." : error.message);
            password.select();
        }
    });
element("logout").addEventListener("click", () => logout());
element("menu").addEventListener("click", () => toggleMenu(element("menu").getAttribute("aria-expanded") !== "true"));
element("skip").addEventListener("click", () => element("content").focus());
element("vhost").addEventListener("change", event => {
    sessionStorage.setItem(VHOST, event.target.value);
    show(false);
});
element("refresh").addEventListener("change", event => {
    localStorage.setItem(REFRESH, event.target.value);
    shown.refresh();
});
element("theme").addEventListener("click", () =>
    theme(THEMES[(THEMES.indexOf(localStorage.getItem(THEME) ?? "auto") + 1) % THEMES.length]),
);
addEventListener("hashchange", () => user && show());
document.addEventListener("visibilitychange", () => (document.hidden || !refreshes() ? shown?.pause() : shown?.refresh()));
addEventListener("unhandledrejection", event => {
    if (event.reason?.name === "AbortError") {
        event.preventDefault();
    } else {
        notice(`Internal error in the management UI: ${event.reason?.message ?? event.reason}`, "problem");
    }
});

theme(THEMES.includes(localStorage.getItem(THEME)) ? localStorage.getItem(THEME) : "auto");
if ([...element("refresh").options].some(option => option.value === localStorage.getItem(REFRESH))) {
    element("refresh").value = localStorage.getItem(REFRESH);
}
keepTablesFitted();
if (remembered()) {
    enter().catch(error => logout(error.status === 401 ? "Please log in again." : error.message));
} else {
    logout();
}
