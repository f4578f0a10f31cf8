// publish.js
const {randomUUID} = require('node:crypto');
const withChannel = require('./connect');

const customers = Array.from({length: 100}, (_, n) => `customer-${n}`);
const unconfirmed = process.argv.slice(2).map(event => ({event, id: randomUUID()}));

withChannel(async channel => {
  let returned = 0;
  channel.on('return', () => returned++); // A message that reaches no queue returns before its confirm.
  while (unconfirmed.length > 0) {
    const {event, id} = unconfirmed[0];
    for (const customer of customers) {
      const headers = {'x-deduplication-header': `${id}/${customer}`};
      channel.publish('jobs', customer, Buffer.from(event), {persistent: true, mandatory: true, headers});
    }
    await channel.waitForConfirms();
    if (returned > 0) throw new Error(`${returned} messages have reached no queue`);
    console.log(`${event}: ${customers.length} confirmed`);
    unconfirmed.shift();
  }
});
