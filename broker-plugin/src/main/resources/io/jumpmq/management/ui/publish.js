// A message by hand.

import { h } from "./dom.js";
import { argumentsEditor } from "./arguments.js";
import { choice, field, form, joined, textInput } from "./forms.js";

const PROPERTIES = {
    content_type: "text",
    content_encoding: "text",
    correlation_id: "text",
    reply_to: "text",
    expiration: "text",
    message_id: "text",
    timestamp: "number",
    type: "text",
    priority: "number",
    user_id: "text",
    app_id: "text",
};

const TO_QUEUE = "The message goes through the default exchange, so its routing key is this queue's name. For another routing key, publish on the page of an exchange that is bound to the queue.";

/** A form that publishes to an exchange, or to a `queue` through the default exchange. */
export function publishForm(view, vhost, exchange, queue) {
    const key = textInput({});
    const mode = choice([
        ["1", "transient"],
        ["2", "persistent"],
    ]);
    const headers = argumentsEditor("Headers");
    const properties = argumentsEditor("Properties", PROPERTIES);
    const payload = h("textarea", { rows: 4, spellcheck: "false" });
    const encoding = choice([
        ["string", "text"],
        ["base64", "base64"],
    ]);
    return form({
        button: "Publish",
        fields: [
            queue === undefined ? field("Routing key", key) : h("p", null, TO_QUEUE),
            field("Delivery mode", mode),
            headers.element,
            properties.element,
            field("Payload", payload),
            field("Payload encoding", encoding),
        ],
        submit: async () => {
            const { routed } = await view.send("POST", ["exchanges", vhost, exchange, "publish"], {
                body: {
                    routing_key: queue ?? key.value,
                    payload: payload.value,
                    payload_encoding: encoding.value,
                    properties: joined({ delivery_mode: Number(mode.value), headers: headers.value() }, properties.value()),
                },
            });
            await view.finish(routed ? "Published and routed." : "Published, but not routed to any queue.", routed ? "done" : "problem");
        },
    });
}
