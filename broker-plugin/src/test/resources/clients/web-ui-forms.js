// The rules that all forms and lists of the web pages follow. Each scenario finds the pages and their forms by itself, so a new one cannot miss them.
'use strict';
const assert = require('assert');
const fs = require('fs');
const path = require('path');
const {base, shots, ALL, api, declareRing, eventually, Window, unfold, choose, press, openAt, play} = require('./web-ui-harness');

const GUEST = {authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}`};
const HUGE = '1234567890123456789';
const OBJECT_PAGES = [['queues', '/', 'jobs'], ['exchanges', '/', 'orders'], ['rings', '/', 'orders'], ['users', 'anna'], ['vhosts', '/']];

/** Asks the broker without parsing any JSON, which would round large numbers. */
async function raw(method, url, body) {
  const response = await fetch(`${base}api/${url}`, {method, headers: {...GUEST, 'content-type': 'application/json'}, body});
  const text = await response.text();
  assert.ok(response.ok, `${method} ${url}: ${text}`);
  return text;
}

const publish = (exchange, key, payload = 'x', vhost = '/') =>
  api('POST', ['exchanges', vhost, exchange, 'publish'], {routing_key: key, payload, payload_encoding: 'string', properties: {}});

/** One object of each kind, so that the pages show all their forms. */
async function furnish() {
  await declareRing('orders', {red: 1, green: 2});
  await api('PUT', ['queues', '/', 'jobs'], {durable: true, arguments: {'x-queue-type': 'elastic', 'x-tenant-word': 1}});
  await api('POST', ['bindings', '/', 'e', 'amq.fanout', 'q', 'jobs'], {routing_key: ''});
  for (const key of ['acme.1', 'acme.1', 'acme.1']) await publish('amq.fanout', key);
  await api('PUT', ['users', 'anna'], {password: 'secret', tags: 'management,policymaker'});
  await api('PUT', ['permissions', '/', 'anna'], {configure: '', write: '', read: '^pub\\.'});
}

async function show(window, ...route) {
  await window.page.evaluate(() => document.querySelector('#content').replaceChildren());
  await window.page.evaluate(() => location.hash = '#/overview?again');
  await window.visit(...route);
  await window.page.waitForFunction(hash => location.hash === hash && !document.querySelector('#content').innerText.includes('Loading…'),
      `#/${route.map(encodeURIComponent).join('/')}`);
}

const menuPages = async page => (await page.locator('#navigation a').evaluateAll(links => links.map(link => link.hash.slice(2)))).map(name => [name]);

/** The names of a page's forms: each is its heading and its button. */
const formsOf = page => page.locator('#content form').evaluateAll(forms => forms.map(form => {
  const part = form.closest('[role=group], details, section');
  const heading = part.getAttribute('aria-label') ?? part.querySelector('summary, h2').textContent;
  return `${heading}: ${form.querySelector('button:not([type=button])').textContent}`;
}));

async function formNamed(page, name) {
  const form = page.locator('#content form').nth((await formsOf(page)).indexOf(name));
  await form.evaluate(element => {
    for (let part = element; part; part = part.parentElement) {
      if (part.tagName === 'DETAILS') part.open = true;
    }
  });
  if (await form.evaluate(element => element.closest('.action-menu') !== null)) await choose(page, name.replace(/: [^:]*$/, ''));
  return form;
}

const control = (form, label) => {
  const [group, name] = label.includes('/') ? label.split('/') : [null, label];
  return (group ? form.getByRole('group', {name: group}) : form).getByLabel(name, {exact: true});
};

async function fill(form, values) {
  for (const [label, value] of Object.entries(values)) {
    if (label.endsWith(': name')) await form.getByRole('group', {name: label.split(':')[0]}).getByRole('button', {name: 'Add a row'}).click();
    const input = control(form, label).last();
    if (typeof value === 'boolean') await input.setChecked(value);
    else if (await input.evaluate(element => element.tagName === 'SELECT')) await input.selectOption(value);
    else await input.fill(value);
  }
}

