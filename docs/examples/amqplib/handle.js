// handle.js
const {setTimeout: sleep} = require('node:timers/promises');

// Stands for a call to a service, such as fetch(url, {signal}).
module.exports = async function handle(message, signal) {
  await sleep(Math.random() * 100, undefined, {signal});
  console.log(`${message.fields.routingKey} ${message.content}`);
};
