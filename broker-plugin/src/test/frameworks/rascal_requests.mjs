// A rascal worker that sends requests through a publication. request_scenario.py describes its handler.
import {once} from 'node:events';
import rascal from 'rascal';
import {askService} from './service.mjs';

const broker = await rascal.BrokerAsPromised.create(rascal.withDefaultConfig({
  vhosts: {
    [process.env.VHOST]: {
      connection: {url: process.env.BROKER},
      exchanges: {'amq.delivery': {assert: false, check: false}},
      queues: {jobs: {options: {arguments: {'x-queue-type': 'elastic', 'x-tenant-word': 1}}}},
      publications: {requests: {exchange: 'amq.delivery'}},
      subscriptions: {jobs: {queue: 'jobs'}},
    },
  },
}));
broker.on('error', console.error);

async function request(message, verb, ms) {
  const headers = {receipt: message.properties.headers['x-receipt'], ms};
  await once(await broker.publish('requests', '', {routingKey: verb, options: {headers}}), 'success');
}

const subscription = await broker.subscribe('jobs');
subscription.on('error', console.error);
subscription.on('message', async (message, job, ackOrNack) => {
  const lease = setInterval(() => request(message, 'extend', 5000).catch(console.error), 1000);
  try {
    const wait = await askService(job, message.properties.headers).finally(() => clearInterval(lease));
    if (wait) {
      await request(message, ...wait);
      throw new Error('the job must wait');
    }
    ackOrNack();
  } catch (error) {
    ackOrNack(error, {strategy: 'nack', requeue: true});
  }
});
