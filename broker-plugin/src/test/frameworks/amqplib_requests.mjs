// An amqplib worker that sends requests on its consumer's channel. request_scenario.py describes its handler.
import {once} from 'node:events';
import {setTimeout as sleep} from 'node:timers/promises';
import amqp from 'amqplib';
import {askService} from './service.mjs';

let latestChannel; // A handler from before a reconnect sends its requests here, so that they reach the broker.

async function handle(channel, message) {
  const {headers} = message.properties;
  const request = async (verb, ms) =>
    latestChannel.publish('amq.delivery', verb, Buffer.alloc(0), {headers: {receipt: headers['x-receipt'], ms}});
  const lease = setInterval(() => request('extend', 5000).catch(console.error), 1000);
  const wait = await askService(message.content, headers).finally(() => clearInterval(lease));
  if (!wait) return channel.ack(message);
  await request(...wait).finally(() => channel.nack(message));
}

async function consume() {
  const connection = await amqp.connect(process.env.BROKER);
  connection.on('error', console.error);
  const channel = await connection.createChannel();
  latestChannel = channel;
  await channel.assertQueue('jobs', {arguments: {'x-queue-type': 'elastic', 'x-tenant-word': 1}});
  await channel.prefetch(8);
  await channel.consume('jobs', message => handle(channel, message).catch(console.error));
  await once(channel, 'close');
}

for (;;) { // amqplib does not reconnect by default.
  await consume().catch(console.error);
  await sleep(1000);
}
