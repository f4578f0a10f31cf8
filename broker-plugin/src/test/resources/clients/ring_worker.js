// As ring_worker.py, with amqplib's defaults and the same arguments.
'use strict';
const fs = require('fs');
const timers = require('timers/promises');
const amqp = require('amqplib');

const [addresses, queues, name, jobMillis, log] = process.argv.slice(2);
const report = (error) => console.error(`${name}: ${error.message}`);

async function handle(channel, message) {
  await timers.setTimeout(Number(jobMillis));
  fs.appendFileSync(log, `${name} ${message.fields.redelivered ? 'redelivered' : 'ack'} ${message.content}\n`);
  channel.ack(message);
}

// Rejects when the connection has ended.
async function consume(connection) {
  const channel = await connection.createChannel();
  await new Promise((resolve, reject) => {
    channel.on('error', reject).on('close', () => reject(new Error('the channel has closed')));
    // amqplib does not wait for a handler, so a chain of promises keeps the messages in order.
    let jobs = Promise.resolve();
    for (const queue of queues.split(',')) {
      channel.consume(queue, (message) => {
        jobs = jobs.then(() => handle(channel, message));
        jobs.catch(reject);
      }).catch(reject);
    }
  });
}

async function main() {
  const nodes = addresses.split(',');
  for (let attempt = 0; ; attempt++) {
    let connection;
    try {
      connection = await amqp.connect(`amqp://${nodes[attempt % nodes.length]}`, {clientProperties: {connection_name: name}});
      connection.on('error', report);
      await consume(connection);
    } catch (error) {
      report(error);
      connection?.close().catch(() => {}); // It may be closed already.
    }
    await timers.setTimeout(200);
  }
}

main();
