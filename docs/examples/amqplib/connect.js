// connect.js
const {hostname} = require('node:os');
const {setTimeout: sleep} = require('node:timers/promises');
const amqp = require('amqplib');

const uris = (process.env.AMQP_URI ?? 'amqp://localhost').split(',');
const report = error => console.error(error.message);

// Calls use(channel). If that fails, connects to the next node and calls it again.
module.exports = async function withChannel(name, use) {
  const clientProperties = {connection_name: `${name} ${process.pid}@${hostname()}`};
  for (let attempt = 0; ; attempt++) {
    let connection;
    try {
      connection = await amqp.connect(uris[attempt % uris.length], {timeout: 10_000, clientProperties});
      connection.on('error', report); // An error without a listener would end the process.
      const channel = await connection.createConfirmChannel();
      channel.on('error', report);
      await channel.assertExchange('jobs', 'fanout', {durable: true});
      await channel.assertQueue('jobs', {durable: true, arguments: {'x-queue-type': 'elastic', 'x-tenant-word': 1}});
      await channel.bindQueue('jobs', 'jobs', '');
      return await use(channel);
    } catch (error) {
      console.error(`${error.message || error.code}; connecting again in 1 s`);
    } finally {
      connection?.close().catch(() => {}); // It may be closed already.
    }
    await sleep(1000);
  }
};
