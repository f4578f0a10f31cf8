// A rascal worker. driver.py describes its environment.
import rascal from 'rascal';
import {callService} from './service.mjs';

const broker = await rascal.BrokerAsPromised.create(rascal.withDefaultConfig({
  vhosts: {
    [process.env.VHOST]: {
      connection: {url: process.env.BROKER},
      queues: {jobs: {options: {arguments: {'x-queue-type': 'elastic'}}}},
      subscriptions: {jobs: {queue: 'jobs'}},
    },
  },
}));
broker.on('error', console.error);

const subscription = await broker.subscribe('jobs');
subscription.on('error', console.error);
subscription.on('message', async (message, job, ackOrNack) => {
  try {
    await callService(job);
    ackOrNack();
  } catch (error) {
    if (process.env.FAILURES === 'defaults') ackOrNack(error);
    else ackOrNack(error, {strategy: 'nack', requeue: true});
  }
});