/** Submits a form, and confirms a question that follows. Returns the notices, or else the text of the form's part of the page. */
async function submit(page, form, expected) {
  await page.evaluate(() => document.querySelector('#notices').replaceChildren());
  await form.locator('button:not([type=button])').click();
  const told = page.locator('#notices, #content [aria-live], #content .located').getByText(expected).first();
  const dialog = page.locator('dialog[open]');
  await told.or(dialog).or(page.locator('#notices .notice')).first().waitFor();
  if (await dialog.count() > 0) {
    if (await dialog.locator('.name').count() > 0) await dialog.getByLabel('Name').fill(await dialog.locator('.name').innerText());
    await dialog.locator('button[value=go]').click();
  }
  await told.waitFor({timeout: 20_000}).catch(async () => assert.fail(`expected ${expected}, but got: ${await page.locator('#notices').innerText()}`));
  for (const text of await page.locator('#notices .notice span').allInnerTexts()) {
    assert.match(text, / .*[.!?]$/s, 'a notice is no sentence');
    assert.doesNotMatch(text, /Not Found|[A-Z]{3,}_[A-Z]+|_not_|undefined|null/, 'a notice is raw');
  }
}

/** A shovel that reaches the broker under test over TCP, as it would another broker. */
const shovel = (port, password, more) => ({value: {'src-uri': 'amqp://', 'src-queue': 'red', 'dest-uri': `amqp://mover:${password}@127.0.0.1:${port}/far`, 'dest-queue': 'to', ...more}, declared_by: 'anna'});
const policy = (resource, noun) => ({
  route: ['policies'], add: `Add ${noun}: Add`, typed: {Name: resource, Pattern: 'x'}, edit: `Edit ${noun.replace(/^an? /, '')} ${resource}`, path: [resource, '/', resource],
  stored: {pattern: '^p', priority: 3, 'apply-to': 'queues', definition: {'max-length': 5}}, shown: {Pattern: '^p', Priority: '3', 'Definition: value': '5'},
  meanwhile: {pattern: '^q', priority: 3, 'apply-to': 'queues', definition: {'max-length': 5, 'message-ttl': 9}}, change: {'Definition: value': '6'},
  result: {pattern: '^q', priority: 3, 'apply-to': 'queues', definition: {'max-length': 6, 'message-ttl': 9}},
});
const limit = (kind, noun, owner) => ({
  route: ['limits'], add: `Add a ${noun} limit: Add`, typed: {...(kind === 'user' && {User: owner}), Value: '1'}, edit: `Edit ${noun} limit max-connections of ${owner}`,
  path: [`${kind}-limits`, owner, 'max-connections'], read: [`${kind}-limits`, owner], stored: {value: 70}, shown: {Value: '70'}, change: {Value: '80'},
  result: {value: {'max-connections': 80}},
});

/**
 * The objects that the pages store. Somebody else saves `meanwhile` while the form is open, and then the user saves `change`.
 * `edit` is the button that opens the form, and `form` a form that the page has anyway.
 */
