// A NestJS microservice, and a client that sends the jobs on standard input. driver.py describes their environment.
import 'reflect-metadata';
import {createInterface} from 'node:readline';
import {Controller, Module} from '@nestjs/common';
import {NestFactory} from '@nestjs/core';
import {ClientProxyFactory, Ctx, EventPattern, Payload, RmqRecord, Transport} from '@nestjs/microservices';
import {callService} from './service.mjs';

class Jobs {
  async handle(job, context) {
    const channel = context.getChannelRef();
    try {
      await callService(job);
      channel.ack(context.getMessage());
    } catch {
      channel.nack(context.getMessage());
    }
  }
}

class Worker {}

// JavaScript has no syntax for decorators.
Payload()(Jobs.prototype, 'handle', 0);
Ctx()(Jobs.prototype, 'handle', 1);
EventPattern('job')(Jobs.prototype, 'handle', Object.getOwnPropertyDescriptor(Jobs.prototype, 'handle'));
Controller()(Jobs);
Module({controllers: [Jobs]})(Worker);

const options = {
  urls: [process.env.BROKER],
  queue: 'jobs',
  queueOptions: {durable: true, arguments: {'x-queue-type': 'elastic', 'x-hash-header': 'key'}},
};
const microservice = await NestFactory.createMicroservice(Worker, {
  transport: Transport.RMQ,
  options: {...options, noAck: false, prefetchCount: 20},
});
await microservice.listen();

const client = ClientProxyFactory.create({transport: Transport.RMQ, options});
await client.connect();
for await (const job of createInterface({input: process.stdin})) {
  client.emit('job', new RmqRecord(job, {headers: {key: job.split(':')[0]}}));
}
