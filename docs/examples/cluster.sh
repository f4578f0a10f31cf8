#!/bin/sh
# Three nodes on this machine: starts them, shows that they agree on a ring, and takes everything down again.
# With "keep" as its argument it leaves them running until Ctrl-C.
. "$(dirname "$0")/nodes.sh"

three
on 2 cluster status

echo
echo "A ring of three quorum queues, made through node 1:"
cat >"$folder/orders.json" <<'JSON'
{"exchanges": [{"name": "orders", "vhost": "/", "type": "x-consistent-hash", "durable": true, "auto_delete": false, "arguments": {}}],
 "queues": [{"name": "q1", "vhost": "/", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "quorum"}},
            {"name": "q2", "vhost": "/", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "quorum"}},
            {"name": "q3", "vhost": "/", "durable": true, "auto_delete": false, "arguments": {"x-queue-type": "quorum"}}],
 "bindings": [{"source": "orders", "vhost": "/", "destination": "q1", "destination_type": "queue", "routing_key": "1", "arguments": {}},
              {"source": "orders", "vhost": "/", "destination": "q2", "destination_type": "queue", "routing_key": "2", "arguments": {}},
              {"source": "orders", "vhost": "/", "destination": "q3", "destination_type": "queue", "routing_key": "3", "arguments": {}}]}
JSON
on 1 ctl -q import_definitions "$folder/orders.json"
on 3 ring check orders
on 2 queues quorum_status q1
for number in 1 2 3; do
    echo "Through n$number: $(on "$number" ring locate orders customer-42)"
done

if [ "${1:-}" = keep ]; then
    echo
    echo "Nodes listen for AMQP on $((base + 10)), $((base + 20)) and $((base + 30)), web pages are one port above. Ctrl-C ends them."
    wait
fi
