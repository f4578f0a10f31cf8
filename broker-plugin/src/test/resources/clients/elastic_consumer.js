// As elastic_consumer.py, with amqplib. Arguments: the port, the queue, the consumer's name, the log file.
// It handles deliveries concurrently, each after a random delay.
'use strict';
const fs = require('fs');
const timers = require('timers/promises');
const amqp = require('amqplib');

async function main() {
  const [port, queue, name, log] = process.argv.slice(2);
  const connection = await amqp.connect(`amqp://guest:guest@127.0.0.1:${port}`);
  connection.on('error', () => process.exit(1));
  const channel = await connection.createChannel();
  await channel.prefetch(20);
  await channel.consume(queue, async (message) => {
    await timers.setTimeout(3 * Math.random());
    const accepted = Math.random() >= 0.01;
    fs.appendFileSync(log, `${name} ${accepted ? 'ack' : 'nack'} ${message.content}\n`);
    if (accepted) {
      channel.ack(message);
    } else {
      channel.nack(message);
    }
  });
}

main();
