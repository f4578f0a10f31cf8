// publish.js
const {randomUUID} = require('node:crypto');
const withChannel = require('./connect');

const keys = Array.from({length: 100}, (_, n) => `customer-${n % 10}.order-${n}`);
const unconfirmed = process.argv.slice(2).map(event => ({event, id: randomUUID()}));

withChannel('publisher', async channel => {
  let returned = 0;
  channel.on('return', () => returned++); // A message that reaches no queue returns before its confirm.
  while (unconfirmed.length > 0) {
    const {event, id} = unconfirmed[0];
    for (const key of keys) {
      const headers = {'x-deduplication-header': `${id}/${key}`};
      channel.publish('jobs', key, Buffer.from(event), {persistent: true, mandatory: true, headers});
    }
    await channel.waitForConfirms();
    if (returned > 0) throw new Error(`${returned} messages have reached no queue`);
    console.log(`${event}: ${keys.length} confirmed`);
    unconfirmed.shift();
  }
});
