// work.js
const withChannel = require('./connect');
const handle = require('./handle');

const HANDLERS = 50;
const TIMEOUT_MS = Number(process.env.HANDLER_TIMEOUT_MS ?? 30_000);
const LEASE_MS = Number(process.env.LEASE_MS ?? 30_000);
const running = new Map();
const stopping = new Promise(resolve => process.once('SIGTERM', resolve));

async function processMessage(channel, message, handler) {
  const request = (verb, ms) =>
    channel.publish('amq.delivery', verb, Buffer.alloc(0), {headers: {receipt: message.properties.headers?.['x-receipt'] ?? '', ms}});
  const timer = setTimeout(() => handler.abort(), TIMEOUT_MS);
  const lease = setInterval(() => handler.signal.aborted || request('extend', LEASE_MS), LEASE_MS / 3);
  try {
    await handle(message, handler.signal);
    channel.ack(message); // Only now does the queue deliver this key's next message.
  } catch (error) {
    console.error(`${message.fields.routingKey} failed: ${error.message}`);
    if (error.retryAfterMs !== undefined) request('back-off', error.retryAfterMs);
    channel.nack(message); // The queue retries it after a delay, and the key's later messages wait.
  } finally {
    clearTimeout(timer);
    clearInterval(lease);
    running.delete(handler);
  }
}

withChannel('worker', async channel => {
  await channel.prefetch(HANDLERS);
  try {
    await new Promise((done, fail) => {
      channel.on('close', () => fail(new Error('the channel has closed')));
      channel.consume('jobs', message => {
        if (message === null) return fail(new Error('the broker has cancelled the consumer'));
        const handler = new AbortController();
        running.set(handler, processMessage(channel, message, handler).catch(fail));
      }, {arguments: {'x-concurrency': HANDLERS}}).then(async ({consumerTag}) => {
        await stopping;
        await channel.cancel(consumerTag);
        await Promise.all(running.values()); // The running jobs finish, and are acknowledged.
        done(channel.close());
      }).catch(fail);
    });
  } finally {
    running.forEach((_, handler) => handler.abort()); // The queue delivers their messages again.
  }
});
