// What the user may do. The broker decides; the pages only leave out what it would refuse.

import { call } from "./api.js";
import { h, patch } from "./dom.js";

let access = { tags: [], vhosts: [] };
const choices = new WeakMap();

/** Asks the broker, and brings every choice of a virtual host up to date. */
export async function loadAccess(signal) {
    access = await call("GET", ["whoami", "permissions"], { signal });
    document.querySelectorAll("select").forEach(select => choices.get(select)?.());
}

/** A text that changes with the user's tags, and with the permissions in this virtual host. */
export const accessTo = vhost => JSON.stringify([access.tags, access.vhosts.find(one => one.name === vhost)]);

export const hasTag = (...tags) => tags.some(tag => access.tags.includes(tag));

/** The tags that open a page, besides "administrator". The other pages are open to all users. */
const PAGE_TAGS = { nodes: ["monitoring"], routers: ["monitoring"], shovels: ["monitoring", "policymaker"], policies: ["policymaker"], users: [], limits: [], definitions: [] };

export const mayOpen = page => !Object.hasOwn(PAGE_TAGS, page) || hasTag("administrator", ...PAGE_TAGS[page]);

function allows(pattern = "", name) {
    try {
        return !["", "^$"].includes(pattern) && (name === null || new RegExp(pattern, "su").test(name));
    } catch {
        return true; // The pattern has syntax that only Java knows.
    }
}

/** The name of the delayed exchange whose messages this queue holds, or undefined. No user may use such a queue directly. */
export const delayedExchangeOf = queue => /^amq\.delayed\.(.*)/s.exec(queue)?.[1];

/** Whether the user may do all of "configure", "write" and "read" that are given. A name of null stands for some name, and a `vhost` of "" for some virtual host. */
export function may(vhost, name, ...operations) {
    const isMeant = one => (vhost === "" || one.name === vhost) && one.read !== undefined;
    return !delayedExchangeOf(name) && access.vhosts.some(one => isMeant(one) && operations.every(operation => allows(one[operation], name)));
}

/** Whether the user may change a destination's weight on a ring. */
export const mayWeigh = (vhost, exchange, destination) => may(vhost, exchange, "read") && may(vhost, destination, "write");

/** Whether the user may change the policies and shovels of a virtual host. */
export const mayManage = vhost => hasTag("administrator") || (hasTag("policymaker") && may(vhost, null));

/** A choice among the virtual hosts for which `isOffered` holds. It starts with `chosen`, and has an option named `all` if that is given. */
export function vhostChoice(chosen, { isOffered = () => true, all, select = h("select") } = {}) {
    const option = (value, text = value) => h("option", { value, "data-key": value }, text);
    const offered = () => access.vhosts.map(vhost => vhost.name).filter(isOffered);
    choices.set(select, () => patch(select, all && option("", all), offered().map(name => option(name))));
    choices.get(select)();
    select.value = offered().includes(chosen) ? chosen : select.options[0]?.value;
    return select;
}