const storedObjects = port => [
  {
    route: ['users', 'bob'], list: ['users'], add: 'Add a user: Add', typed: {Name: 'bob', Password: 'other'}, form: 'Change tags and password: Save', path: ['users', 'bob'],
    stored: {password: 'secret', tags: 'administrator,custom'}, shown: {administrator: true, monitoring: false},
    meanwhile: {password: 'newer', tags: 'custom'}, change: {monitoring: true}, result: {tags: ['custom', 'monitoring']},
    check: () => api('GET', ['whoami'], undefined, 'bob:newer'),
  },
  {
    route: ['vhosts', 'stage'], list: ['vhosts'], add: 'Add a virtual host: Add', typed: {Name: 'stage', Description: 'other'}, form: 'Change this virtual host: Save', path: ['vhosts', 'stage'],
    stored: {description: 'old', default_queue_type: 'quorum'}, shown: {Description: 'old', 'Default queue type': 'quorum'},
    meanwhile: {description: 'newer'}, change: {Tags: 'qa'}, result: {description: 'newer', tags: ['qa'], default_queue_type: 'quorum'},
  },
  {
    route: ['users', 'anna'], add: 'Add a permission: Add', typed: {}, edit: 'Edit permission of anna in /', path: ['permissions', '/', 'anna'],
    stored: {configure: '', write: '', read: '^pub\\.'}, shown: {Configure: '', Write: '', Read: '^pub\\.'},
    meanwhile: {configure: '', write: '^w', read: '^pub\\.'}, change: {Read: '^r'}, result: {configure: '', write: '^w', read: '^r'},
  },
  {
    route: ['vhosts', '/'], add: 'Add a topic permission: Add', typed: {User: 'anna'}, edit: 'Edit topic permission of anna in / on amq.topic', path: ['topic-permissions', '/', 'anna'],
    stored: {exchange: 'amq.topic', write: '^a', read: ''}, shown: {Write: '^a', Read: ''},
    meanwhile: {exchange: 'amq.topic', write: '^b', read: ''}, change: {Read: '^r'}, result: {write: '^b', read: '^r'},
  },
  policy('policies', 'a policy'),
  policy('operator-policies', 'an operator policy'),
  limit('vhost', 'virtual host', '/'),
  limit('user', 'user', 'anna'),
  {
    route: ['shovels'], add: 'Add a shovel: Add', typed: {Name: 'far', 'Source/Queue or exchange': 'red', 'Destination/Queue or exchange': 'green'}, edit: 'Edit shovel far',
    path: ['parameters', 'shovel', '/', 'far'], stored: shovel(port, 'wrong'), shown: {'Destination/URI': `amqp://127.0.0.1:${port}/far`, 'Destination/User': 'mover', 'Destination/Password': ''},
    meanwhile: shovel(port, 'wrong', {'reconnect-delay': 0}), change: {'Destination/Password': 'r$&ight'}, result: shovel(port, 'r%24%26ight', {'reconnect-delay': 0}),
  },
  {
    route: ['queues', '/', 'jobs'], edit: 'Manage…', path: ['queues', '/', 'jobs', 'tenants', 'overrides'], stored: {overrides: {acme: {weight: 2}}}, shown: {'Tenant weight': '2'},
    meanwhile: {overrides: {acme: {max_length: 50}}}, change: {'Tenant weight': '3'}, read: ['queues', '/', 'jobs', 'tenants'], result: {},
    check: async listed => assert.deepStrictEqual(listed.tenants[0].overrides, {weight: 3, max_length: 50}),
  },
  {route: ['overview'], form: 'Rename the cluster: Rename', path: ['cluster-name'], stored: {name: 'old'}, shown: {'Cluster name': 'old'}, change: {'Cluster name': 'new'}, result: {name: 'new'}},
];

const QUEUE = ['queues', '/', 'jobs'];
const EMPTY = ['queues', '/', 'red'];
const RING = ['rings', '/', 'orders'];
const EXCHANGE = ['exchanges', '/', 'orders'];

