// The rules that all actions and pages of the web UI follow. Each scenario goes through everything that its rule covers.
'use strict';
const assert = require('assert');
const path = require('path');
const amqp = require('amqplib');
const {shots, ALL, api, locate, declareRing, eventually, unfold, choose, press, amend, openAt, play} = require('./web-ui-harness');

const SCREEN = {width: 1280, height: 720};

const declare = (queue, args = {}) => api('PUT', ['queues', '/', queue], {durable: true, arguments: args});

async function publish(count, exchange, key, {vhost = '/', headers = {}} = {}) {
  for (let i = 0; i < count; i++) {
    await api('POST', ['exchanges', vhost, exchange, 'publish'], {properties: {headers}, routing_key: key, payload: 'x', payload_encoding: 'string'});
  }
}

const fill = (queue, count) => publish(count, 'amq.default', queue);

/** Opens a page again, even if it is the one that is shown, and waits for its first answers. */
async function load(window, ...route) {
  await window.page.evaluate(() => { location.hash = '#/routers'; });
  await window.page.getByRole('heading', {name: 'Routers', level: 1}).waitFor();
  await window.visit(...route);
  await window.page.getByRole('heading', {name: 'Routers', level: 1}).waitFor({state: 'detached'});
  await window.page.getByText('Loading…').waitFor({state: 'detached'});
}

/** One object of each kind that has a page, or a row with a button. The queue "jobs" exists, and has 25 stuck keys of two tenants. */
async function furnish() {
  await declareRing('ring', {r1: 1, r2: 1});
  await api('PUT', ['vhosts', 'other'], {});
  await api('PUT', ['users', 'bob'], {password: 'bob', tags: ''});
  await api('PUT', ['permissions', '/', 'bob'], {configure: '', write: '', read: ''});
  await api('PUT', ['topic-permissions', '/', 'bob'], {exchange: 'amq.topic', write: '', read: ''});
  await api('PUT', ['policies', '/', 'plain'], {pattern: '^none$', definition: {'max-length': 1}});
  for (const limit of ['max-connections', 'max-queues']) await api('PUT', ['vhost-limits', '/', limit], {value: 1000});
  await api('PUT', ['exchanges', '/', 'source'], {type: 'fanout'});
  await declare('full', {'x-max-length': 0, 'x-overflow': 'reject-publish'});
  await api('PUT', ['parameters', 'shovel', '/', 'mover'], {value: {'src-uri': 'amqp://', 'src-exchange': 'source', 'dest-uri': 'amqp://', 'dest-queue': 'full'}});
  await api('POST', ['queues', '/', 'jobs', 'keys', 'pause'], {key: 't0.key-0'});
}

/** The addresses of all lists in the menu, and of one object of each kind. */
async function allPages(page) {
  const lists = await page.locator('nav a').evaluateAll(all => all.map(link => [link.dataset.page]));
  const [[node], [connection], [channel]] = await Promise.all(['nodes', 'connections', 'channels'].map(list => api('GET', [list])));
  return [
    ...lists.filter(([name]) => name !== 'routers'),
    ['queues', '/', 'jobs'], ['rings', '/', 'ring'], ['exchanges', '/', 'ring'], ['users', 'bob'], ['vhosts', 'other'],
    ['nodes', node.name], ['connections', connection.name], ['channels', channel.name],
  ];
}

/** Waits for a question with these words. All of it must be in sight without scrolling, and Enter must not confirm it. */
async function question(page, words, screenshot) {
  const dialog = page.getByRole('dialog');
  await dialog.or(page.locator('.notice.problem')).first().waitFor();
  assert.deepStrictEqual(await page.locator('.notice.problem').allInnerTexts(), [], screenshot);
  assert.match(await dialog.innerText(), words);
  await page.screenshot({path: path.join(shots, `question-${screenshot.replace(/\W+/g, '-')}.png`)});
  const faults = await dialog.evaluate(element => [
    [element, element.querySelector('.told')].some(box => box.scrollHeight > box.clientHeight || box.scrollWidth > box.clientWidth) && 'it scrolls',
    element.getBoundingClientRect().bottom > innerHeight && 'it is cut off',
    document.activeElement.value === 'go' && 'its button has the focus',
  ]);
  assert.deepStrictEqual(faults.filter(Boolean), [], screenshot);
  return dialog;
}

