// work.js
const withChannel = require('./connect');
const handle = require('./handle');

const HANDLERS = 50;
const TIMEOUT_MS = Number(process.env.HANDLER_TIMEOUT_MS ?? 30_000);
const running = new Set();

async function processMessage(channel, message) {
  const handler = new AbortController();
  const timer = setTimeout(() => handler.abort(), TIMEOUT_MS);
  running.add(handler);
  try {
    await handle(message, handler.signal);
    channel.ack(message); // Only now does the queue deliver this key's next message.
  } catch (error) {
    console.error(`${message.fields.routingKey} failed: ${error.message}`);
    channel.nack(message); // The queue retries it after a delay, and the key's later messages wait.
  } finally {
    clearTimeout(timer);
    running.delete(handler);
  }
}

withChannel(async channel => {
  await channel.prefetch(HANDLERS);
  try {
    await new Promise((_, fail) => {
      channel.on('close', () => fail(new Error('the channel has closed')));
      channel.consume('jobs', message => {
        if (message === null) fail(new Error('the broker has cancelled the consumer'));
        else processMessage(channel, message).catch(fail);
      }).catch(fail);
    });
  } finally {
    running.forEach(handler => handler.abort()); // The queue delivers their messages again.
  }
});