/** Requests that have no effect, or not the expected one: the page, the form, what is typed, and what the page must say. */
const IN_VAIN = [
  [['queues'], 'Declare a queue: Declare', {Name: 'red'}, 'exists already, so nothing has changed'],
  [['queues'], 'Declare a queue: Declare', {Name: 'new', Type: 'quorum', 'Arguments: name': 'x-queue-type', 'Arguments: value': 'classic'}, 'contradicts'],
  [['exchanges'], 'Declare an exchange: Declare', {Name: 'orders', Durable: false}, 'exists already, so nothing has changed'],
  [['exchanges'], 'Declare an exchange: Declare', {Name: 'new', 'Header or property name': 'customer'}, 'whether customer is a header or a property'],
  [['exchanges'], 'Declare an exchange: Declare', {'Hash on': 'hash-header', 'Header or property name': ''}, 'Enter the name of the header'],
  [EXCHANGE, 'Add a binding: Bind', {Destination: 'blue', Weight: '5'}, 'the weight 0, which an operator has pinned'],
  [EXCHANGE, 'Add a binding: Bind', {Destination: 'green', Weight: '5'}, 'on the ring already, with the weight 2'],
  [EXCHANGE, 'Add a binding: Bind', {Destination: 'typo'}, /no queue 'typo'/i],
  [EXCHANGE, 'Publish a message: Publish', {'Properties: name': 'delivery_mode', 'Properties: value': '2'}, 'contradicts'],
  [['exchanges', '/', 'amq.direct'], 'Publish a message: Publish', {}, 'not routed to any queue'],
  [RING, 'Weights and shares: Add', {'New destination': 'red'}, 'is on the ring already'],
  [QUEUE, 'Bind to an exchange: Bind', {'From exchange': 'amq.fanout'}, 'exists already, so nothing has changed'],
  [QUEUE, 'Bind to an exchange: Bind', {'From exchange': 'typo'}, 'The exchange “typo” does not exist'],
  [QUEUE, 'Peek at a message: Peek', {Position: '2', 'Or the first with key': 'acme.1'}, 'either a position or a key'],
  [QUEUE, 'Get messages: Get', {Messages: '10'}, 'one message of a key at a time'],
  [QUEUE, 'Return dead letters to their origin: Redrive…', {}, 'Would return 0'],
  [QUEUE, 'Move messages: Move…', {Destination: 'jobs'}, 'in this queue already'],
  [QUEUE, 'Move messages: Move…', {Destination: 'typo'}, '0 messages moved'],
  [QUEUE, 'List or drop a key’s messages: List', {'Key to list': 'acme.typo'}, 'has 0 messages'],
  [QUEUE, 'List or drop a key’s messages: Purge the key…', {'Key to purge': 'acme.typo'}, 'Would drop 0 messages'],
  [QUEUE, 'Pause a key: Pause the key', {'Key to pause': 'acme.typo'}, 'No message has this key'],
  [QUEUE, 'Change this queue: Preview the change…', {}, 'Add, edit or remove an argument first'],
  [QUEUE, 'Set a member’s weight: Preview…', {'Member id': 'typo', 'Member weight': '2'}, 'No member has this id'],
  [EMPTY, 'Pause this queue: Pause the queue', {}, 'replaces its earlier pause'],
  [EMPTY, 'Purge or delete this queue: Purge…', {}, 'nothing was purged'],
  [['users', 'anna'], 'Change tags and password: Save', {}, 'nothing was saved'],
  [['users', 'anna'], 'Add a topic permission: Add', {Exchange: 'amq.direct'}, 'restricts nothing'],
  [['vhosts', '/'], 'Add a permission: Add', {User: 'typo'}, 'The user “typo” or the virtual host “/” does not exist'],
  [['limits'], 'Add a user limit: Add', {User: 'typo', Value: '1'}, 'The user “typo” does not exist'],
];

/** The forms that neither table covers: they always have their effect, or the scenario `notices` tries them by itself. */
const OTHERS = /^(Export|Import|Where does a key go\?|Manage a tenant that is not listed|Delete this [a-z ]+): |: Delete…$/;

/** The buttons that send no change to the broker. */
const HARMLESS = /^(|Previous|Next|Restore defaults|Add a row|Locate|Peek|Get|List|Select .*|Show .*|Save the payload)$/;