/** Confirms with a double click, after typing the name if the question wants one. */
async function agree(dialog) {
  if (await dialog.locator('code.name').count() > 0) await dialog.getByLabel('Name').fill(await dialog.locator('code.name').innerText());
  await dialog.locator('button[value="go"]').dblclick();
}

const button = (where, name) => where.getByRole('button', {name, exact: true}).first();

/** An action in the menu of a new queue that has three messages. */
const onQueue = (queue, title, prepare = async () => {}) => ({
  route: ['queues', '/', queue],
  given: () => declare(queue).then(() => fill(queue, 3)),
  prepare: async page => prepare(await choose(page, title)),
  grow: () => fill(queue, 4),
});

/** A change that takes a queue with three messages and no consumer off a new ring. */
const onRing = (ring, route, prepare) => ({
  route: [route, '/', ring],
  given: async () => {
    await declareRing(ring, {[`${ring}-stays`]: 1, [`${ring}-goes`]: 1});
    await fill(`${ring}-goes`, 3);
  },
  prepare,
  says: 'strands # messages',
  grow: () => fill(`${ring}-goes`, 4),
});

/**
 * Every action that asks. In `says`, # stands for the three messages that it would harm, to which `grow` adds four. An action without
 * `grow` harms no messages, or only those that its question has named.
 */
