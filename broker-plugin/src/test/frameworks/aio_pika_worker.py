"""An aio-pika worker. driver.py describes its environment."""
import asyncio
import os
import urllib.request

import aio_pika


async def handle(message):
    processing = message.process() if os.environ['FAILURES'] == 'defaults' else message.process(requeue=True)
    async with processing:
        await asyncio.to_thread(lambda: urllib.request.urlopen(os.environ['SERVICE'], message.body).close())


async def main():
    connection = await aio_pika.connect_robust(os.environ['BROKER'])
    channel = await connection.channel()
    queue = await channel.declare_queue('jobs', durable=True, arguments={'x-queue-type': 'elastic'})
    await queue.consume(handle)
    await asyncio.Future()


asyncio.run(main())