play({
  async editing(browser) {
    await furnish();
    const window = await openAt(browser, {}, 'overview');
    const {page} = window;
    const kinds = storedObjects((await api('GET', ['overview'])).listeners.find(one => one.protocol === 'amqp').port);
    for (const kind of kinds) {
      const read = async () => [await api('GET', kind.read ?? kind.path)].flat()[0];
      await api('PUT', kind.path, kind.stored);
      await show(window, ...(kind.list ?? kind.route));
      if (kind.add) {
        const before = await read();
        const form = await formNamed(page, kind.add);
        await fill(form, kind.typed);
        await submit(page, form, 'exists already');
        assert.deepStrictEqual(await read(), before, `${kind.add} has replaced an object`);
      }
      if (kind.list) await show(window, ...kind.route);
      if (kind.edit) await press(page, kind.edit);
      const form = kind.form ? await formNamed(page, kind.form) : page.locator('#content form:visible', {has: page.getByRole('button', {name: /^Save/})});
      for (const [label, value] of Object.entries(kind.shown)) {
        const input = control(form, label);
        assert.strictEqual(await (typeof value === 'boolean' ? input.isChecked() : input.inputValue()), value, `${kind.path}: ${label}`);
      }
      await fill(form, kind.change);
      if (kind.meanwhile) await api('PUT', kind.path, kind.meanwhile);
      await submit(page, form, / changed\.$/);
      const saved = await read();
      assert.deepStrictEqual(Object.fromEntries(Object.keys(kind.result).map(name => [name, saved[name]])), kind.result, `${kind.path}`);
      await kind.check?.(saved);
    }

    const covered = new Set([...kinds.flatMap(kind => [kind.add, kind.form]), ...IN_VAIN.map(([, name]) => name)]);
    for (const route of [...await menuPages(page), ...OBJECT_PAGES]) {
      await show(window, ...route);
      assert.deepStrictEqual((await formsOf(page)).filter(name => !covered.has(name) && !OTHERS.test(name)), [], `${route}: add these forms to storedObjects or IN_VAIN`);
    }
    await window.close();
  },

  async notices(browser) {
    await furnish();
    await api('PUT', ['queues', '/', 'blue'], {durable: true});
    await api('PUT', ['rings', '/', 'orders', 'weights'], {weights: {blue: 0}, pin: true});
    await api('PUT', ['queues', '/', 'red', 'pause'], {});
    const window = await openAt(browser, {}, 'overview');
    const {page} = window;
    [400, 404].forEach(status => window.expected.add(status));
    let shown = '';
    for (const [route, name, typed, expected] of IN_VAIN) {
      if (shown !== String(route)) await show(window, ...route);
      shown = String(route);
      const form = await formNamed(page, name);
      await fill(form, typed);
      await submit(page, form, expected);
    }

    await show(window, ...QUEUE);
    const other = await formNamed(page, 'Manage a tenant that is not listed: Manage…');
    await fill(other, {Tenant: 'typo'});
    await press(other, 'Manage…');
    await press(page, 'Resume the tenant');
    await page.getByText('The tenant was not paused.').waitFor();
    await submit(page, page.locator('form', {hasText: 'Pause the tenant for'}), 'No message has this tenant');

    await show(window, 'definitions');
    await page.getByLabel('File').setInputFiles({name: 'other.json', mimeType: 'application/json', buffer: Buffer.from('{"name": "a package"}')});
    await submit(page, await formNamed(page, 'Import: Import…'), 'Nothing was imported');

    await show(window, 'connections');
    await page.getByText('Page 1 of 1').waitFor();
    await page.goto(`${base}#/queues?page=9`);
    await page.getByRole('link', {name: 'green'}).waitFor();
    await show(window, 'queues', '/', 'typo');
    await page.getByText('The queue “typo” does not exist in the virtual host “/”.').waitFor();
    await window.close();
  },

  async data(browser) {
    await furnish();
    await raw('PUT', 'queues/%2F/large', `{"durable": true, "arguments": {"x-max-length-bytes": 9223372036854775807}}`);
    await raw('PUT', 'policies/%2F/large', `{"pattern": "^none", "definition": {"max-length-bytes": ${HUGE}, "dead-letter-exchange": "${HUGE}"}}`);
    const window = await openAt(browser, {}, 'policies');
    const {page} = window;
    const saved = async button => {
      const [download] = await Promise.all([page.waitForEvent('download'), press(page, button)]);
      return fs.readFileSync(await download.path(), 'utf8');
    };
    const hugeRow = title => ({[`${title}: name`]: 'tenant', [`${title}: value`]: HUGE, [`${title}: type`]: 'number'});
    await page.getByText(HUGE, {exact: true}).waitFor();
    await press(page, 'Edit policy large');
    let form = page.getByRole('region', {name: 'Edit policy large'});
    await fill(form, {Priority: '1'});
    await submit(page, form, 'changed.');
    const edited = await raw('GET', 'policies/%2F/large');
    assert.ok(edited.includes(`"max-length-bytes":${HUGE}`) && edited.includes(`"dead-letter-exchange":"${HUGE}"`), edited);

    await show(window, 'queues', '/', 'large');
    assert.match(await page.locator('#content').textContent(), /x-max-length-bytes9223372036854775807/);
    form = await formNamed(page, 'Bind to an exchange: Bind');
    await fill(form, {'From exchange': 'amq.headers', ...hugeRow('Arguments')});
    await submit(page, form, 'is bound');
    await page.getByRole('table', {name: 'Bindings'}).getByText(HUGE).waitFor();
    const payload = `${'ü'.repeat(60_000)}\ufeff"${HUGE}"`;
    form = await formNamed(page, 'Publish a message: Publish');
    assert.strictEqual(await form.getByLabel('Routing key').count(), 0, 'a routing key would take the message elsewhere');
    await fill(form, {Payload: payload, ...hugeRow('Headers')});
    await submit(page, form, 'Published and routed.');
    await submit(page, await formNamed(page, 'Peek at a message: Peek'), 'shows only the first 50,000 bytes');
    await page.locator('.message .pairs').getByText(HUGE).waitFor();
    form = await formNamed(page, 'Get messages: Get');
    await fill(form, {'Payload encoding': 'base64'});
    await submit(page, form, 'Only the first 50,000 characters');
    assert.ok(await saved('Save the payload') === payload, 'the saved base64 payload differs');
    await fill(form, {'Payload encoding': 'auto', 'Ack mode': 'ack_requeue_false'});
    await submit(page, form, /^ü{50000}$/);
    assert.ok(await saved('Save the payload') === payload, 'the saved text payload differs');
    form = await formNamed(page, 'Change this queue: Preview the change…');
    await eventually(async () => assert.strictEqual(await control(form, 'New arguments: value').first().inputValue(), '9223372036854775807'));
    await control(form, 'New arguments: value').first().fill('9223372036854775806');
    await press(form, 'Preview the change…');
    await page.getByRole('dialog').getByText('9223372036854775806', {exact: true}).first().waitFor();
    await press(page.getByRole('dialog'), 'Cancel');

    await show(window, 'definitions');
    const file = await saved('Download');
    assert.strictEqual(file, await raw('GET', 'definitions'));
    assert.ok(file.includes(`"tenant":${HUGE}`));

    for (const [from, to] of [['jobs', 'red'], ['red', 'jobs']]) {
      await show(window, 'queues', '/', from);
      form = await formNamed(page, 'Move messages: Move…');
      await fill(form, {Destination: to});
      await submit(page, form, `3 messages moved to ${to}.`);
    }
    assert.strictEqual((await api('GET', ['queues', 'quorum', '/', 'jobs', 'peek', '3'])).routing_key, 'acme.1');
    await window.close();
  },

  async offers(browser) {
    await furnish();
    await api('PUT', ['rings', '/', 'orders', 'weights'], {weights: {red: 3}, pin: true});
    await api('POST', ['queues', '/', 'jobs', 'keys', 'pause'], {key: 'acme.1'});
    await api('POST', ['queues', '/', 'jobs', 'tenants', 'pause'], {tenant: 'acme'});
    await api('PUT', ['queues', '/', 'jobs', 'pause'], {});
    await api('PUT', ['users', 'anna'], {password: 'secret', tags: 'management,monitoring'});
    const window = await Window.open(browser);
    const {page} = window;
    await window.login('anna', 'secret');
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    window.expected.add(401);
    const offered = async route => {
      await show(window, ...route);
      const texts = await page.locator('#content button:not(.sort)').evaluateAll(all => all.filter(one => !one.closest('[hidden]:not([role=group])')).map(one => one.textContent));
      return [...new Set(texts)].filter(text => !HARMLESS.test(text));
    };
    for (const route of [...await menuPages(page), ...OBJECT_PAGES.filter(([first]) => first !== 'users')]) {
      assert.deepStrictEqual(await offered(route), [], `${route} offers changes to a user without permissions`);
    }

    // The open page follows a change of the permissions. Reading a queue allows its purge, as in RabbitMQ.
    await show(window, ...QUEUE);
    await api('PUT', ['permissions', '/', 'anna'], {configure: '', write: '^mine', read: '.*'});
    await page.getByRole('option', {name: 'Get messages'}).waitFor({state: 'attached'});
    assert.deepStrictEqual(await offered(QUEUE), ['Redrive…', 'Move…', 'Purge the key…', 'Purge…']);
    await page.screenshot({path: path.join(shots, 'queue-of-a-reader.png'), fullPage: true});
    assert.deepStrictEqual(await offered(RING), ['Add']);
    await api('PUT', ['permissions', '/', 'anna'], ALL);
    await eventually(async () => assert.ok((await offered(RING)).includes('Unpin…')));

    // The queue that holds a delayed exchange's messages can only be peeked at, and needs no consumer.
    await api('PUT', ['exchanges', '/', 'later'], {type: 'x-delayed-message', arguments: {'x-delayed-type': 'fanout'}});
    await api('POST', ['exchanges', '/', 'later', 'publish'], {routing_key: '', payload: 'x', payload_encoding: 'string', properties: {headers: {'x-delay': 3_600_000}}});
    assert.deepStrictEqual(await offered(['queues', '/', 'amq.delayed.later']), []);
    await choose(page, 'Peek at a message');
    await eventually(async () => assert.match(await page.locator('.queue-summary').innerText(), /^running\s+1 ready/));

    // No link leads to a page that the user may not open.
    await api('PUT', ['policies', '/', 'capped'], {pattern: '^jobs$', definition: {'max-length': 9}});
    await api('PUT', ['users', 'anna'], {password: 'secret', tags: 'management'});
    await page.locator('#navigation').getByText('Nodes').waitFor({state: 'detached'});
    const open = (await menuPages(page)).flat();
    for (const route of [['overview'], QUEUE, RING, EXCHANGE]) {
      await show(window, ...route);
      const targets = await page.locator('#content a[href]').evaluateAll(links => links.map(link => link.hash.split('/')[1]));
      assert.deepStrictEqual(targets.filter(target => !open.includes(target)), [], `${route}`);
    }
    await window.close();
  },

  async scope(browser) {
    await api('PUT', ['exchanges', 'foreign', 'foreign-ring'], {type: 'x-consistent-hash'});
    await api('PUT', ['queues', 'foreign', 'foreign-paused'], {durable: true});
    await publish('amq.default', 'foreign-paused', 'x', 'foreign');
    await api('PUT', ['queues', 'foreign', 'foreign-paused', 'pause'], {});
    await api('PUT', ['policies', 'foreign', 'foreign-policy'], {pattern: '^none', definition: {'max-length': 1}});
    await api('PUT', ['vhost-limits', 'foreign', 'max-queues'], {value: 9});
    await api('PUT', ['parameters', 'shovel', 'foreign', 'foreign-shovel'], {value: {'src-uri': 'amqp:///foreign', 'src-queue': 'a', 'dest-uri': 'amqp:///foreign', 'dest-queue': 'b'}});
    const window = await openAt(browser, {}, 'overview');
    const {page} = window;
    const text = () => page.locator('#content').evaluate(content => [...content.querySelectorAll('table, .tiles, .banner')].map(part => part.textContent).join());
    const unscoped = ['nodes', 'routers', 'users', 'vhosts', 'definitions'];
    const routes = (await menuPages(page)).filter(([name]) => !unscoped.includes(name));
    for (const chosen of ['foreign', '/']) {
      await page.locator('#vhost').selectOption(chosen);
      for (const route of routes) {
        await show(window, ...route);
        await eventually(async () => assert.strictEqual((await text()).includes('foreign'), chosen === 'foreign', `${route} with the choice ${chosen}`));
      }
    }
    await show(window, 'overview');
    assert.match(await text(), /0Connections0Channels\d+Exchanges0Queues0Consumers/);

    // A virtual host that somebody else adds appears in the open form.
    await show(window, 'queues');
    const form = await unfold(page, 'Declare a queue');
    await fill(form, {Name: 'typed'});
    await api('PUT', ['vhosts', 'later'], {});
    await form.getByLabel('Virtual host').selectOption('later');
    assert.strictEqual(await control(form, 'Name').inputValue(), 'typed');
    await show(window, 'vhosts', 'foreign');
    await page.locator('.facts div', {hasText: /^Limitsmax-queues9$/}).waitFor();
    await window.close();
  },
});
