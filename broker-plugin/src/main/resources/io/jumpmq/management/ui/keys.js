// What the keys of policies and the arguments of queues mean. The broker has the table of a queue's settings.

const OF_EXCHANGES = {
    ordered: ["boolean", "Consistent-hash exchanges only: false lets moved keys overtake their older messages instead of waiting."],
    "ordered-timeout": ["number", "Ordered rings only: how long a wait may stall, in milliseconds; 0 means no limit."],
    "spread-consumers": ["boolean", "Consistent-hash and modulus exchanges only: the workers share the queues, and each queue has a single active consumer."],
    "retire-after": ["number", "Consistent-hash exchanges only: a queue retires after this many milliseconds without a consumer; 0 means never."],
    "alternate-exchange": ["text", "Exchanges only: the exchange that receives unroutable messages."],
};

function hint({ applies_to: queues, description, type, values }) {
    return [queues !== "all queues" && `Only for ${queues}.`, description, type === "text" && `Value: ${values}.`].filter(Boolean).join(" ");
}

/** Resolves to the settings that `nameOf` gives a name, for an editor of arguments. The names are only a help, so a failure gives none. */
async function settings(view, nameOf) {
    const rows = await view.get(["queue-settings"]).catch(() => []);
    return Object.fromEntries(rows.filter(nameOf).map(row => [nameOf(row), [row.type, hint(row)]]));
}

export const queueArguments = view => settings(view, row => row.argument);
export const changeableArguments = view => settings(view, row => row.can_change && row.argument);
export const operatorPolicyKeys = view => settings(view, row => row.in_operator_policies && row.policy_key);
export const policyKeys = async view => ({ ...(await settings(view, row => row.policy_key)), ...OF_EXCHANGES });