const actions = connection => [
  {button: 'Purge…', says: 'deletes # ready messages', ...onQueue('purged', 'Purge or delete this queue')},
  {button: 'Delete…', says: 'the queue with # messages', ...onQueue('deleted', 'Purge or delete this queue')},
  {
    button: 'Get', says: 'takes # messages out of the queue, and deletes them',
    ...onQueue('got', 'Get messages', async form => {
      await form.getByLabel('Ack mode').selectOption('ack_requeue_false');
      await form.getByLabel('Messages', {exact: true}).fill('100');
    }),
  },
  {
    button: 'Move…', says: 'takes # messages',
    ...onQueue('moved', 'Move messages', form => form.getByLabel('Destination', {exact: true}).fill('r1')),
  },
  {
    button: 'Preview the change…', says: 'drops the oldest messages at once: # of[^]*exchange \'missing\' does not exist',
    ...onQueue('limited', 'Change this queue', async form => {
      await form.getByLabel('New arguments: name').first().waitFor();
      for (const [name, value] of [['x-max-length', '0'], ['x-dead-letter-exchange', 'missing']]) {
        await press(form, 'Add a row');
        await form.getByLabel('New arguments: name').last().fill(name);
        await form.getByLabel('New arguments: value').last().fill(value);
      }
    }),
    given: () => declare('limited', {'x-message-ttl': 3_600_000}).then(() => fill('limited', 3)),
  },
  {
    button: 'Delete…', route: ['exchanges', '/', 'later'], says: 'deletes # delayed messages',
    given: async () => {
      await api('PUT', ['exchanges', '/', 'later'], {type: 'x-delayed-message', arguments: {'x-delayed-type': 'fanout'}});
      await publish(3, 'later', '', {headers: {'x-delay': 3_600_000}});
    },
    prepare: page => unfold(page, 'Delete this exchange'),
    grow: () => publish(4, 'later', '', {headers: {'x-delay': 3_600_000}}),
  },
  {
    button: 'Delete…', route: ['vhosts', 'other'], says: '1 queue with # messages',
    given: async () => {
      await api('PUT', ['queues', 'other', 'q'], {durable: true});
      await publish(3, 'amq.default', 'q', {vhost: 'other'});
    },
    prepare: page => unfold(page, 'Delete this virtual host'),
    grow: () => publish(4, 'amq.default', 'q', {vhost: 'other'}),
  },
  {
    button: 'Delete mover…', route: ['shovels'], says: 'deletes # messages that the shovel has collected',
    given: () => publish(3, 'source', ''),
    prepare: page => page.locator('tbody [data-label="Backlog"]', {hasText: /^3$/}).waitFor(),
    grow: () => publish(4, 'source', ''),
  },
  {
    button: 'Close the connection…', route: ['connections', connection], says: 'worker[^]*deletes # messages[^]*: private',
    given: () => fill('private', 3),
    grow: () => fill('private', 4),
  },
  {
    button: 'Add', route: ['policies'], says: 'Queue \'capped\': The length limit drops the oldest messages at once: # of',
    given: () => declare('capped').then(() => fill('capped', 3)),
    prepare: async page => {
      const form = await unfold(page, 'Add a policy');
      await form.getByLabel('Name', {exact: true}).fill('cap');
      await form.getByLabel('Pattern').fill('^capped$');
      await press(form, 'Add a row');
      await form.getByLabel('Definition: name').fill('max-length');
      await form.getByLabel('Definition: value').fill('0');
    },
    grow: () => fill('capped', 4),
  },
  {
    button: 'Add', route: ['shovels'], says: 'The queue typo does not exist[^]*the 3 messages of drained',
    given: () => declare('drained').then(() => fill('drained', 3)),
    prepare: async page => {
      const form = await unfold(page, 'Add a shovel');
      await form.getByLabel('Name', {exact: true}).fill('mistyped');
      await form.getByRole('group', {name: 'Source'}).getByLabel('Queue or exchange').fill('drained');
      await form.getByRole('group', {name: 'Destination'}).getByLabel('Queue or exchange').fill('typo');
    },
  },
  {button: 'Unbind…', within: 'unbound-goes', ...onRing('unbound', 'exchanges')},
  {button: 'Apply…', ...onRing('weighed', 'rings', page => page.getByLabel('Weight of weighed-goes', {exact: true}).fill('0'))},
  {button: 'Revert to before epoch 2', ...onRing('reverted', 'rings')},
  {button: 'Revert to before epoch 1', route: ['rings', '/', 'reverted'], says: 'the ring will be empty'},
  {
    button: 'Purge the key…', route: ['queues', '/', 'jobs'], says: 'Would drop 2 messages',
    prepare: async page => (await choose(page, 'List or drop a key’s messages')).getByLabel('Key to purge').fill('t0.key-24'),
  },
  {button: 'Skip…', route: ['queues', '/', 'jobs'], says: 'exchange \'missing\' does not exist'},
  {button: 'Skip all keys…', route: ['queues', '/', 'jobs'], says: 'the first message of 2\\d keys'},
  {
    button: 'Purge the tenant…', route: ['queues', '/', 'jobs'], says: 'Would drop \\d+ messages',
    prepare: page => button(page.getByRole('region', {name: 'Tenants'}), 'Manage…').click(),
  },
  {button: 'Remove…', route: ['limits'], says: 'will have no limit max-connections'},
  {button: 'Delete plain…', route: ['policies'], says: 'Delete this policy'},
  {button: 'Clear…', route: ['users', 'bob'], says: 'will lose access'},
  {
    button: 'Delete…', route: ['users', 'bob'], says: 'deletes # messages[^]*: bobs',
    given: async () => {
      await api('PUT', ['permissions', '/', 'bob'], ALL);
      const {port} = (await api('GET', ['overview'])).listeners.find(one => one.protocol === 'amqp');
      const client = (await amqp.connect(`amqp://bob:bob@127.0.0.1:${port}`)).on('error', () => {});
      const channel = await client.createChannel();
      await channel.assertQueue('bobs', {autoDelete: true});
      await channel.consume('bobs', () => {});
      await fill('bobs', 3);
    },
    prepare: page => unfold(page, 'Delete this user'),
    grow: () => fill('bobs', 4),
  },
  {
    button: 'Import…', route: ['definitions'], says: 'Queue \'imported\': The length limit drops the oldest messages at once: # of',
    given: () => declare('imported').then(() => fill('imported', 3)),
    prepare: page => {
      const policies = [{vhost: '/', name: 'imported', pattern: '^imported$', definition: {'max-length': 0}}];
      return page.getByLabel('File').setInputFiles({name: 'limit.json', mimeType: 'application/json', buffer: Buffer.from(JSON.stringify({policies}))});
    },
    grow: () => fill('imported', 4),
  },
];

