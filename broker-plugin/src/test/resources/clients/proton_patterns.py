"""What Python programs do with Qpid Proton over AMQP 1.0. Exits 0 when all of it works."""
import sys
import uuid

from proton import Message, symbol
from proton.reactor import LinkOption
from proton.utils import BlockingConnection, SendException

CONNECTION = BlockingConnection(
    f"amqp://guest:guest@127.0.0.1:{sys.argv[1]}", timeout=60, allowed_mechs="PLAIN", virtual_host="vhost:/")


class Paired(LinkOption):
    """Makes two links of one name one way to ask and be answered."""

    def apply(self, link):
        link.properties = {symbol("paired"): True}


REQUESTS = CONNECTION.create_sender("/management", name="management", options=[Paired()])
RESPONSES = CONNECTION.create_receiver("/management", name="management", credit=10, options=[Paired()])


def manage(method, path, body=None):
    request = Message(id=uuid.uuid4(), subject=method, address=path, reply_to="$me", body=body)
    REQUESTS.send(request)
    response = RESPONSES.receive()  # Settled already.
    assert response.correlation_id == request.id
    assert response.subject.startswith("2"), f"{method} {path}: {response.subject} {response.body}"
    return response.body


def ring():
    """The same key always reaches the same queue; weights are bindings' keys."""
    manage("PUT", "/exchanges/proton-ring", {"type": "x-consistent-hash"})
    for weight in (1, 2):
        manage("PUT", f"/queues/proton-{weight}", {"durable": True})
        manage("POST", "/bindings", {
            "source": "proton-ring", "destination_queue": f"proton-{weight}", "binding_key": str(weight),
            "arguments": {}})
    sender = CONNECTION.create_sender(None)
    for i in range(200):
        sender.send(Message(address=f"/exchanges/proton-ring/key%20{i % 50}", body=f"message {i}", durable=True))
    seen = {}
    for weight in (1, 2):
        queue = f"/queues/proton-{weight}"
        receiver = CONNECTION.create_receiver(queue, credit=20)
        for _ in range(manage("GET", queue)["message_count"]):
            message = receiver.receive()
            key = message.annotations["x-routing-key"]
            assert seen.setdefault(key, queue) == queue, f"one key, two queues: {key}"
            receiver.accept()
        receiver.close()
    assert len(seen) == 50, seen
    sender.close()


def outcomes():
    """A message may be refused, given back and turned away."""
    manage("PUT", "/queues/proton-dead", {})
    manage("PUT", "/queues/proton-work", {"arguments": {
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "proton-dead"}})
    sender = CONNECTION.create_sender("/queues/proton-work")
    body = {"list": [1, "two", True, None], "big": 2 ** 40}
    sender.send(Message(body=body, properties={"colour": "green"}))
    receiver = CONNECTION.create_receiver("/queues/proton-work", credit=1)
    assert receiver.receive().first_acquirer
    receiver.release(delivered=True)
    again = receiver.receive()
    assert again.delivery_count == 0 and not again.first_acquirer, again
    receiver.reject()
    dead = CONNECTION.create_receiver("/queues/proton-dead", credit=1)
    letter = dead.receive()
    assert letter.body == body and letter.properties == {"colour": "green"}, letter
    assert letter.annotations["x-opt-deaths"].elements[0]["queue"] == "proton-work", letter.annotations
    dead.accept()
    nowhere = CONNECTION.create_sender("/exchanges/amq.direct/nowhere")
    try:
        nowhere.send(Message(body="lost"))
        raise AssertionError("what goes nowhere was accepted")
    except SendException as released:
        assert "RELEASED" in str(released), released


ring()
outcomes()
CONNECTION.close()
del RESPONSES  # Proton complains when the interpreter does that.
print("proton works")
