// What Node programs do with rhea over AMQP 1.0. Exits 0 when all of it works.
'use strict';
const assert = require('assert');
const rhea = require('rhea');

const connection = rhea.connect({
  host: '127.0.0.1', port: process.argv[2], username: 'guest', password: 'guest', hostname: 'vhost:/', reconnect: false,
});
for (const failure of ['connection_error', 'session_error', 'sender_error', 'receiver_error', 'disconnected']) {
  connection.on(failure, context => {
    const error = context.error || (context.receiver || context.sender || connection).error;
    throw new Error(`${failure}: ${error?.description ?? error}`);
  });
}

const once = (emitter, event) => new Promise(resolve => emitter.once(event, resolve));

const waiting = new Map();
let requests;
let asked = 0;

/** The management node: two links of one name, one to ask and one to be answered. */
async function openManagement() {
  const link = {name: 'management', properties: {paired: true}};
  requests = connection.open_sender({...link, target: '/management', snd_settle_mode: 1});
  await once(requests, 'sendable'); // Only then, for rhea knows its new links by their names.
  const answers = connection.open_receiver({...link, source: '/management'});
  answers.on('message', ({message}) => {
    assert.match(message.subject, /^2/, `${message.subject} ${message.body}`);
    waiting.get(message.correlation_id)(message.body);
  });
  await once(answers, 'receiver_open'); // Else rhea sends the first request ahead of this link.
}

function manage(method, path, body = null) {
  const id = `request ${++asked}`;
  requests.send({message_id: id, subject: method, to: path, reply_to: '$me', body});
  return new Promise(resolve => waiting.set(id, resolve));
}

/** Sends messages, and waits until the broker has answered for each. */
async function send(sender, messages) {
  for (const message of messages) {
    if (!sender.sendable()) await once(sender, 'sendable');
    sender.send(message);
  }
  while (sender.session.outgoing.deliveries.size) await once(sender, 'settled');
}

/** The same key always reaches the same queue, as it does for clients of the other protocol. */
async function ring() {
  await manage('PUT', '/exchanges/rhea-ring', {type: 'x-consistent-hash'});
  const seen = new Map();
  let count = 0;
  let done;
  const all = new Promise(resolve => { done = resolve; });
  for (const weight of [1, 2, 3]) {
    const queue = `rhea-${weight}`;
    await manage('PUT', `/queues/${queue}`, {exclusive: true});
    await manage('POST', '/bindings', {
      source: 'rhea-ring', destination_queue: queue, binding_key: String(weight), arguments: {},
    });
    const receiver = connection.open_receiver({source: `/queues/${queue}`, credit_window: 50});
    receiver.on('message', ({message}) => {
      const key = message.message_annotations['x-routing-key'];
      assert.strictEqual(seen.get(key) ?? queue, queue, 'one key, two queues');
      seen.set(key, queue);
      assert.deepStrictEqual(message.body, {list: [1, 'two', true, null]});
      if (++count === 2000) done();
    });
  }
  const sender = connection.open_sender({target: {}});
  await once(sender, 'sendable');
  await send(sender, Array.from({length: 2000}, (_, i) => (
    {to: `/exchanges/rhea-ring/key-${i % 100}`, durable: true, body: {list: [1, 'two', true, null]}})));
  await all;
  assert.strictEqual(seen.size, 100);
}

/** A question with an address for its answer. */
async function request() {
  await manage('PUT', '/queues/rhea-questions', {exclusive: true});
  await manage('PUT', '/queues/rhea-answers', {exclusive: true});
  const answers = connection.open_receiver('/queues/rhea-answers');
  connection.open_receiver('/queues/rhea-questions').on('message', ({message}) => {
    connection.send({to: message.reply_to, correlation_id: message.message_id, body: `re: ${message.body}`});
  });
  connection.send({to: '/queues/rhea-questions', message_id: 7, reply_to: '/queues/rhea-answers', body: 'question'});
  const {message} = await once(answers, 'message');
  assert.strictEqual(message.body, 're: question');
  assert.strictEqual(message.correlation_id, 7);
}

async function main() {
  await openManagement();
  await ring();
  await request();
  connection.removeAllListeners('disconnected');
  connection.close();
  console.log('rhea works');
}

main().catch(error => {
  console.error(error);
  process.exit(1);
});