const scenarios = {
  /** The connection "worker" owns the exclusive queue "private". */
  async questions(browser) {
    await furnish();
    const window = await openAt(browser, SCREEN, 'overview');
    const {page} = window;
    await page.getByLabel('Refresh').selectOption('off');
    const all = actions((await api('GET', ['connections']))[0].name);

    const tried = new Set(all.map(action => `${action.route[0]}: ${action.button}`));
    // These pages share the buttons of another page.
    ['queues: Unbind…', 'vhosts: Clear…'].forEach(shared => tried.add(shared));
    // These forms lead to a question or another form, but destroy nothing.
    ['queues: Redrive…', 'queues: Manage…', 'queues: Preview…'].forEach(harmless => tried.add(harmless));
    for (const route of await allPages(page)) {
      await load(window, ...route);
      const asking = page.locator('#content form button:not([type=button])', {hasText: /…$/});
      const found = await page.locator('#content button.danger').or(asking).evaluateAll(buttons => buttons.map(one => one.ariaLabel ?? one.textContent));
      assert.deepStrictEqual(found.filter(name => !tried.has(`${route[0]}: ${name}`)), [], `add these buttons of ${route} to the actions`);
    }

    await load(window, 'queues', '/', 'r1');
    await button(await choose(page, 'Purge or delete this queue'), 'Purge…').press('Enter');
    await question(page, /Purge this queue/, 'by keyboard');
    await page.keyboard.press('Escape');
    await page.locator('button:focus', {hasText: 'Purge…'}).waitFor();

    let changes = [];
    page.on('request', request => {
      const isPreview = request.method() === 'GET' || /[/-]preview$/.test(request.url()) || request.postData()?.includes('"dry_run":true');
      if (!isPreview) changes.push(`${request.method()} ${request.url()}`);
    });
    for (const action of all) {
      const name = `${action.route.slice(0, 1)} ${action.button}`;
      await action.given?.();
      await load(window, ...action.route);
      await action.prepare?.(page);
      await page.locator('#notices').evaluate(notices => notices.replaceChildren());
      changes = [];
      await button(action.within ? page.locator('tr', {hasText: action.within}).last() : page, action.button).dblclick();
      let dialog = await question(page, new RegExp(action.says.replace('#', 3)), name);
      if (action.grow) {
        await action.grow();
        await agree(dialog);
        await page.getByText('The harm has grown').waitFor();
        dialog = await question(page, new RegExp(action.says.replace('#', 7)), `${name} again`);
      }
      assert.deepStrictEqual(changes, [], `${name} has acted before it was confirmed`);
      await Promise.all([page.waitForResponse(() => changes.length > 0), agree(dialog)]);
      await page.waitForLoadState('networkidle');
      await api('GET', ['overview']);
      assert.strictEqual(changes.length, 1, `${name} has sent ${changes}`);
      assert.strictEqual(await page.getByRole('dialog').count(), 0, `${name} asks once more`);
    }
    await window.close();
  },

  /** The queue "left" has had messages and no consumer for long enough to be a problem, and another queue of its ring has a consumer. */
  async advice(browser) {
    await declare('paused');
    await api('PUT', ['queues', '/', 'paused', 'pause'], {});
    await api('POST', ['bindings', '/', 'e', 'orders', 'q', 'paused'], {routing_key: '1'});
    await api('PUT', ['rings', '/', 'orders', 'weights'], {weights: {served: 5}});
    await api('POST', ['bindings', '/', 'e', 'orders', 'q', 'served'], {routing_key: '2'});
    const window = await openAt(browser, SCREEN, 'overview');
    const {page} = window;
    const rowOf = kind => eventually(async () => (await api('GET', ['problems'])).problems.find(row => row.kind === kind) ?? assert.fail(kind));
    const shows = async (kind, routes, buttons) => {
      const row = await rowOf(kind);
      for (const route of routes) {
        await load(window, ...route);
        const place = page.locator('.problems tr, .banner').filter({hasText: row.cause});
        await place.waitFor();
        assert.ok((await place.textContent()).includes(row.advice), `${route} lacks the advice for ${kind}`);
        assert.strictEqual(await place.locator('.command').innerText(), row.command);
        assert.deepStrictEqual(await place.locator('.actions button').allInnerTexts(), buttons, `${kind} on ${route}`);
        await page.screenshot({path: path.join(shots, `advice-${kind}-${route[0]}.png`)});
      }
    };
    const ring = ['rings', '/', 'orders'];
    const everywhere = [['overview'], ring, ['queues', '/', 'left']];

    await shows('weight_undone', [['overview'], ring], ['Restore and pin 5…', 'Accept 2…', 'Pin 2…']);
    for (const {kind, message} of (await api('GET', ring)).warnings.filter(one => one.kind !== 'weight_undone')) {
      assert.strictEqual(await page.locator('.banner', {hasText: message}).count(), 1, kind);
    }
    await press(page, 'Pin 2…');
    await agree(await question(page, /Pin the weight of served at 2/, 'pin'));
    await page.getByText('weight undone.').waitFor({state: 'detached'});
    assert.deepStrictEqual((await api('GET', ring)).pins.map(pin => [pin.destination, pin.weight]), [['served', 2]]);

    await shows('abandoned', everywhere, ['Retire the queue…']);
    await api('DELETE', ['queues', '/', 'paused']);
    await api('PUT', [...ring, 'weights'], {weights: {left: 0}});
    await shows('unbound', everywhere, ['Drain the queue…']);
    await press(page, 'Drain the queue…');
    await agree(await question(page, /The queue has 3 messages/, 'drain'));
    await eventually(async () => assert.strictEqual((await api('GET', ['queues', '/', 'left'])).messages, 0));
    await window.close();
  },

  async hang(browser) {
    await declare('work', {'x-queue-type': 'elastic'});
    const window = await openAt(browser, SCREEN, 'overview');
    const {page} = window;
    const banner = page.getByText('A consumer limits throughput.');
    await page.getByLabel('Refresh').selectOption('off');
    await amend(page, /work\/members$/, {warnings: ['It may acknowledge in batches.']});
    await load(window, 'queues', '/', 'work');
    await banner.waitFor();
    await amend(page, /work\?/, {problem: 'hanging', problem_severity: 'warning'});
    await page.getByLabel('Refresh').dispatchEvent('change');
    await page.locator('.queue-summary').getByText('hanging').waitFor();
    assert.strictEqual(await banner.count(), 0);
    await window.close();
  },

  /** A client is connected. */
  async oldValues(browser) {
    await furnish();
    const window = await openAt(browser, SCREEN, 'overview');
    const {page} = window;
    window.unreachable = true;
    [404, 503].forEach(status => window.expected.add(status));
    await page.getByLabel('Refresh').selectOption('off');
    const refresh = () => page.getByLabel('Refresh').dispatchEvent('change');
    const error = page.locator('.banner.problem');
    const visibleText = () => page.locator('#stage').innerText();
    const title = () => page.locator('#content h1').innerText();
    for (const route of await allPages(page)) {
      await load(window, ...route);
      await page.route('**/api/**', request => request.fulfill({status: 503, json: {error: 'unavailable', reason: 'no quorum'}}));
      await refresh();
      await error.getByText(/may be as old as \d\d:\d\d:\d\d/).waitFor();
      const coloured = await page.locator('#content > :not(.failure)').evaluateAll(all => all.filter(one => getComputedStyle(one).filter === 'none').length);
      assert.strictEqual(coloured, 0, `${route} looks current`);
      await page.route('**/api/**', request => request.abort());
      await refresh();
      await error.getByText('Cannot reach the broker.').waitFor();
      assert.deepStrictEqual((await visibleText()).split(/\n+/), [await title(), 'Cannot reach the broker.'], `${route}`);
      await page.unrouteAll();
      await refresh();
      await error.waitFor({state: 'detached'});
      assert.strictEqual(await page.locator('#stage').getAttribute('class'), '');
    }

    await amend(page, '**/api/queues/%2F/r1', {state: 'down', messages_ready: undefined});
    await load(window, 'queues', '/', 'r1');
    const move = await choose(page, 'Move messages');
    await move.getByLabel('Destination', {exact: true}).fill('r2');
    await press(move, 'Move…');
    await page.getByText('This queue is down, so its messages cannot be reached.').waitFor();

    await load(window, 'queues', '/', 'jobs');
    await page.getByText(/The key .* is paused, and has been stuck for/).waitFor();
    await api('DELETE', ['queues', '/', 'jobs']);
    await refresh();
    await error.waitFor();
    assert.doesNotMatch(await visibleText(), /ready|stuck/);
    await page.screenshot({path: path.join(shots, 'queue-deleted.png')});
    await window.close();
  },

  /** The ring "crowd" has 48 queues with different weights, and one worker that is active on all but the last. */
  async largeRing(browser) {
    for (let i = 0; i < 40; i++) await publish(2, 'crowd', `key-${i % 20}`);
    await fill('crowd-47', 3);
    const {destination} = await locate('crowd', 'key-0');
    await api('PUT', ['queues', '/', destination, 'pause'], {});
    const window = await openAt(browser, SCREEN, 'rings', '/', 'crowd');
    const {page} = window;
    const scrolling = () => page.locator('#content *').evaluateAll(all =>
      all.filter(one => getComputedStyle(one).overflowY === 'auto' && one.scrollHeight > one.clientHeight + 1).map(one => one.className));

    const workers = page.getByRole('region', {name: 'Workers'});
    await workers.getByText(/Spreading .* is off/).waitFor();
    await workers.getByText('35 more').click();
    assert.strictEqual(await workers.locator('[data-label="Active queues"] a').filter({visible: true}).count(), 47);

    await page.getByLabel('Weight of crowd-47', {exact: true}).fill('0');
    await page.getByLabel('Weight of crowd-20', {exact: true}).fill('900');
    await page.getByLabel('Move only the keys that must move').check();
    await page.getByRole('region', {name: 'Effects of the change'}).getByText('Scaled weights').waitFor();
    assert.deepStrictEqual(await scrolling(), []);
    assert.ok(await button(page, 'Apply…').evaluate(one => one.getBoundingClientRect().bottom <= innerHeight), 'Apply is out of sight');
    await page.screenshot({path: path.join(shots, 'ring-48-preview.png')});
    await press(page, 'Apply…');
    await press(await question(page, /strands \d+ messages[^]*binds would undo[^]*Scaled weights: crowd-20: 120 → 813; crowd-47: 147 → 0/, 'large apply'), 'Cancel');
    await press(page, 'Reset');

    await press(page, 'Retire crowd-47');
    await press(await question(page, /leaves the ring with \d+ messages[^]*Weights: crowd-47: 147 → 0/, 'large retire'), 'Cancel');
    await page.getByRole('region', {name: 'Change history'}).getByText(/^Show all/).click();
    await press(page, 'Revert to before epoch 2');
    await question(page, /of the keys move[^]*crowd-47: 147 → 0/, 'large revert');
    await window.close();
  },
};

play(scenarios);
