// Drives the web pages in a real Chromium. Arguments: scenario, address of the pages, folder for screenshots.
// Exits 0 when all of it works.
'use strict';
const assert = require('assert');
const fs = require('fs');
const path = require('path');
const {
  base, shots, HOSTILE, LONG, ALL, api, locate, declareRing, eventually, Window, part, unfold, choose, press, destroy, confirmByName, amend, openAt, play,
} = require('./web-ui-harness');

/** Presses a button of a ring's preview, and confirms the change. */
async function applyWeights(page, button = 'Apply') {
  await press(page, `${button}…`);
  await press(page.getByRole('dialog'), button);
}

const scenarios = {
  async login(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    window.expected.add(401);
    await window.login('guest', 'wrong');
    await page.getByText('Wrong username or password.').waitFor();
    assert.strictEqual(await page.locator('#shell').isVisible(), false);
    assert.strictEqual(await page.evaluate(() => sessionStorage.length), 0, 'a wrong password is kept');

    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await page.getByRole('link', {name: 'Users'}).waitFor();
    await page.reload();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await page.getByRole('button', {name: 'Log out'}).click();
    await page.getByRole('button', {name: 'Log in'}).waitFor();
    assert.strictEqual(await page.evaluate(() => sessionStorage.getItem('jumpmq.credentials')), null);

    await api('PUT', ['users', 'watcher'], {password: 'pässword', tags: 'monitoring'});
    await api('PUT', ['permissions', '/', 'watcher'], {configure: '', write: '', read: '.*'});
    await api('PUT', ['users', 'plain'], {password: 'plain', tags: ''});
    await window.login('plain', 'plain');
    await page.locator('#login-problem', {hasText: 'management tag'}).waitFor();
    await window.login('watcher', 'pässword');
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    assert.strictEqual(await page.getByRole('link', {name: 'Users'}).count(), 0);
    await window.close();
  },

  async ordered(browser) {
    await declareRing('orders', {q1: 1, q2: 1});
    await api('PUT', ['policies', '/', 'p'], {pattern: '^orders$', definition: {ordered: true, 'ordered-timeout': 0}});
    const message = {properties: {}, routing_key: HOSTILE, payload: '', payload_encoding: 'string'};
    await eventually(async () => {
      for (let i = 0; i < 100; i++) await api('POST', ['exchanges', '/', 'orders', 'publish'], message);
      assert.strictEqual((await api('GET', ['rings', '/', 'orders'])).hot_keys.length, 1);
    });
    const {destination} = await locate('orders', HOSTILE);
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('rings', '/', 'orders');

    await page.getByLabel(`Weight of ${destination}`, {exact: true}).fill('0');
    await page.getByText('with about 100.0 % of the messages. The minimum').waitFor();
    await page.locator('p', {hasText: 'Hot keys that move'}).getByText(HOSTILE).waitFor();
    await page.getByText(`wait until ${destination} has settled`).waitFor();
    await page.screenshot({path: path.join(shots, 'ordered-preview.png')});
    await applyWeights(page);
    const waits = page.getByRole('table', {name: 'Waits between queues'});
    await waits.getByRole('link', {name: destination}).hover();
    await page.screenshot({path: path.join(shots, 'ordered-waits.png')});
    await api('POST', ['exchanges', '/', 'orders', 'publish'], message);
    await window.visit('queues', '/', destination === 'q1' ? 'q2' : 'q1');
    await page.locator('.incident .banner.info', {hasText: "ring 'orders'"}).waitFor();
    await window.visit('rings', '/', 'orders');

    await page.getByRole('button', {name: 'Release…'}).click();
    await page.getByRole('button', {name: 'Release', exact: true}).click();
    await waits.waitFor({state: 'detached'});
    await page.getByText('the ring gave up order after 1 change,').waitFor();
    await page.getByRole('table', {name: 'Change history'}).getByText('gave up order').waitFor();
    await window.close();
  },

  async ringProblems(browser) {
    await declareRing('orders', {q1: 1});
    await api('PUT', ['exchanges', '/', 'worker'], {type: 'fanout'});
    await api('POST', ['bindings', '/', 'e', 'orders', 'e', 'worker'], {routing_key: '1000'});
    assert.strictEqual((await locate('orders', HOSTILE)).destination, 'worker');
    await api('POST', ['exchanges', '/', 'orders', 'publish'], {properties: {}, routing_key: HOSTILE, payload: '', payload_encoding: 'string'});
    const window = await openAt(browser, {}, 'rings', '/', 'orders');
    const {page} = window;
    const lost = page.locator('.banner.critical', {hasText: "the destination exchange 'worker' has led 1 message to no queue"});
    const green = page.locator('.ring-page .badge.good', {hasText: 'running'});
    await lost.waitFor();
    await page.locator('.badge.bad', {hasText: '1 unroutable'}).waitFor();
    await page.getByText('1 routed, 1 unroutable').waitFor();
    await page.locator('.troubles', {hasText: 'worker: unroutable'}).waitFor();
    await page.screenshot({path: path.join(shots, 'ring-unroutable.png')});
    const listed = name => page.locator('tbody tr', {has: page.getByRole('link', {name, exact: true})});
    await window.visit('rings');
    await listed('orders').locator('.badge.bad', {hasText: 'unroutable'}).waitFor();
    await window.visit('rings', '/', 'orders');
    await lost.waitFor();

    await api('PUT', ['queues', '/', 'behind'], {durable: true});
    await api('POST', ['bindings', '/', 'e', 'worker', 'q', 'behind'], {});
    await lost.waitFor({state: 'detached'});
    await eventually(async () => assert.strictEqual(await green.count(), 2));

    assert.strictEqual(await page.locator('.trouble, .troubles').count(), 0);

    // One message waits in a ring of six queues that have no consumers.
    const shipments = Array.from({length: 6}, (_, i) => `shipments-${i + 1}`);
    await declareRing('shipments', Object.fromEntries(shipments.map(name => [name, 100])));
    const {destination} = await locate('shipments', 'parcel');
    await api('POST', ['exchanges', '/', 'shipments', 'publish'], {properties: {}, routing_key: 'parcel', payload: '', payload_encoding: 'string'});
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      await window.visit('rings');
      await listed('shipments').locator('.badge.bad', {hasText: 'no consumers'}).waitFor();
      await listed('shipments').getByRole('link', {name: destination}).waitFor();
      const cell = (ring, title) => listed(ring).locator(`[data-label="${title}"]`).innerText();
      assert.deepStrictEqual([await cell('shipments', 'Backlog'), await cell('orders', 'Backlog'), await cell('orders', 'Worst problem')], ['1', '0', 'none']);
      assert.ok(await page.locator('.scroll').evaluate(list => list.scrollWidth <= list.clientWidth), `the list overflows at ${width}`);
      await page.screenshot({path: path.join(shots, `rings-problems-${width}.png`)});

      await window.visit('rings', '/', 'shipments');
      await page.locator('.banner.critical', {hasText: `Queue ${destination}: no consumers.`}).waitFor();
      await page.locator('.troubles', {hasText: `${destination}: no consumers`}).waitFor();
      assert.strictEqual(await page.locator('.ring .trouble .sign path').count(), 1);
      assert.match(await page.locator('.ring').getAttribute('aria-label'), new RegExp(`${destination} 16.7\\s% \\(no consumers\\)`));
      assert.strictEqual(await green.count(), 5);
      await page.screenshot({path: path.join(shots, `ring-problems-${width}.png`)});
    }

    await window.visit('rings', '/', 'orders');
    const row = {type: 'queue', vhost: '/', name: 'behind', kind: 'hanging', severity: 'critical', cause: HOSTILE, advice: 'Restart it.', command: HOSTILE};
    await amend(page, /api\/rings\/%2F\/orders$/, {problems: [row, {...row, name: 'q1', severity: 'info'}], incomplete: ['a node is silent']});
    await page.locator('.banner.warning', {hasText: 'not fully known. A node is silent.'}).waitFor();
    assert.deepStrictEqual(await page.locator('.banner.critical strong').allInnerTexts(), ['Queue behind: hanging.']);
    assert.strictEqual(await green.count(), 0);
    await window.close();
  },

  async minimal(browser) {
    await declareRing('orders', {stable: 900, canary: 100});
    const window = await openAt(browser, {}, 'rings', '/', 'orders');
    const {page} = window;
    const stable = page.getByLabel('Weight of stable', {exact: true});
    const option = page.getByLabel('Move only the keys that must move');
    const moved = share => page.locator('.moved b').first().filter({hasText: new RegExp(`^${share}`)});
    await stable.fill('800');
    await moved('18.9').waitFor();
    await page.getByText('With --minimal').waitFor();

    await option.check();
    await moved('1.1').waitFor();
    await page.getByText('stable: 900 → 889').waitFor();
    await page.getByText('The error from rounding is at most 0.1').waitFor();
    await page.getByText('binds would undo the new weights').waitFor();
    await page.screenshot({path: path.join(shots, 'ring-minimal-1280.png')});
    await applyWeights(page, 'Set and pin');
    await page.locator('.plan.idle').waitFor();
    const {pins} = await api('GET', ['rings', '/', 'orders']);
    assert.deepStrictEqual(Object.fromEntries(pins.map(pin => [pin.destination, pin.weight])), {stable: 889, canary: 111});
    await eventually(async () => assert.strictEqual(await stable.inputValue(), '889'));

    // After a refusal, nothing can be applied until the option is switched off.
    window.expected.add(400);
    await stable.fill('10000');
    await page.getByLabel('Weight of canary', {exact: true}).fill('1');
    await page.getByText('the ring is too small for --minimal').waitFor();
    const apply = page.getByRole('button', {name: 'Apply'});
    assert.ok(await apply.isDisabled());
    await option.uncheck();
    await eventually(async () => assert.ok(await apply.isEnabled()));
    await window.close();
  },

  async retirement(browser) {
    await declareRing('orders', {q1: 1, q2: 1});
    const {destination} = await locate('orders', 'key');
    await api('POST', ['exchanges', '/', 'orders', 'publish'], {properties: {}, routing_key: 'key', payload: '', payload_encoding: 'string'});
    const other = destination === 'q1' ? 'q2' : 'q1';
    await api('PUT', ['policies', '/', 'full'], {pattern: other, definition: {'max-length': 0, overflow: 'reject-publish'}});
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('rings', '/', 'orders');

    await page.getByRole('button', {name: `Retire ${destination}`}).click();
    await page.getByText("before that key's newer messages").waitFor();
    await page.getByRole('button', {name: 'Retire', exact: true}).click();
    await page.locator('td', {hasText: `queue '${other}' is full`}).locator('.badge.bad', {hasText: 'retirement blocked'}).waitFor();
    await page.screenshot({path: path.join(shots, 'retirement.png'), fullPage: true});
    await page.getByRole('button', {name: `Stop ${destination}`}).click();
    await page.getByRole('button', {name: 'Stop', exact: true}).click();
    await page.getByRole('table', {name: 'Change history'}).getByText('ended before its backlog had moved').waitFor();

    await api('DELETE', ['policies', '/', 'full']);
    await api('POST', ['rings', '/', 'orders', 'retirements'], {queues: [destination]});
    while ((await api('GET', ['rings', '/', 'orders', 'retirements'])).length > 0) {
      await page.waitForTimeout(100);
    }
    await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {properties: {}, routing_key: destination, payload: '', payload_encoding: 'string'});
    await page.getByRole('button', {name: `Drain ${destination}`}).click();
    await page.getByRole('button', {name: 'Drain', exact: true}).click();
    await page.getByText('has received messages and has no consumer').waitFor({state: 'detached'});
    await window.close();
  },

  async ring(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();

    await window.visit('exchanges');
    let form = await unfold(page, 'Declare an exchange');
    await form.getByLabel('Name', {exact: true}).fill('orders');
    await form.getByRole('button', {name: 'Declare'}).click();
    await page.getByText('Exchange orders declared.').waitFor();
    await window.visit('queues');
    form = await unfold(page, 'Declare a queue');
    for (const queue of ['red', 'green', 'blue']) {
      await form.getByLabel('Name', {exact: true}).fill(queue);
      await form.getByRole('button', {name: 'Declare'}).click();
      await page.getByText(`Queue ${queue} declared.`).waitFor();
    }
    await window.visit('exchanges', '/', 'orders');
    form = await unfold(page, 'Add a binding');
    // Each name is entered while the page still refreshes after the previous bind.
    let typed = Promise.resolve();
    let finishTyping = () => {};
    await page.route(/bindings\/source/, route => typed.then(() => route.continue()));
    for (const [queue, weight] of [['red', 1], ['green', 2], ['blue', 3]]) {
      await form.getByLabel('Destination', {exact: true}).fill(queue);
      await form.getByLabel('Weight').fill(String(weight));
      finishTyping();
      await form.getByRole('button', {name: 'Bind', disabled: false}).waitFor();
      assert.strictEqual(await form.getByLabel('Destination', {exact: true}).inputValue(), queue);
      typed = new Promise(resolve => (finishTyping = resolve));
      await form.getByRole('button', {name: 'Bind'}).click();
      await page.getByText(`${queue} is bound, and has the weight`).waitFor();
    }
    finishTyping();
    await page.unrouteAll({behavior: 'wait'});

    await page.getByRole('link', {name: 'View ring'}).click();
    await page.locator('svg.ring').waitFor();
    assert.strictEqual(await page.locator('.sector:not(.plan)').count(), 3);
    assert.match(await page.locator('svg.ring').getAttribute('aria-label'), /red 16\.7 %, green 33\.3 %, blue 50\.0 %/);
    const drawn = () => page.locator('.sector:not(.plan)').evaluateAll(all => all.map(one => one.getAttribute('d')).join());
    const before = await drawn();

    const keys = ['order-42', 'ключ', '', ' ', 'a&b=c#d/e%2F'];
    for (const key of keys.filter(key => key !== '')) {
      const expected = await locate('orders', key);
      await page.getByLabel('Key', {exact: true}).fill(key);
      await page.getByRole('button', {name: 'Locate', exact: true}).first().click();
      await page.locator('.located .hash', {hasText: expected.hash}).waitFor();
      assert.strictEqual(await page.locator('.located .bucket').innerText(), `bucket ${expected.bucket}`);
      assert.strictEqual(await page.locator('.located .destination').innerText(), expected.destination);
    }
    await page.locator('.pointer').waitFor();
    const [figure, weights] = await Promise.all(['Ring', 'Weights and shares'].map(name => page.getByRole('region', {name, exact: true}).boundingBox()));
    assert.strictEqual(figure.height, weights.height, 'an empty area beside the ring or the weights');
    await amend(page, /api\/rings\/%2F\/orders$/, {verdict: 'uniform', p_value: 0.6437});
    await page.getByText('0.6437 (passes: at least 0.001)').waitFor();
    await page.unrouteAll({behavior: 'wait'});

    for (const width of [400, 600, 800, 950, 1000, 1210, 1280]) {
      await page.setViewportSize({width, height: 900});
      const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
      assert.ok(wide <= 0, `the page is ${wide} pixels wider than ${width}`);
    }

    // A weight is pinned and unpinned, and set back.
    await page.getByLabel('Weight of green', {exact: true}).fill('5');
    await applyWeights(page, 'Set and pin');
    await page.getByRole('table', {name: 'Pinned weights'}).getByText('green').waitFor();
    await page.getByRole('button', {name: 'Unpin…'}).click();
    await page.getByRole('dialog').getByRole('button', {name: 'Unpin'}).click();
    await page.getByRole('table', {name: 'Pinned weights'}).waitFor({state: 'detached'});
    await api('POST', ['bindings', '/', 'e', 'orders', 'q', 'green'], {routing_key: '2'});
    await page.locator('.banner', {hasText: "Queue green: weight undone"}).waitFor();
    await press(page, 'Accept 2…');
    await press(page.getByRole('dialog'), 'Set');
    await page.getByText('weight undone.').waitFor({state: 'detached'});

    // Typed and dragged; nothing changes before "Apply".
    await page.getByLabel('Weight of red', {exact: true}).fill('4');
    const slider = page.getByLabel('Weight of blue, by dragging');
    const box = await slider.boundingBox();
    await page.mouse.move(box.x + 8 + (box.width - 16) * 0.3, box.y + box.height / 2);
    await page.mouse.down();
    await page.mouse.move(box.x + 8 + (box.width - 16) * 0.2, box.y + box.height / 2, {steps: 4});
    await page.mouse.up();
    const weight = Number(await page.getByLabel('Weight of blue', {exact: true}).inputValue());
    assert.ok(weight < 3, `dragging left ${weight}`);
    const preview = await api('POST', ['rings', '/', 'orders', 'preview'], {weights: {red: 4, blue: weight}});
    const moved = `${(preview.moved * 100).toFixed(1)} %`;
    await page.locator('.moved b', {hasText: moved}).first().waitFor();
    await page.locator('.flows .band').first().waitFor();
    await page.locator('.sector.plan').first().waitFor();
    assert.strictEqual((await api('GET', ['rings', '/', 'orders'])).epoch, preview.before.epoch, 'a preview changed the ring');
    await page.screenshot({path: path.join(shots, 'ring-preview-1280.png'), fullPage: true});
    await applyWeights(page);
    await page.getByText(`Applied: ${moved} of the keys moved`).waitFor();
    const ring = await api('GET', ['rings', '/', 'orders']);
    assert.deepStrictEqual(Object.fromEntries(ring.destinations.map(d => [d.destination, d.weight])), {red: 4, green: 2, blue: weight});
    assert.strictEqual(ring.digest, preview.after.digest);
    await page.locator('.center', {hasText: `epoch ${ring.epoch}`}).waitFor();
    assert.notStrictEqual(await drawn(), before, 'the ring is drawn as before');
    await page.locator('.plan.idle').waitFor();
    await page.getByRole('table', {name: 'Change history'}).getByText('red: 1 → 4').waitFor();

    // Whose changes they were, and back again.
    const changes = page.getByRole('table', {name: 'Change history'});
    await changes.locator('tr', {hasText: 'red: 1 → 4'}).getByText('guest', {exact: true}).waitFor();
    await page.getByRole('button', {name: `Revert to before epoch ${ring.epoch}`}).click();
    const question = page.getByRole('dialog');
    await question.getByText(`red: 4 → 1; blue: ${weight} → 3`).waitFor();
    await question.getByText(`${moved} of the keys move`).waitFor();
    await page.screenshot({path: path.join(shots, 'ring-revert-1280.png')});
    await question.getByRole('button', {name: 'Cancel'}).click();
    assert.strictEqual((await api('GET', ['rings', '/', 'orders'])).epoch, ring.epoch, 'reverted without being asked');
    await page.getByRole('button', {name: `Revert to before epoch ${ring.epoch}`}).click();
    await question.getByRole('button', {name: 'Revert'}).click();
    await page.getByText(`Reverted: ${moved} of the keys moved`).waitFor();
    const back = await api('GET', ['rings', '/', 'orders']);
    assert.strictEqual(back.digest, preview.before.digest);
    await page.locator('.center', {hasText: `epoch ${back.epoch}`}).waitFor();
    await api('PUT', ['rings', '/', 'orders', 'weights'], {weights: {red: 4, blue: weight}});
    const forth = await api('GET', ['rings', '/', 'orders']);
    await page.locator('.center', {hasText: `epoch ${forth.epoch}`}).waitFor();

    // What is no weight is never applied, nor anything else instead of it.
    const green = page.getByLabel('Weight of green', {exact: true});
    const apply = page.getByRole('button', {name: 'Apply'});
    await green.fill('7');
    await eventually(async () => assert.ok(await apply.isEnabled()));
    for (const wrong of ['-5', '', '2.5', '10001', '1e2']) {
      await green.fill(wrong);
      await page.locator('tr', {has: green}).getByText('Enter a whole number from 0 to 10,000.').waitFor();
      assert.strictEqual(await green.getAttribute('aria-invalid'), 'true');
      assert.ok(await apply.isDisabled(), `“${wrong}” can be applied`);
      await green.blur();
      await page.waitForResponse(response => response.url().endsWith('/nodes'));
      assert.strictEqual(await green.inputValue(), wrong, 'what was typed has been replaced');
      assert.ok(await apply.isDisabled(), `“${wrong}” can be applied after a while`);
    }
    // Nor a change whose preview is not there yet.
    await green.fill('7');
    await eventually(async () => assert.ok(await apply.isEnabled()));
    let answer;
    await page.route('**/preview', route => { answer = () => route.continue(); }, {times: 1});
    await green.fill('5');
    await eventually(() => assert.ok(answer, 'no preview is asked for'));
    assert.ok(await apply.isDisabled(), 'an earlier preview can be applied');
    answer();
    await eventually(async () => assert.ok(await apply.isEnabled()));
    assert.strictEqual(await page.locator('[aria-invalid]').count(), 0);
    await page.getByRole('button', {name: 'Reset'}).click();
    assert.strictEqual(await green.inputValue(), '2');

    // What somebody else does meanwhile is neither undone nor overlooked.
    window.expected.add(412);
    await page.getByLabel('Weight of green', {exact: true}).fill('7');
    await page.locator('.moved').waitFor();
    await page.route(/\/weights(\?.*)?$/, async route => {
      await api('PUT', ['rings', '/', 'orders', 'weights'], {weights: {red: 9}});
      await route.continue();
    }, {times: 1});
    await applyWeights(page);
    await page.getByText('The ring changed after the preview').waitFor();
    const theirs = await api('GET', ['rings', '/', 'orders']);
    assert.strictEqual(theirs.destinations.find(d => d.destination === 'green').weight, 2);
    await page.locator('.center', {hasText: `epoch ${theirs.epoch}`}).waitFor();
    const again = await api('POST', ['rings', '/', 'orders', 'preview'], {weights: {green: 7}});
    await page.locator('.moved b', {hasText: `${(again.moved * 100).toFixed(1)} %`}).first().waitFor();
    await applyWeights(page);
    await page.getByText(`of the keys moved, epoch ${again.after.epoch}.`).waitFor();
    assert.strictEqual((await api('GET', ['rings', '/', 'orders'])).digest, again.after.digest);

    // Put on, taken off, by others, without a reload.
    await api('PUT', ['queues', '/', 'black'], {});
    await page.getByLabel('New destination').fill('black');
    await page.getByRole('button', {name: 'Add', exact: true}).click();
    await page.getByText('new', {exact: true}).waitFor();
    await page.getByLabel('Weight of blue', {exact: true}).fill('0');
    await page.getByText('removed', {exact: true}).waitFor();
    await page.getByRole('button', {name: 'Reset'}).click();
    await page.locator('.plan.idle').waitFor();
    assert.strictEqual(await page.getByLabel('Weight of blue', {exact: true}).inputValue(), String(weight));
    await api('DELETE', ['queues', '/', 'blue']);
    await eventually(async () => assert.strictEqual(await page.locator('.sector').count(), 2));
    await window.close();
  },

  /** Node n3 is down. The ring has a quorum queue of weight 1 on each of n1 and n2, and a classic one of weight 2 on n3. */
  async outage(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const banner = text => page.locator('.banner', {hasText: text}).waitFor();
    const row = name => page.locator('tbody tr:not(.problems *)', {has: page.getByRole('link', {name, exact: true})}).first();
    await window.login();
    await page.locator('.problems .badge', {hasText: 'node absent'}).waitFor();
    await banner('Node n3 is unreachable.');
    await banner('Keys are down: 50.0 % on orders');
    await page.getByText('No response from n3').waitFor();
    await page.getByRole('table', {name: 'Dropped messages'}).getByText('unreachable').waitFor();
    await row('n3').locator('.badge.bad', {hasText: 'node absent'}).waitFor();
    assert.deepStrictEqual(await row('n1').locator('.badge').allInnerTexts(), ['running']);

    await window.visit('rings');
    await row('orders').locator('.badge.bad', {hasText: '50.0 %'}).waitFor();
    await window.visit('rings', '/', 'orders');
    await banner('50.0% of all keys go to destinations that are down: orders.region-europe.3 (on n3).');
    await row('orders.region-europe.1').locator('.badge', {hasText: 'no consumers'}).waitFor();
    assert.match(await row('orders.region-europe.1').innerText(), /no consumers\s*n1\s+1\s+0 consumers/);
    await row('orders.region-europe.3').locator('.badge.bad', {hasText: 'down'}).waitFor();
    assert.strictEqual(await page.locator('.sector.down').count(), 1);
    await page.getByLabel('Weight of orders.region-europe.3', {exact: true}).fill('6');
    await page.getByText('this moves 25.0% of all keys to destinations that are down').waitFor();
    const labels = (await page.locator('.flows text').allTextContents()).map(label => label.split(' ')[0]);
    assert.strictEqual(new Set(labels).size, 3, `${labels}`);
    await banner('fewer replicas than requested are in sync for orders.region-europe.1, orders.region-europe.2');
    await page.getByRole('table', {name: "Replicas of the ring's queues"}).getByText('2 of 3').first().waitFor();
    await page.screenshot({path: path.join(shots, 'ring-outage-1280.png'), fullPage: true});

    await window.visit('queues');
    await row('orders.region-europe.3').locator('.badge.bad', {hasText: 'down'}).waitFor();
    assert.match(await row('orders.region-europe.3').innerText(), /classic.*down\s+–\s+–\s+–/s);
    await page.getByLabel('Filter by name').fill('europe.3');
    await page.getByText('1 of 3 queues').waitFor();
    await window.visit('connections');
    await page.getByText('1 connection', {exact: true}).waitFor();
    await window.visit('queues', '/', 'orders.region-europe.3');
    await banner('This queue is down.');
    await unfold(page, 'Details and settings');
    await page.locator('.facts div', {hasText: /^Messages–$/}).waitFor();
    await window.visit('queues', '/', 'orders.region-europe.2');
    await banner('Under-replicated. 2 of 3 requested replicas');
    await banner('Majority in one zone. This queue is down if zone <b>a fails.');
    await unfold(page, 'Details and settings');
    await page.getByRole('table', {name: 'Replicas'}).locator('tr', {hasText: /^n3.*<b>a$/}).waitFor();
    await page.getByRole('table', {name: 'Replicas'}).locator('tr', {hasText: /^n3followerunreachable/}).waitFor();
    await page.getByText('jumpmq queues transfer_leadership orders.region-europe.2 NODE').waitFor();
    await page.screenshot({path: path.join(shots, 'queue-replicas-1280.png'), fullPage: true});

    await window.visit('overview');
    await row('n3').waitFor();
    for (const width of [1280, 768, 400]) {
      await page.setViewportSize({width, height: 900});
      const nodes = page.locator('.nodes .scroll');
      await eventually(async () =>
        assert.ok(await nodes.evaluate(table => table.scrollWidth <= table.clientWidth), `the nodes are cut off at ${width}`));
      assert.deepStrictEqual(await page.evaluate(inaccessible), [], `at ${width}`);
    }
    const chart = page.locator('.chart').first();
    await eventually(async () =>
      assert.ok(await chart.evaluate(svg => svg.viewBox.baseVal.width <= svg.clientWidth), 'the chart is scaled down'));
    await window.close();
  },

  async crowded(browser) {
    const names = Array.from({length: 48}, (_, i) => `crowd-${i}`);
    await declareRing('crowd', Object.fromEntries(names.map((name, i) => [name, 1 + (i % 3)])));
    for (const [width, height] of [[1280, 900], [768, 1024], [400, 800]]) {
      const window = await Window.open(browser, {width, height});
      const {page} = window;
      await window.login();
      await page.getByRole('heading', {name: 'Overview'}).waitFor();
      await window.visit('rings', '/', 'crowd');
      await page.locator('.sector').first().waitFor();
      for (const name of [names[0], names[20], names[47]]) {
        const field = page.getByLabel(`Weight of ${name}`, {exact: true});
        await field.evaluate(element => element.scrollIntoView({block: 'nearest'}));
        await field.fill('9');
        await page.locator('.moved').waitFor();
        const apply = page.getByRole('button', {name: 'Apply'});
        await eventually(async () => assert.ok(await apply.isEnabled()));
        // Where nothing is laid over it, too.
        const seen = locator => locator.evaluate(element => {
          const box = element.getBoundingClientRect();
          const at = document.elementFromPoint(box.x + box.width / 2, box.y + box.height / 2);
          return box.top >= 0 && box.bottom <= innerHeight && (element.contains(at) || at.contains(element));
        });
        for (const part of [field, page.locator('.moved'), apply]) {
          assert.ok(await seen(part), `${width}: not in sight with the weight of ${name}: ${part}`);
        }
        await page.getByRole('button', {name: 'Reset'}).click();
        await page.locator('.plan.idle').waitFor();
      }
      await page.screenshot({path: path.join(shots, `ring-48-${width}.png`)});
      if (width === 1280) {
        for (const theme of ['light', 'dark']) {
          await page.evaluate(name => { document.documentElement.dataset.theme = name; }, theme);
          const colours = await page.locator('.weights .swatch').evaluateAll(all => all.map(one => getComputedStyle(one).color));
          assert.strictEqual(colours.length, 48);
          assert.ok(closest(colours) >= 0.08, `two colours are as close as ${closest(colours)} (${theme})`);
        }
        // A part of the ring tells whose it is.
        await page.locator('.sector').nth(13).hover();
        const named = await page.locator('.center.line-1').innerHTML();
        await page.locator('.weights tr.marked', {hasText: named}).waitFor();
      }
      await window.close();
    }
  },

  async messages(browser) {
    await api('PUT', ['queues', '/', 'letters'], {durable: true});
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'letters');
    let form = await choose(page, 'Publish a message');
    await form.getByLabel('Payload', {exact: true}).fill('Grüße');
    await form.getByRole('button', {name: 'Add a row'}).first().click();
    await form.getByLabel('Headers: name').fill('tenant');
    await form.getByLabel('Headers: value').fill('7');
    await form.getByLabel('Headers: type').selectOption('number');
    // A value without a name, and one of two, are not just left out.
    await form.getByRole('button', {name: 'Add a row'}).first().click();
    await form.getByLabel('Headers: value').last().fill('lost');
    await form.getByRole('button', {name: 'Publish'}).click();
    await page.getByText('“lost” has no name.').waitFor();
    await form.getByLabel('Headers: name').last().fill('tenant');
    await form.getByRole('button', {name: 'Publish'}).click();
    await page.getByText('“tenant” appears more than once.').waitFor();
    assert.strictEqual((await api('GET', ['queues', '/', 'letters'])).messages, 0);
    await form.getByRole('button', {name: 'Headers: remove this row'}).last().click();
    await form.getByRole('button', {name: 'Publish'}).click();
    await page.getByText('Published and routed.').waitFor();
    await eventually(async () => assert.strictEqual((await api('GET', ['queues', '/', 'letters'])).messages, 1));
    form = await choose(page, 'Get messages');
    await form.getByRole('button', {name: 'Get'}).click();
    await page.locator('.message pre', {hasText: /^Grüße$/}).waitFor();
    await page.locator('.message', {hasText: 'tenant7'}).waitFor();
    await page.locator('.queue-summary', {hasText: '1 ready'}).waitFor();
    await form.getByLabel('Ack mode').selectOption('ack_requeue_false');
    assert.strictEqual(await form.getByRole('button', {name: 'Get'}).getAttribute('class'), 'danger');

    // Moved, in their order; what no queue takes stays.
    await api('PUT', ['queues', '/', 'archive'], {durable: true});
    await api('PUT', ['exchanges', '/', 'sorting'], {type: 'direct'});
    await api('POST', ['bindings', '/', 'e', 'sorting', 'q', 'archive'], {routing_key: 'letters'});
    for (const [exchange, key] of [['amq.default', 'letters'], ['amq.fanout', 'stray'], ['amq.default', 'letters']]) {
      await api('POST', ['bindings', '/', 'e', 'amq.fanout', 'q', 'letters'], {routing_key: ''});
      await api('POST', ['exchanges', '/', exchange, 'publish'], {
        routing_key: key, payload: key, payload_encoding: 'string', properties: {},
      });
    }
    form = await choose(page, 'Move messages');
    await form.getByLabel('Destination type').selectOption('exchange');
    await form.getByLabel('Destination', {exact: true}).fill('sorting');
    await press(form, 'Move…');
    await destroy(page.getByRole('dialog'), 'Move');
    await page.getByText('2 messages moved to sorting; stopped at the next one:').waitFor();
    await form.getByLabel('Destination type').selectOption('queue');
    await form.getByLabel('Destination', {exact: true}).fill('archive');
    await form.getByLabel('Messages').fill('1');
    await press(form, 'Move…');
    await destroy(page.getByRole('dialog'), 'Move');
    await page.getByText('1 message moved to archive.').waitFor();
    const count = async queue => (await api('GET', ['queues', '/', queue])).messages;
    await eventually(async () => assert.deepStrictEqual([await count('letters'), await count('archive')], [1, 3]));

    await choose(page, 'Purge or delete this queue');
    const question = page.getByRole('dialog');
    const ask = async button => {
      await page.getByRole('button', {name: button}).click();
      await question.waitFor();
    };
    await ask('Purge…');
    const purge = question.getByRole('button', {name: 'Purge the queue'});
    assert.ok(await purge.isDisabled());
    await question.getByLabel('Name').fill('letter');
    await page.keyboard.press('Enter');
    assert.ok(await purge.isDisabled());
    assert.strictEqual((await api('GET', ['queues', '/', 'letters'])).messages, 1);
    await question.getByLabel('Name').fill('letters');
    await purge.click();
    await page.getByText('1 message purged from letters.').waitFor();
    await eventually(async () => assert.strictEqual((await api('GET', ['queues', '/', 'letters'])).messages, 0));

    await ask('Delete…');
    await question.getByLabel('Name').fill('letters');
    await question.getByRole('button', {name: 'Cancel'}).click();
    await ask('Delete…');
    await page.keyboard.press('Escape');
    await question.waitFor({state: 'detached'});
    await ask('Delete…');
    await page.goBack();
    await page.goForward();
    await choose(page, 'Purge or delete this queue');
    await question.waitFor({state: 'detached'});
    assert.strictEqual((await api('GET', ['queues', '/', 'letters'])).name, 'letters');
    await ask('Delete…');
    await question.getByLabel('Name').fill('letters');
    await page.keyboard.press('Enter');
    await page.getByText('Queue letters deleted.').waitFor();
    const left = await api('GET', ['queues', '/']);
    assert.ok(!left.some(queue => queue.name === 'letters'));
    await window.close();
  },

  async clients(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    for (const list of ['connections', 'channels', 'consumers']) {
      await window.visit(list);
      const both = page.getByRole('table').getByText(/^(order-service|billing)$/);
      await eventually(async () => assert.strictEqual(await both.count(), 2, list));
      await page.getByRole('button', {name: 'Client', exact: true}).click();
      await eventually(async () => assert.deepStrictEqual(await both.allInnerTexts(), ['billing', 'order-service']));
      await page.getByLabel(/^Filter by/).fill('order-s');
      await eventually(async () => assert.deepStrictEqual(await both.allInnerTexts(), ['order-service']));
      await page.screenshot({path: path.join(shots, `${list}-named-1280.png`)});
    }
    await window.visit('queues', '/', 'shared');
    await unfold(page, /^Consumers$/);
    await page.getByRole('table', {name: 'Consumers'}).getByText('order-service').waitFor();
    await window.visit('connections');
    await page.locator('tr', {hasText: 'order-service'}).getByRole('link').click();
    await page.locator('.facts div', {hasText: /^Clientorder-service$/}).waitFor();
    await page.getByRole('table', {name: 'Channels'}).getByRole('link').click();
    await page.locator('.facts div', {hasText: /^Clientorder-service$/}).waitFor();
    await page.getByRole('table', {name: 'Consumers'}).getByText('shared').waitFor();
    await window.close();
  },

  async alarms(browser) {
    await api('PUT', ['users', 'looker'], {password: 'looker', tags: 'management'});
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    assert.strictEqual(await page.locator('.alarm').count(), 0);
    await api('PUT', ['queues', '/', 'heavy'], {});
    await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {
      routing_key: 'heavy', payload: 'x'.repeat(3 << 20), payload_encoding: 'string', properties: {},
    });
    // The body counts as a whole heap region, 4 MiB.
    // On every page, definitions too, which asks for nothing itself.
    for (const name of ['overview', 'rings', 'connections', 'queues', 'exchanges', 'users', 'policies', 'vhosts', 'definitions']) {
      await window.visit(name);
      await page.locator('.alarm', {hasText: /^Memory alarm: publishers are blocked\. Messages use 4(\.\d)? MiB of memory; the limit is 1 MiB\./}).waitFor();
    }
    await page.locator('.alarm').getByRole('link').click();
    await page.locator('.badge', {hasText: 'memory alarm'}).waitFor();
    await page.getByRole('table', {name: 'Memory by category'}).getByText('Messages in queues').waitFor();
    await page.locator('.facts div', {hasText: /^Message memory \/ high watermark4(\.\d)? MiB of 1 MiB$/}).waitFor();
    // Settings and log, which only administrators see.
    const settings = page.getByRole('table', {name: 'Settings'});
    await settings.getByText('********').waitFor();
    assert.strictEqual(await settings.getByText('heartbeat').count(), 0, 'a setting that nobody has set');
    await page.getByLabel('Hide defaults').uncheck();
    await settings.getByText('heartbeat').waitFor();
    await page.getByLabel('Filter by key').fill('default_');
    assert.strictEqual(await settings.getByText('heartbeat').count(), 0, 'what does not fit the filter');
    await page.locator('pre.log', {hasText: /^the first line\n<b>the last<\/b>$/}).waitFor();
    await page.screenshot({path: path.join(shots, 'node-1280.png'), fullPage: true});
    await api('DELETE', ['queues', '/', 'heavy', 'contents']);
    await page.locator('.alarm').waitFor({state: 'detached'});
    await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {
      routing_key: 'heavy', payload: 'x'.repeat(3 << 20), payload_encoding: 'string', properties: {},
    });
    await page.getByRole('button', {name: 'Log out'}).click();
    await window.login('looker', 'looker');
    await page.locator('.alarm', {hasText: 'the limit is 1 MiB'}).waitFor();
    assert.strictEqual(await page.locator('.alarm a').count(), 0, 'a link to a page that is not shown to this user');
    await window.close();
  },

  async history(browser) {
    // The charts show only the last minute, and a busy machine can take that long to open a window.
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    // A rate needs a sample from before the messages. The exchange comes first, so it has one if the queue has.
    await api('PUT', ['exchanges', '/', 'charted'], {type: 'fanout'});
    await api('PUT', ['queues', '/', 'charted'], {});
    await api('POST', ['bindings', '/', 'e', 'charted', 'q', 'charted'], {});
    const samples = async () => {
      const answer = await fetch(`${base}api/queues/%2F/charted?lengths_age=60&lengths_incr=5`, {
        headers: {authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}`},
      });
      return (await answer.json()).messages_details.samples ?? [];
    };
    // Sampled without messages, and with them: what came before the page was opened is in its charts.
    const sampled = (count, times) => eventually(async () => assert.ok((await samples()).filter(one => one.sample === count).length >= times));
    await sampled(0, 1);
    for (let i = 0; i < 30; i++) {
      await api('POST', ['exchanges', '/', 'charted', 'publish'], {
        routing_key: '', payload: 'x', payload_encoding: 'string', properties: {},
      });
    }
    await sampled(30, 2);
    // Of each line the times and values that it shows, as far as the axes tell.
    const highest = title => page.locator('.plot', {has: page.getByRole('heading', {name: title})}).locator('.line.tone-0')
        .evaluate(line => Math.min(...line.getAttribute('points').split(' ').map(point => Number(point.split(',')[1]))));
    const points = title => page.locator('.plot', {has: page.getByRole('heading', {name: title})}).locator('.line.tone-0')
        .evaluate(line => line.getAttribute('points').split(' ').length);
    await window.visit('queues', '/', 'charted');
    await page.locator('.chart').first().waitFor();
    assert.ok(await points('Queued messages') >= 3, 'the chart begins now');
    assert.ok(await highest('Queued messages') < 100, 'the messages are not in it');
    assert.ok(await highest('Message rates') < 100, 'what was published before is not in it');
    await page.getByLabel('Time range', {exact: true}).selectOption('last hour');
    await page.locator('.chart').first().waitFor();
    await window.visit('exchanges', '/', 'charted');
    await page.getByRole('table', {name: 'Outgoing bindings'}).waitFor();
    assert.ok(await highest('Message rates') < 100, 'what was published before is not in it');
    await page.screenshot({path: path.join(shots, 'exchange-charts-1280.png'), fullPage: true});
    await window.close();
  },

  async columns(browser) {
    for (let i = 0; i < 60; i++) await api('PUT', ['queues', '/', `listed-${i}`], {durable: true});
    for (const queue of ['listed-0', 'listed-0', 'listed-1']) {
      await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {
        routing_key: queue, payload: 'x'.repeat(1024), payload_encoding: 'string', properties: {},
      });
    }
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues');
    const table = page.getByRole('table', {name: 'Queues'});
    const heads = () => table.locator('thead th').allInnerTexts();
    const total = () => table.locator('tfoot tr').innerText();
    await eventually(async () => assert.match(await total(), /^This page\s+3\s/));
    await page.getByLabel('Filter by name').fill('listed-1');
    await eventually(async () => assert.match(await total(), /^Total\s+1\s/));
    const usual = await heads();
    assert.ok(usual.includes('Features') && !usual.includes('Message bytes'), `${usual}`);
    await page.locator('summary', {hasText: 'Columns'}).click();
    const choices = page.locator('.choices');
    assert.strictEqual(await choices.getByLabel('Name', {exact: true}).count(), 0, 'a list without names');
    await choices.getByLabel('Message bytes').check();
    await choices.getByLabel('Features').uncheck();
    await table.getByText('1 KiB').first().waitFor();
    await page.screenshot({path: path.join(shots, 'columns-1280.png')});
    assert.deepStrictEqual(await heads(), [...usual.filter(name => name !== 'Features'), 'Message bytes']);
    await page.getByRole('heading', {name: 'Queues'}).click();
    assert.strictEqual(await choices.isVisible(), false, 'the choice goes on covering the list');
    // Kept, here only, and shown where there is little room.
    await page.reload();
    await eventually(async () => assert.ok((await heads()).includes('Message bytes')));
    await page.setViewportSize({width: 400, height: 800});
    assert.ok(await table.getByRole('columnheader', {name: 'Message bytes'}).isVisible());
    assert.ok(await table.getByRole('columnheader', {name: 'State'}).isVisible(), 'what was chosen is left out');
    await page.setViewportSize({width: 1280, height: 900});
    await window.visit('exchanges');
    await eventually(async () => assert.ok((await page.getByRole('table', {name: 'Exchanges'}).locator('thead th').allInnerTexts()).includes('Features')));
    await window.visit('queues');
    await page.locator('summary', {hasText: 'Columns'}).click();
    await page.getByRole('button', {name: 'Restore defaults'}).click();
    await eventually(async () => assert.deepStrictEqual(await heads(), usual));
    assert.ok(await choices.getByLabel('Features').isChecked());
    await page.keyboard.press('Escape');
    assert.strictEqual(await choices.isVisible(), false);
    for (let i = 0; i < 60; i++) await api('DELETE', ['queues', '/', `listed-${i}`]);
    await window.close();
  },

  async notices(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    await page.clock.install();
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues');
    const form = await unfold(page, 'Declare a queue');
    const declare = async (name, durable) => {
      await form.getByLabel('Name', {exact: true}).fill(name);
      await form.getByLabel('Durable').setChecked(durable);
      await form.getByRole('button', {name: 'Declare'}).click();
    };
    const done = page.locator('.notice.done');
    const problem = page.locator('.notice.problem');
    // An installed clock also follows real time, until it is paused.
    await page.clock.pauseAt(new Date(Date.now() + 3_600_000));
    await declare('told', true);
    await done.waitFor();
    await page.clock.runFor(5000);
    assert.strictEqual(await done.count(), 1, 'it has gone before anybody could read it');
    await page.clock.runFor(2000);
    await done.waitFor({state: 'detached'});
    // A problem stays for longer, and while it is pointed at; but not for ever, and not on another page.
    window.expected.add(400);
    await declare('told', false);
    await problem.waitFor();
    await page.clock.runFor(10_000);
    assert.strictEqual(await problem.count(), 1);
    await problem.hover();
    await page.clock.runFor(120_000);
    assert.strictEqual(await problem.count(), 1, 'it has gone while it was read');
    await page.mouse.move(0, 0);
    await page.clock.runFor(31_000);
    await problem.waitFor({state: 'detached'});
    for (let i = 0; i < 5; i++) {
      await declare('told', false);
      await eventually(async () => assert.strictEqual(await problem.count(), Math.min(3, i + 1)));
      await form.getByRole('button', {name: 'Declare'}).isEnabled();
    }
    await page.getByRole('link', {name: 'Overview'}).click();
    await problem.first().waitFor({state: 'detached'});
    await window.close();
  },

  async hostile(browser) {
    await api('PUT', ['vhosts', HOSTILE], {description: HOSTILE});
    await api('PUT', ['users', HOSTILE], {password: 'x', tags: HOSTILE.replaceAll(',', '')});
    await api('PUT', ['permissions', HOSTILE, 'guest'], {configure: '.*', write: '.*', read: '.*'});
    await api('PUT', ['permissions', HOSTILE, HOSTILE], {configure: '.*', write: '.*', read: '.*'});
    await api('PUT', ['queues', HOSTILE, HOSTILE], {durable: true, arguments: {[HOSTILE]: HOSTILE}});
    await api('PUT', ['exchanges', HOSTILE, HOSTILE], {type: 'x-consistent-hash', arguments: {'hash-header': HOSTILE}});
    await api('PUT', ['exchanges', HOSTILE, 'topics'], {type: 'topic'});
    await api('POST', ['bindings', HOSTILE, 'e', HOSTILE, 'q', HOSTILE], {routing_key: '3', arguments: {}});
    await api('POST', ['bindings', HOSTILE, 'e', 'topics', 'q', HOSTILE], {routing_key: HOSTILE, arguments: {[HOSTILE]: HOSTILE}});
    await api('PUT', ['policies', HOSTILE, HOSTILE], {pattern: '<b>.*', 'apply-to': 'queues', definition: {'dead-letter-routing-key': HOSTILE}});
    await api('PUT', ['operator-policies', HOSTILE, HOSTILE], {pattern: '<b>', 'apply-to': 'queues', definition: {expires: 100000}});
    await api('POST', ['definitions', HOSTILE], {queues: [{name: '..', durable: true, auto_delete: false, arguments: {}}]});
    for (let i = 0; i < 100; i++) {
      await api('POST', ['exchanges', HOSTILE, HOSTILE, 'publish'], {
        routing_key: HOSTILE, payload: HOSTILE, payload_encoding: 'string', properties: {type: HOSTILE, headers: {[HOSTILE]: HOSTILE}},
      });
    }
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    const harmless = async (...route) => {
      await window.visit(...route);
      await page.locator('#content').getByText('window.hacked').first().waitFor();
      assert.strictEqual(await page.locator('img[src="x"], #shell script').count(), 0, `${route} became markup`);
    };
    for (const list of ['queues', 'exchanges', 'rings', 'vhosts', 'users', 'policies']) {
      await harmless(list);
    }
    await harmless('exchanges', HOSTILE, HOSTILE);
    assert.strictEqual(await page.locator('#content h1').innerText(), HOSTILE);
    await harmless('exchanges', HOSTILE, 'topics');
    await page.getByRole('table', {name: 'Outgoing bindings'}).getByText(HOSTILE).first().waitFor();
    await harmless('users', HOSTILE);
    await page.getByRole('table', {name: 'Permissions'}).getByText(HOSTILE).waitFor();
    await harmless('rings', HOSTILE, HOSTILE);
    await page.getByLabel('Key', {exact: true}).fill(HOSTILE);
    await page.getByRole('button', {name: 'Locate', exact: true}).first().click();
    await page.locator('.located .destination', {hasText: HOSTILE}).waitFor();
    await page.getByLabel(`Weight of ${HOSTILE}`, {exact: true}).fill('5');
    await page.locator('.moved').waitFor();
    await harmless('queues', HOSTILE, HOSTILE);
    const form = await choose(page, 'Get messages');
    await form.getByRole('button', {name: 'Get'}).click();
    assert.strictEqual(await page.locator('.message pre').innerText(), HOSTILE);
    await page.getByLabel('Virtual host', {exact: true}).first().selectOption(HOSTILE);
    await choose(page, 'Purge or delete this queue');
    await page.getByRole('button', {name: 'Delete…'}).click();
    await page.getByRole('dialog').getByLabel('Name').fill(HOSTILE);
    await page.getByRole('dialog').getByRole('button', {name: 'Delete the queue'}).click();
    await page.getByText(`Queue ${HOSTILE} deleted.`).waitFor();
    assert.strictEqual(await page.locator('img[src="x"]').count(), 0);

    // What a browser would take for "the folder above" is not asked for at all.
    await window.visit('queues', HOSTILE, '..');
    await page.locator('.banner', {hasText: 'A browser cannot address'}).waitFor();
    await window.close();
    await api('DELETE', ['vhosts', HOSTILE]);
    await api('DELETE', ['users', HOSTILE]);
  },

  async reservedCharacters(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    const name = 'plain;:/?#[]@!$&\'()*+,=%2F \\/../plain';
    const objects = [['vhosts', 'plain'], ['users', 'plain'], ['queues', name, 'plain'], ['exchanges', name, 'plain']];
    const bodies = {users: {password: 'x', tags: ''}, exchanges: {type: 'x-consistent-hash'}};
    const twin = route => [...route.slice(0, -1), name];
    for (const route of objects) {
      await api('PUT', twin(route), bodies[route[0]] ?? {});
      await api('PUT', route, bodies[route[0]] ?? {});
    }
    for (const [list, ...rest] of [['users', name], ['rings', name, name], ['exchanges', name, name], ['queues', name, name]]) {
      await window.visit(list);
      await page.locator(`#content a[href="#/${[list, ...rest].map(encodeURIComponent).join('/')}"]`).first().click();
      await page.locator('#content h1', {hasText: name}).waitFor();
    }
    await choose(page, 'Purge or delete this queue');
    await page.getByRole('button', {name: 'Delete…'}).click();
    await confirmByName(page, name, 'Delete the queue');
    await page.getByText(`Queue ${name} deleted.`).waitFor();
    assert.deepStrictEqual((await api('GET', ['queues', name])).map(queue => queue.name), ['plain']);
    await window.close();
    for (const route of objects.slice(0, 2)) {
      await api('DELETE', route);
      await api('DELETE', twin(route));
    }
  },

  async administration(browser) {
    await declareRing('exported', {exported1: 2, exported2: 5});
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('vhosts');
    let form = await unfold(page, 'Add a virtual host');
    await form.getByLabel('Name').fill('stage');
    await form.getByRole('button', {name: 'Add'}).click();
    await page.getByText('Virtual host stage added.').waitFor();
    await page.locator('#vhost option', {hasText: 'stage'}).waitFor({state: 'attached'});
    await window.visit('users');
    form = await unfold(page, 'Add a user');
    await form.getByLabel('Name').fill('anna');
    await form.getByLabel('Password', {exact: true}).fill('secret');
    await form.getByLabel('management', {exact: true}).check();
    await form.getByRole('button', {name: 'Add'}).click();
    await page.getByRole('link', {name: 'anna'}).click();
    form = await unfold(page, 'Add a permission');
    await form.getByLabel('Virtual host').selectOption('stage');
    await form.getByLabel('Configure').fill('^anna');
    await form.getByRole('button', {name: 'Add'}).click();
    await page.getByRole('table', {name: 'Permissions'}).getByText('^anna').waitFor();
    // Tags change, the password stays.
    form = await unfold(page, 'Change tags and password');
    await form.getByLabel('monitoring').check();
    await form.getByRole('button', {name: 'Save'}).click();
    await page.getByText('User anna changed.').waitFor();
    assert.deepStrictEqual((await api('GET', ['whoami'], undefined, 'anna:secret')).tags.sort(), ['management', 'monitoring']);
    await window.visit('policies');
    form = await unfold(page, 'Add a policy');
    await form.getByLabel('Virtual host').selectOption('/');
    await form.getByLabel('Name', {exact: true}).fill('short');
    await form.getByLabel('Pattern').fill('^short');
    await form.getByRole('button', {name: 'Add a row'}).click();
    await form.getByLabel('Definition: name').fill('max-length');
    await form.getByLabel('Definition: value').fill('10');
    await form.getByRole('button', {name: 'Add', exact: true}).click();
    await page.getByText('Policy short added.').waitFor();
    assert.deepStrictEqual((await api('GET', ['policies', '/', 'short'])).definition, {'max-length': 10});

    // Edited, with a hint for each key; the operator's is told by its name.
    await api('PUT', ['policies', '/', 'short'], {
      pattern: '^short', 'apply-to': 'queues', priority: 3, definition: {'max-length': 10, overflow: 'reject-publish'},
    });
    await page.getByRole('table', {name: 'Policies', exact: true}).getByText('reject-publish').waitFor();
    await page.getByRole('button', {name: 'Edit policy short'}).click();
    form = page.getByRole('region', {name: 'Edit policy short'});
    assert.strictEqual(await form.getByLabel('Applies to').inputValue(), 'queues');
    assert.strictEqual(await form.getByLabel('Priority').inputValue(), '3');
    assert.deepStrictEqual(
        await form.getByLabel('Definition: value').evaluateAll(all => all.map(one => one.value)), ['10', 'reject-publish']);
    await form.locator('.row small', {hasText: 'How many ready messages the queue may have.'}).waitFor();
    await form.locator('.row small', {hasText: 'Whether a full queue drops'}).waitFor();
    await form.getByLabel('Definition: value').first().fill('20');
    await form.getByRole('button', {name: 'Add a row'}).click();
    await form.getByLabel('Definition: name').last().fill('message-ttl');
    await form.locator('.row small', {hasText: 'milliseconds'}).waitFor();
    assert.strictEqual(await form.getByLabel('Definition: type').last().inputValue(), 'number');
    await form.getByLabel('Definition: value').last().fill('60000');
    await page.screenshot({path: path.join(shots, 'policy-edited-1280.png'), fullPage: true});
    await form.getByRole('button', {name: 'Save'}).click();
    await page.getByRole('table', {name: 'Policies', exact: true}).locator('.pairs', {hasText: 'max-length20'}).waitFor();
    const edited = await api('GET', ['policies', '/', 'short']);
    assert.deepStrictEqual(edited.definition, {'max-length': 20, 'message-ttl': 60000, overflow: 'reject-publish'});
    assert.strictEqual(edited.priority, 3);
    form = await unfold(page, 'Add an operator policy');
    await form.getByLabel('Name', {exact: true}).fill('tighter');
    await form.getByLabel('Pattern').fill('^short');
    await form.getByRole('button', {name: 'Add a row'}).click();
    await form.getByLabel('Definition: name').fill('max-length');
    await form.getByLabel('Definition: value').fill('5');
    await form.getByRole('button', {name: 'Add', exact: true}).click();
    await page.getByText('Operator policy tighter added.').waitFor();
    await api('PUT', ['queues', '/', 'short-1'], {});
    await window.visit('queues', '/', 'short-1');
    await unfold(page, 'Details and settings');
    await page.locator('.facts div', {hasText: /^Policyshort$/}).waitFor();
    await page.locator('.facts div', {hasText: /^Operator policytighter$/}).waitFor();
    await page.locator('.facts .pairs', {hasText: 'max-length5'}).waitFor();

    await window.visit('definitions');
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('button', {name: 'Download'}).click(),
    ]);
    const file = path.join(path.dirname(shots), 'definitions.json');
    await download.saveAs(file);
    const definitions = JSON.parse(fs.readFileSync(file));
    assert.ok(definitions.rings.some(ring => ring.exchange === 'exported'));
    const before = await api('GET', ['rings', '/', 'exported']);
    await api('DELETE', ['exchanges', '/', 'exported']);
    await page.getByLabel('File').setInputFiles(file);
    await page.getByRole('button', {name: 'Import…'}).click();
    await page.getByRole('dialog').getByLabel('Name').fill('definitions.json');
    await page.getByRole('dialog').getByRole('button', {name: 'Import'}).click();
    await page.getByText('definitions.json: Imported').waitFor();
    assert.strictEqual((await api('GET', ['rings', '/', 'exported'])).digest, before.digest);

    // What an import leaves out stays on the page. The file is UTF-16, as PowerShell saves it.
    const stream = {vhost: '/', name: 'audit', durable: true, auto_delete: false, arguments: {'x-queue-type': 'stream'}};
    const buffer = Buffer.from(`\ufeff${JSON.stringify({queues: [stream]})}`, 'utf16le');
    await page.getByLabel('File').setInputFiles({name: 'streams.json', mimeType: 'application/json', buffer});
    await page.getByRole('button', {name: 'Import…'}).click();
    await page.getByRole('dialog').getByLabel('Name').fill('streams.json');
    await page.getByRole('dialog').getByRole('button', {name: 'Import'}).click();
    await page.getByText('streams.json was imported only in part.').waitFor();
    await page.getByRole('table', {name: 'Skipped'}).getByText('audit').waitFor();
    assert.strictEqual(await page.getByText('streams.json: ').count(), 0);
    await window.close();
  },

  async virtualHosts(browser) {
    await api('PUT', ['users', 'anna'], {password: 'secret', tags: 'management'});
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    let form = await unfold(page, 'Rename the cluster');
    await form.getByLabel('Cluster name').fill('europe');
    await press(form, 'Rename');
    await page.locator('header').getByText('europe').waitFor();

    await window.visit('vhosts');
    form = await unfold(page, 'Add a virtual host');
    await form.getByLabel('Name').fill('stage');
    await form.getByLabel('Tags').fill('qa, eu');
    await form.getByLabel('Default queue type').selectOption('quorum');
    await form.getByLabel('Protect from deletion').check();
    await press(form, 'Add');
    await page.getByRole('link', {name: 'stage'}).click();
    await page.getByRole('heading', {name: 'Data rates'}).waitFor();
    form = await unfold(page, 'Change this virtual host');
    await form.getByLabel('Description').fill('for tests');
    await press(form, 'Save');
    await page.locator('.facts div', {hasText: /^Descriptionfor tests$/}).waitFor();
    const vhost = await api('GET', ['vhosts', 'stage']);
    assert.deepStrictEqual([vhost.tags, vhost.default_queue_type, vhost.protected_from_deletion], [['eu', 'qa'], 'quorum', true]);
    await form.getByLabel('Protect from deletion').uncheck();
    await press(form, 'Save');
    await page.locator('.facts div', {hasText: /^Protected from deletionno$/}).waitFor();

    form = await unfold(page, 'Add a permission');
    await form.getByLabel('User').fill('anna');
    await press(form, 'Add');
    await page.getByRole('table', {name: 'Permissions', exact: true}).getByRole('link', {name: 'anna'}).click();
    await page.getByRole('heading', {name: 'anna'}).waitFor();
    form = await unfold(page, 'Add a topic permission');
    const topics = page.getByRole('table', {name: 'Topic permissions'});
    for (const exchange of ['amq.topic', 'events']) {
      await form.getByLabel('Virtual host').selectOption('stage');
      await form.getByLabel('Exchange').fill(exchange);
      await form.getByLabel('Write').fill('^{username}');
      await press(form, 'Add');
      await topics.getByRole('cell', {name: new RegExp(`^${exchange}`)}).waitFor();
    }
    // Clearing one exchange's topic permission must not lift the restriction on the other.
    await destroy(topics.locator('tr', {hasText: 'events'}), 'Clear…');
    await confirmByName(page, 'stage', 'Clear the topic permission');
    await topics.locator('tr', {hasText: 'events'}).waitFor({state: 'detached'});
    assert.deepStrictEqual(await api('GET', ['topic-permissions']),
        [{user: 'anna', vhost: 'stage', exchange: 'amq.topic', write: '^{username}', read: '.*'}]);

    form = await unfold(page, 'Change tags and password');
    await form.getByLabel('impersonator').check();
    await press(form, 'Save');
    await page.locator('.badge', {hasText: 'impersonator'}).waitFor();
    const plain = await Window.open(browser);
    await plain.login('anna', 'secret');
    await plain.page.getByRole('link', {name: 'Virtual hosts'}).click();
    await plain.page.getByRole('link', {name: 'stage'}).click();
    await plain.page.locator('.facts div', {hasText: /^Default queue typequorum$/}).waitFor();
    assert.strictEqual(await plain.page.locator('#content form').count(), 0, 'a user who is no administrator is offered changes');
    await plain.close();
    await form.getByLabel('No password').check();
    await press(form, 'Save');
    await page.getByText('Has no password').waitFor();

    await window.visit('vhosts', 'stage');
    window.expected.add(404);
    await press(await unfold(page, 'Delete this virtual host'), 'Delete…');
    await confirmByName(page, 'stage', 'Delete the virtual host');
    await page.getByRole('heading', {name: 'Virtual hosts', level: 1}).waitFor();
    assert.deepStrictEqual((await api('GET', ['vhosts'])).map(one => one.name), ['/']);
    await window.close();
  },

  async shovels(browser) {
    const password = 'sesame p@ss:/%';
    await api('PUT', ['users', 'mover'], {password, tags: 'policymaker'});
    await api('PUT', ['permissions', '/', 'mover'], ALL);
    await api('PUT', ['queues', '/', 'from'], {durable: true});
    await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {routing_key: 'from', payload: 'x', payload_encoding: 'string', properties: {}});
    const window = await Window.open(browser);
    const {page} = window;
    const showsPassword = shown => shown.evaluate(() =>
      [document.body.outerHTML, ...[...document.querySelectorAll('input')].map(input => input.value)].some(text => text.includes('sesame')));
    await window.login();
    await page.getByRole('link', {name: 'Shovels'}).click();
    await page.getByText('No shovels.').waitFor();
    const form = await unfold(page, 'Add a shovel');
    const save = async (name, secret) => {
      await form.getByLabel('Name', {exact: true}).fill(name);
      await form.getByRole('group', {name: 'Source'}).getByLabel('Queue or exchange').fill('from');
      const destination = form.getByRole('group', {name: 'Destination'});
      await destination.getByLabel('User').fill('mover');
      await destination.getByLabel('Password').fill(secret);
      await destination.getByLabel('Queue or exchange').fill('to');
      const isNew = !(await api('GET', ['queues', '/'])).some(queue => queue.name === 'to');
      await press(form, 'Add');
      if (isNew) await press(page.getByRole('dialog'), 'Create and save');
      await page.getByText(`Shovel ${name} added.`).waitFor();
    };
    const row = name => page.getByRole('table', {name: 'Shovels'}).locator('tbody tr', {hasText: name});
    await save('archive', password);
    assert.deepStrictEqual((await api('GET', ['parameters', 'shovel', '/', 'archive'])).value, {
      'src-uri': 'amqp://', 'src-queue': 'from', 'dest-uri': `amqp://mover:${encodeURIComponent(password)}@`, 'dest-queue': 'to', 'ack-mode': 'on-confirm',
    });
    await row('archive').locator('.badge.good', {hasText: 'running'}).waitFor();
    await row('archive').locator('[data-label="Forwarded"]', {hasText: /^1$/}).waitFor();
    await save('refused', 'sesame');
    await row('refused').locator('.reason').waitFor();
    await row('refused').locator('.badge.bad', {hasText: 'shovel stopped'}).waitFor();
    assert.strictEqual(await showsPassword(page), false);
    await page.screenshot({path: path.join(shots, 'shovels-1280.png'), fullPage: true});
    await Promise.all([page.waitForResponse(/archive\/restart$/), press(page, 'Restart archive')]);
    await page.getByText('Shovel archive is restarting.').waitFor();
    await destroy(page, 'Delete refused…');
    await confirmByName(page, 'refused', 'Delete the shovel');
    await row('refused').waitFor({state: 'detached'});
    await window.close();

    // The page offers changes only to a policymaker of the shovel's virtual host.
    for (const tags of ['monitoring', 'monitoring,policymaker']) {
      await api('PUT', ['users', 'watcher'], {password, tags});
      const watcher = await Window.open(browser);
      await watcher.login('watcher', password);
      await watcher.page.getByRole('link', {name: 'Shovels'}).click();
      await watcher.page.getByRole('table', {name: 'Shovels'}).getByText('archive').waitFor();
      assert.strictEqual(await watcher.page.getByRole('button', {name: /^(Restart|Delete) archive/}).count(), 0);
      await watcher.close();
    }

    // A policymaker may not read the status, so the page lists the parameters, which contain the passwords.
    const maker = await Window.open(browser);
    await maker.login('mover', password);
    await maker.page.getByRole('link', {name: 'Shovels'}).click();
    await press(maker.page, 'Restart archive');
    await maker.page.getByText('Shovel archive is restarting.').waitFor();
    await press(maker.page, 'Delete archive…');
    assert.strictEqual(await showsPassword(maker.page), false);
    await confirmByName(maker.page, 'archive', 'Delete the shovel');
    await maker.page.getByText('No shovels.').waitFor();
    await maker.close();
  },

  /** A client with a long name consumes from the elastic queue LONG, with the argument x-member-id. */
  async layout(browser) {
    const vhost = `${LONG}.${HOSTILE}`;
    const settings = {'dead-letter-exchange': LONG, 'dead-letter-routing-key': HOSTILE, 'message-ttl': 86400000, 'max-length': 1000000};
    await api('PUT', ['cluster-name'], {name: vhost});
    await api('PUT', ['vhosts', vhost], {description: vhost, tags: vhost});
    await api('PUT', ['users', vhost], {password: 'x', tags: 'administrator,monitoring'});
    for (const user of ['guest', vhost]) {
      await api('PUT', ['permissions', vhost, user], {...ALL, configure: `^${LONG}`});
      await api('PUT', ['topic-permissions', vhost, user], {exchange: vhost, write: `^${LONG}`, read: '.*'});
    }
    await api('PUT', ['vhost-limits', vhost, 'max-queues'], {value: 1000});
    await api('PUT', ['queues', vhost, `${LONG}.1`], {durable: true, arguments: {[vhost]: {nested: [vhost, {deeper: 1}]}}});
    await declareRing(LONG, {'payments.dead': 1, [`${LONG}.shard-01`]: 20, [vhost]: 300});
    await api('PUT', ['policies', '/', vhost], {pattern: `^(${LONG}|payments)`, 'apply-to': 'queues', definition: settings});
    await api('PUT', ['operator-policies', '/', LONG], {pattern: '.*', 'apply-to': 'queues', definition: {expires: 86400000}});
    await api('PUT', ['parameters', 'shovel', vhost, vhost], {
      value: {'src-uri': 'amqp://', 'src-exchange': vhost, 'src-exchange-key': vhost, 'dest-uri': `amqp:///${encodeURIComponent(vhost)}`, 'dest-queue': LONG},
    });
    await Promise.all(Array.from({length: 100}, (_, i) => api('POST', ['exchanges', '/', i % 10 ? LONG : 'amq.default', 'publish'], {
      routing_key: i % 10 ? vhost : LONG, payload: vhost, payload_encoding: 'string', properties: {headers: {[vhost]: vhost}},
    })));
    const [[node], [connection], [channel]] = await Promise.all(['nodes', 'connections', 'channels'].map(list => api('GET', [list])));
    const lists = ['overview', 'nodes', 'routers', 'rings', 'connections', 'channels', 'consumers', 'exchanges', 'queues', 'shovels', 'users',
      'policies', 'vhosts', 'limits', 'definitions'];
    const pages = {
      ...Object.fromEntries(lists.map(list => [list, [list]])),
      node: ['nodes', node.name], ring: ['rings', '/', LONG], connection: ['connections', connection.name], channel: ['channels', channel.name],
      exchange: ['exchanges', '/', LONG], elastic: ['queues', '/', LONG], queue: ['queues', vhost, `${LONG}.1`], user: ['users', vhost],
      vhost: ['vhosts', vhost],
    };
    const expected = {
      queues: 'DLX', consumers: 'x-member-id', connection: 'Data rates', channel: 'Message rates', elastic: 'x-member-id', queue: 'deeper',
    };
    const window = await Window.open(browser);
    const {page} = window;
    const faults = [];
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    for (const [name, route] of Object.entries(pages)) {
      await window.visit(...route);
      await page.getByText('Loading…').waitFor({state: 'detached'});
      await page.evaluate(() => document.querySelectorAll('details.folded').forEach(part => { part.open = true; }));
      await page.locator('#content').getByText(expected[name] ?? /./).filter({visible: true}).first().waitFor();
      await page.evaluate(() => document.querySelectorAll('details.folded').forEach(part => { part.open = true; }));
      if (name === 'ring') {
        await page.getByLabel('Weight of payments.dead', {exact: true}).fill('400');
        await page.locator('.moved').waitFor();
      }
      for (const width of [390, 1280]) {
        await page.setViewportSize({width, height: 900});
        await page.screenshot({path: path.join(shots, `long-${name}-${width}.png`), fullPage: true});
        faults.push(...[...await page.evaluate(clipped), ...await page.evaluate(inaccessible)].map(fault => `${name} at ${width}: ${fault}`));
      }
      assert.doesNotMatch(await page.locator('#content').innerText(), /\{"[\w-]+":(?! )|undefined|NaN|\[object/, name);
    }
    assert.deepStrictEqual(faults, []);
    await window.close();
  },

  async large(browser) {
    const weights = Array.from({length: 400}, (_, i) => [`large-${i}`, 20 + (i % 7)]);
    await api('POST', ['definitions'], {
      exchanges: [{vhost: '/', name: 'large', type: 'x-consistent-hash', durable: true, auto_delete: false, internal: false, arguments: {}}],
      queues: weights.map(([name]) => ({vhost: '/', name, durable: true, auto_delete: false, arguments: {}})),
      bindings: weights.map(([name, weight]) => ({
        vhost: '/', source: 'large', destination: name, destination_type: 'queue', routing_key: String(weight), arguments: {},
      })),
    });
    for (const [remainder, weight] of [[0, 5], [1, 3], [0, 25]]) {
      await api('PUT', ['rings', '/', 'large', 'weights'], {
        weights: Object.fromEntries(weights.filter((_, i) => i % 3 === remainder).map(([name]) => [name, weight])),
      });
    }
    const ring = await api('GET', ['rings', '/', 'large']);
    assert.ok(ring.buckets.length > 720, `only ${ring.buckets.length} runs`);
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('rings', '/', 'large');
    await page.locator('.sector').first().waitFor();
    const drawing = await page.locator('.ring').evaluate(figure => figure.outerHTML.length);
    assert.ok(drawing < 250_000, `the drawing has ${drawing} characters`);
    await page.getByText('300 more: filter by name to see them.').waitFor();
    await page.getByLabel('Filter by name').fill('large-39');
    await eventually(async () => assert.strictEqual(await page.locator('.weights tbody tr').count(), 11));
    await window.visit('queues');
    await page.getByText('Page 1 of').waitFor();
    await page.getByRole('button', {name: 'Next'}).click();
    await page.getByText('Page 2 of').waitFor();
    await page.getByLabel('Filter by name').fill('large-39');
    await page.getByText(/^11 of \d+ queues$/).waitFor();
    await page.screenshot({path: path.join(shots, 'queues-filtered-1280.png'), fullPage: true});
    await window.close();
    for (const [name] of weights) {
      await api('DELETE', ['queues', '/', name]);
    }
    await api('DELETE', ['exchanges', '/', 'large']);
  },

  async everywhere(browser) {
    await declareRing('shipments', {'north-1': 2, 'north-2': 2, 'south-1': 3, 'west': 1});
    for (let i = 0; i < 300; i++) {
      await api('POST', ['exchanges', '/', 'shipments', 'publish'], {
        routing_key: i % 9 === 0 ? 'parcel-7' : `parcel-${i}`, payload: 'x', payload_encoding: 'string', properties: {},
      });
    }
    const node = (await api('GET', ['nodes']))[0].name;
    const pages = {
      overview: [], nodes: [], node: ['nodes', node], rings: [], ring: ['rings', '/', 'shipments'], connections: [], channels: [], consumers: [], exchanges: [],
      exchange: ['exchanges', '/', 'shipments'], queues: [], queue: ['queues', '/', 'west'], users: [], user: ['users', 'guest'],
      policies: [], vhosts: [], definitions: [],
    };
    await api('PUT', ['policies', '/', 'a-policy'], {pattern: 'h-1$', 'apply-to': 'queues', definition: {'max-length': 1000}});
    await api('PUT', ['operator-policies', '/', 'of-operators'], {pattern: 'h-1$', 'apply-to': 'queues', definition: {'max-length': 500}});
    for (const [width, colorScheme] of [[1280, 'light'], [1280, 'dark'], [768, 'light'], [400, 'light'], [400, 'dark']]) {
      const window = await Window.open(browser, {width, height: width === 400 ? 800 : 900, colorScheme});
      const {page} = window;
      await page.goto(base);
      await page.screenshot({path: path.join(shots, `login-${width}-${colorScheme}.png`)});
      assert.deepStrictEqual(await page.evaluate(inaccessible), [], 'login');
      await window.login();
      await page.getByRole('heading', {name: 'Overview'}).waitFor();
      for (const [name, route] of Object.entries(pages)) {
        await window.visit(...(route.length === 0 ? [name] : route));
        await page.waitForLoadState('networkidle');
        await page.evaluate(() => document.querySelectorAll('details').forEach(part => { part.open = true; }));
        for (const add of await page.getByRole('button', {name: 'Add a row'}).all()) await add.evaluate(button => button.click());
        if (name === 'ring') {
          await page.getByLabel('Weight of west', {exact: true}).fill('4');
          await page.locator('.moved').waitFor();
        }
        assert.deepStrictEqual(await page.evaluate(inaccessible), [], `${name} at ${width}, ${colorScheme}`);
        const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
        assert.ok(wide <= 0, `${name} is ${wide} pixels wider than ${width}`);
        if (width === 768) {
          const cut = await page.locator('.scroll').evaluateAll(all => all.filter(one => one.scrollWidth > one.clientWidth)
              .map(one => `${one.ariaLabel}: ${one.scrollWidth} > ${one.clientWidth}`));
          assert.deepStrictEqual(cut, [], `${name}: tables wider than ${width} pixels have room for`);
        }
        await page.evaluate(() => {
          document.querySelectorAll('details').forEach(part => { part.open = false; });
          document.activeElement.blur();
        });
        await page.mouse.move(0, 0);
        await page.screenshot({path: path.join(shots, `${name}-${width}-${colorScheme}.png`), fullPage: true});
      }
      await window.close();
    }
  },

  async elastic(browser) {
    for (const width of [1280, 400]) {
      const window = await Window.open(browser, {width});
      const {page} = window;
      await window.login();
      await page.getByRole('heading', {name: 'Overview'}).waitFor();
      await window.visit('queues', '/', 'orders');
      await page.getByText('Nearly all messages fall into one bucket.').waitFor();
      await unfold(page, 'Shares, hand-overs');
      const rows = caption => page.locator(`.scroll[aria-label="${caption}"] tbody tr`).allInnerTexts();
      const members = await rows('Members');
      assert.strictEqual(members.length, 4);
      assert.match(members[0], /^worker-0\s+absent/);
      assert.match(members[1], /^worker-1\s+active.*50\.0 %/s);
      assert.match(members[3], /^<img src=x/);
      assert.strictEqual(await page.locator('.ring .sector').count(), 3);
      const waiting = await rows('Hand-overs that wait');
      assert.ok(waiting.length > 0 && waiting.every(row => /^(customer-\d+|\(none\))\s.*<img src=x/s.test(row)), `${waiting}`);
      assert.match((await rows('Longest lines'))[0], /^\(none\)\s.*9\d\.\d %$/s);
      await page.getByLabel('Key', {exact: true}).fill('customer-1');
      await page.getByRole('button', {name: 'Locate'}).click();
      await page.locator('.located .bucket').waitFor();
      assert.strictEqual(await page.locator('.ring .sector.dim').count(), 2, 'only the owner stands out');
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      assert.deepStrictEqual(await page.evaluate(clipped), []);
      await page.screenshot({path: path.join(shots, `elastic-${width}.png`), fullPage: true});
      await window.close();
    }
  },

  async hotKeys(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const rows = caption => page.locator(`.scroll[aria-label="${caption}"] tbody tr`).allInnerTexts();
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'orders');
    await page.locator('.scroll[aria-label="Hot keys"] tbody tr', {hasText: '<b>acme'}).waitFor();
    assert.strictEqual(await page.locator('.banner', {hasText: 'will not help'}).count(), 0, 'only the verdict gives advice');
    assert.match((await rows('Hot keys'))[0], /^<b>acme\s+worker-/);
    assert.strictEqual((await rows('Members')).filter(row => /6\d\.\d %\s+\/ 25\.0 %/.test(row)).length, 1);
    assert.match((await rows('Longest lines'))[0], /^<b>acme\s+worker-/);
    await unfold(page, 'Shares, hand-overs');
    await page.screenshot({path: path.join(shots, 'hot-keys.png'), fullPage: true});
    await api('PUT', ['policies', '/', 'free'], {pattern: 'orders', definition: {balance: 'free'}});
    await page.getByText('Buckets have no owners').waitFor();
    assert.ok(await page.getByText('Shares of the keys').isHidden());
    await page.screenshot({path: path.join(shots, 'free.png'), fullPage: true});
    await window.close();
  },

  async stuck(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const row = key => page.locator('.stuck tbody tr', {hasText: key});
    const dialog = page.locator('dialog[open]');
    await window.login();
    await page.locator('.problems').getByRole('link', {name: 'Show the stuck keys'}).click();
    await page.locator('.badge.change', {hasText: '3 stuck keys'}).waitFor();
    await press(await choose(page, 'Get messages'), 'Get');
    await page.getByText('No message can be fetched now: all 30 that are ready').waitFor();
    await row('customer-13').getByText('rejected', {exact: true}).waitFor();
    await press(row('customer-13'), 'Peek');
    await page.locator('.message', {hasText: 'customer-13'}).waitFor();
    await page.getByText('Give each thread its own x-member-id').waitFor();
    assert.match(await page.getByRole('link', {name: 'worker-0'}).getAttribute('href'), /^#\/connections\//);
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      await page.screenshot({path: path.join(shots, `stuck-${width}.png`), fullPage: true});
      assert.deepStrictEqual(await page.evaluate(clipped), []);
    }

    window.expected.add(409);
    await press(row('(none)'), 'Skip…');
    await destroy(dialog, 'Skip');
    await destroy(dialog, 'Drop');
    await page.getByText('The message was dropped.').waitFor();
    await api('PUT', ['queues', '/', 'dead'], {durable: true});
    await api('POST', ['bindings', '/', 'e', 'amq.fanout', 'q', 'dead'], {});
    // The list stays as it is now, so the second click is on a row whose message has been skipped.
    const listed = await api('GET', ['queues', '/', 'orders', 'keys', 'stuck']);
    await page.route(/\/keys\/stuck(\?.*)?$/, route => route.fulfill({json: listed}));
    await press(row('customer-13'), 'Skip…');
    await destroy(dialog, 'Skip');
    await page.getByText('The message was dead-lettered.').waitFor();
    window.expected.add(404);
    // The button ignores clicks until the page has been refreshed after the first skip.
    await eventually(async () => {
      await press(row('customer-13'), 'Skip…');
      await page.getByText('is gone: it has been skipped').first().waitFor({timeout: 5_000});
    });
    await page.unrouteAll({behavior: 'wait'});
    await press(row('<img'), 'Retry');
    const pause = await choose(page, 'Pause a key');
    await pause.getByLabel('Key to pause').fill('customer-7');
    await press(pause, 'Pause the key');
    await press(row('customer-7'), 'Resume');
    await page.locator('.badge.good', {hasText: 'keeps up'}).waitFor();

    const weight = await unfold(page, 'Set a member’s weight');
    await weight.getByLabel('Member id').fill('worker-0');
    await weight.getByLabel('Member weight').fill('3');
    await press(weight, 'Preview…');
    await press(dialog, 'Apply');
    await page.getByText('3 (operator)').waitFor();

    await window.visit('queues', '/', 'dead');
    await page.getByRole('heading', {name: 'dead', exact: true}).waitFor();
    await press(await choose(page, 'Peek at a message'), 'Peek');
    await page.locator('.message', {hasText: 'x-death'}).waitFor();
    await press(await choose(page, 'Return dead letters to their origin'), 'Redrive…');
    await press(dialog, 'Return');
    await page.getByText('Returned 1 of 1 message.').waitFor();
    await eventually(async () => assert.strictEqual((await api('GET', ['queues', '/', 'orders'])).message_stats.ack, 29));
    await window.close();
  },

  async change(browser) {
    const queue = ['queues', '/', 'jobs'];
    await api('PUT', queue, {durable: true, arguments: {'x-queue-type': 'quorum'}});
    for (const payload of ['first', 'second', 'third']) {
      await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {routing_key: 'jobs', payload, payload_encoding: 'string', properties: {}});
    }
    const window = await Window.open(browser);
    const {page} = window;
    const dialog = page.locator('dialog[open]');
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit(...queue);
    const form = await choose(page, 'Change this queue');
    await form.getByLabel('New arguments: value').fill('elastic');
    await press(form, 'Add a row');
    await form.getByLabel('New arguments: name').last().fill('x-tenant-header');
    await form.getByLabel('New arguments: value').last().fill(HOSTILE);
    await press(form, 'Preview the change…');
    await dialog.getByText('(ready messages: 3)').waitFor();
    assert.strictEqual((await api('GET', queue)).queue_type, 'quorum');
    await press(dialog, 'Change the queue');
    await page.getByText('Queue jobs changed.').waitFor();
    assert.deepStrictEqual((await api('GET', queue)).arguments, {'x-queue-type': 'elastic', 'x-tenant-header': HOSTILE});

    await press(await choose(page, 'Pause this queue'), 'Pause the queue');
    await page.getByRole('button', {name: 'Resume the queue'}).first().waitFor();
    const peek = await choose(page, 'Peek at a message');
    await press(peek, 'Peek');
    await press(peek, 'Skip this message…');
    window.expected.add(409);
    await destroy(dialog, 'Skip');
    await destroy(dialog, 'Drop');
    await page.getByText('The message was dropped.').waitFor();
    await press(peek, 'Peek');
    await page.locator('.message', {hasText: 'second'}).waitFor();
    await window.close();
  },

  async pause(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const dialog = page.locator('dialog[open]');
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'orders');
    const pause = await choose(page, 'Pause this queue');
    await pause.getByLabel('Pause the queue for').selectOption('1 h');
    await press(pause, 'Pause the queue');
    const banner = page.locator('.banner', {hasText: 'and resumes in'});
    await banner.waitFor();

    const backlog = await choose(page, 'List or drop a key’s messages');
    await backlog.getByLabel('Key to list').fill('a');
    await press(backlog, 'List');
    await page.getByText('The key has 10 messages.').waitFor();
    await backlog.getByLabel('Key to purge').fill('a');
    await press(backlog, 'Purge the key…');
    await destroy(dialog, 'Purge');
    await page.getByText('Dropped 10 messages.').waitFor();
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      await page.screenshot({path: path.join(shots, `paused-${width}.png`), fullPage: true});
      assert.deepStrictEqual(await page.evaluate(clipped), []);
    }

    await press(page, 'Retry all keys…');
    await press(dialog, 'Retry');
    await page.getByText('Retried 2 keys.').waitFor();
    await destroy(page, 'Skip all keys…');
    await destroy(dialog, 'Skip');
    await destroy(dialog, 'Drop');
    await page.getByText('Of 2 messages: 0 dead-lettered, 2 dropped.').waitFor();
    await press(banner, 'Resume the queue');
    await page.locator('.queue-summary .badge', {hasText: 'no consumers'}).waitFor();
    await window.close();
  },

  async waitingDeadLetters(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const dialog = page.locator('dialog[open]');
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'orders');
    window.expected.add(409);
    await page.getByRole('button', {name: 'Skip…', exact: true}).first().click();
    await destroy(dialog, 'Skip');
    await page.getByText('The message was skipped. The queue still holds 1 dead letter ').waitFor();
    await destroy(page, 'Skip all keys…');
    await destroy(dialog, 'Skip');
    await page.getByText('Of 1 message: 1 skipped, 0 dropped. The queue still holds 2 dead letters ').waitFor();
    await window.close();
  },

  async problems(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByText('No problems').waitFor();
    await api('PUT', ['queues', '/', LONG], {durable: true});
    await api('PUT', ['queues', '/', LONG, 'pause'], {});
    await page.locator('.problems').getByText(`jumpmq queues resume ${LONG} --all`).waitFor();
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      await page.screenshot({path: path.join(shots, `problems-${width}.png`)});
      assert.deepStrictEqual(await page.evaluate(clipped), []);
    }
    await press(page, 'Resume the queue');
    await page.getByText('No problems').waitFor();
    await window.close();
  },

  async skipFromOverview(browser) {
    await api('PUT', ['queues', '/', 'jobs'], {durable: true, arguments: {'x-queue-type': 'elastic', 'x-hash-header': 'key'}});
    for (const payload of ['hangs', 'waits']) {
      await api('POST', ['exchanges', '/', 'amq.default', 'publish'], {properties: {headers: {key: HOSTILE}}, routing_key: 'jobs', payload, payload_encoding: 'string'});
    }
    const hex = Buffer.from(HOSTILE).toString('hex');
    const first = async () => {
      const answer = await fetch(`${base}api/queues/%2F/jobs/keys/first?hex=${hex}`, {
        headers: {authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}`},
      });
      return (await answer.json()).sequence;
    };
    const sequence = await first();
    const row = {type: 'queue', vhost: '/', name: 'jobs', kind: 'hanging', severity: 'warning', cause: HOSTILE, advice: HOSTILE, command: HOSTILE, permitted: true};
    const window = await Window.open(browser);
    const {page} = window;
    window.expected.add(409);
    await amend(page, /api\/problems\?/, {problems: [{...row, skip: {hex, sequence}}, {...row, name: 'healthy', skip: {hex, sequence}, may_be_healthy: true}, {...row, name: 'hidden'}]});
    await window.login();
    await page.locator('.problems').getByRole('link', {name: 'hidden'}).waitFor();
    await press(page, 'Skip the running message…'); // This fails if another row has the button too.
    await page.getByRole('dialog').getByText('hangs').waitFor();
    await page.getByRole('dialog').getByRole('button', {name: 'Skip'}).click();
    await page.getByRole('dialog').getByRole('button', {name: 'Drop'}).click();
    await page.getByText('The message was dropped.').waitFor();
    assert.strictEqual(BigInt(await first()), BigInt(sequence) + 1n);
    await window.close();
  },

  async manyStuckKeys(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const card = page.getByRole('region', {name: 'Stuck keys'});
    const rows = card.locator('tbody tr');
    const dialog = page.locator('dialog[open]');
    const stuck = async () => (await api('GET', ['queues', '/', 'orders', 'keys', 'stuck'])).keys;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'orders');
    await page.getByRole('img', {name: /^Failures: Failed attempts/}).waitFor();
    const seen = [];
    for (const number of [1, 2, 3]) {
      await card.getByText(`Page ${number} of 3`).waitFor();
      seen.push(...await rows.locator('code').allInnerTexts());
      if (number < 3) await press(card, 'Next');
    }
    assert.strictEqual(new Set(seen).size, 25);

    await card.getByLabel('Search keys').fill('CUSTOMER-2');
    await card.getByText('6 matching keys').waitFor();
    for (const key of ['customer-2', 'customer-21']) await card.getByLabel(`Select ${key}`, {exact: true}).check();
    await press(card, 'Pause selected');
    await page.getByText('Paused 2 keys.').waitFor();
    assert.deepStrictEqual((await stuck()).filter(row => row.state === 'paused').map(row => row.key).sort(), ['customer-2', 'customer-21']);
    window.expected.add(409);
    await press(card, 'Select this page');
    await press(card, 'Resume selected');
    await page.getByText('Resumed 2 keys. The state of the other 4 does not allow that.').waitFor();

    await card.getByLabel('Search keys').fill('customer-1');
    await card.getByText('11 matching keys').waitFor();
    await destroy(card, 'Skip all matches…');
    await destroy(dialog, 'Skip');
    await destroy(dialog, 'Drop');
    await page.getByText('Of 11 messages: 0 dead-lettered, 11 dropped.').waitFor();
    await card.getByText('No stuck key matches.').waitFor();
    assert.strictEqual((await api('GET', ['queues', '/', 'orders'])).messages, 14);
    await window.close();
  },

  async incidents(browser) {
    await declareRing('shards', {'shard-0': 1, 'shard-1': 1});
    const {destination} = await locate('shards', 'key');
    await api('POST', ['exchanges', '/', 'shards', 'publish'], {properties: {}, routing_key: 'key', payload: '', payload_encoding: 'string'});
    const window = await Window.open(browser);
    const {page} = window;
    const dialog = page.locator('dialog[open]');
    const incident = page.locator('.incident');
    const readOnFirstScreen = async (queue, advice, buttons = []) => {
      await window.visit('queues');
      const row = page.locator('tr', {has: page.getByRole('link', {name: queue, exact: true})});
      await row.locator('.badge.bad, .badge.change').first().waitFor();
      assert.strictEqual(await row.getByText(/^(running|keeps up)$/).count(), 0, `${queue} looks healthy`);
      await row.getByRole('link').click();
      const banner = incident.locator('.banner', {hasText: advice});
      await banner.waitFor();
      assert.deepStrictEqual(await incident.locator('.actions button').allInnerTexts(), buttons);
      for (const [width, height] of [[1280, 720], [390, 667]]) {
        await page.setViewportSize({width, height});
        const box = await banner.boundingBox();
        assert.ok(box.y + box.height <= height, `${advice} ends at ${box.y + box.height} of ${height} pixels`);
        assert.deepStrictEqual(await page.evaluate(inaccessible), []);
        await page.screenshot({path: path.join(shots, `incident-${queue}-${width}.png`), fullPage: true});
        assert.deepStrictEqual(await page.evaluate(clipped), []);
      }
    };
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();

    await readOnFirstScreen('outage', 'Check the service behind the consumers');
    await press(page, 'Retry all keys…');
    await press(dialog, 'Retry');
    await page.getByText(/^Retried \d+ keys?\.$/).waitFor();

    await readOnFirstScreen('flood', 'The other tenants still get their turns');
    await press(page.locator('tr', {hasText: 'acme'}), 'Manage…');
    await press(page, 'Purge the tenant…');
    await dialog.getByText('Purge the tenant acme?').waitFor();
    await destroy(dialog, 'Purge');
    await page.getByText(/^Dropped [\d,]+ messages/).waitFor();

    window.expected.add(409);
    await readOnFirstScreen('hanging', 'has not acknowledged its message', ['Show all 2 stuck keys']);
    await press(incident, 'Show all 2 stuck keys');
    const card = page.getByRole('region', {name: 'Stuck keys'});
    const skips = page.getByRole('button', {name: /^Skip( its message| selected)?…$/});
    const onlyWaits = card.locator('tr', {hasText: 'customer-14'}).getByText('Note 1');
    await onlyWaits.waitFor();
    await card.getByText(/^Note 1: .*may be healthy/).waitFor();
    assert.strictEqual(await skips.count(), 1, 'only the first row has a skip, and the banner proposes none');
    await card.getByLabel('Search keys').fill('customer-14');
    await card.getByText('1 matching key').waitFor();
    await press(card, 'Select this page');
    await card.getByRole('button', {name: 'Select none'}).waitFor();
    assert.strictEqual(await skips.count(), 0, 'a message that may be healthy has no skip');
    await press(card, 'Select none');
    await destroy(card, 'Skip all matches…');
    await page.getByText('There is no key to skip.').waitFor();
    await card.getByLabel('Search keys').fill('');
    await card.getByText('2 stuck keys').waitFor();
    await press(card, 'Select this page');
    await destroy(card, 'Skip selected…');
    await dialog.getByText('The skip leaves out 1 key.').waitFor();
    await press(dialog, 'Cancel');
    await press(card, 'Select none');
    await destroy(card, 'Skip all keys…');
    await dialog.getByText('Skip the first message of 1 key?').waitFor();
    await destroy(dialog, 'Skip');
    await destroy(dialog, 'Drop');
    await page.getByText('Of 1 message: 0 dead-lettered, 1 dropped.').waitFor();
    await page.reload();
    await incident.getByText('customer-14').waitFor();
    await onlyWaits.waitFor();
    assert.strictEqual(await skips.count(), 0, 'the handler still hangs on the skipped message');
    await api('POST', ['queues', '/', 'hanging', 'keys', 'skip'], {key: 'customer-14', drop: true});
    await page.locator('.badge.good', {hasText: 'keeps up'}).waitFor();

    await readOnFirstScreen(destination, 'Start the ring');
    await window.visit('rings', '/', 'shards');
    await page.getByRole('button', {name: `Retire ${destination}`}).waitFor();
    await window.close();
  },

  async workers(browser) {
    const window = await openAt(browser, {}, 'rings', '/', 'orders');
    const {page} = window;
    const card = page.getByRole('region', {name: 'Workers'});
    const row = name => card.locator('tbody tr', {hasText: name});
    await row('<img src=x').getByText(/^100/).waitFor();
    await row('<img src=x').getByRole('link', {name: 'q4', exact: true}).waitFor();
    await row('second').getByText('all 4').waitFor();
    await card.getByText("jumpmq ctl set_policy spread-orders '^orders$'").waitFor();
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      await page.screenshot({path: path.join(shots, `workers-${width}.png`), fullPage: true});
      assert.deepStrictEqual(await page.evaluate(clipped), []);
    }
    const isVisible = await card.evaluate(workers => {
      workers.scrollIntoView();
      const {left, top} = workers.querySelector('tbody td').getBoundingClientRect();
      return workers.contains(document.elementFromPoint(left + 10, top + 10));
    });
    assert.ok(isVisible, "the ring covers the workers' names");
    assert.strictEqual(await page.evaluate(() => window.hacked), undefined);
    await window.close();
  },

  async terms(browser) {
    await declareRing('orders', {q1: 1});
    const window = await openAt(browser, {width: 390, height: 667, hasTouch: true}, 'rings', '/', 'orders');
    const {page} = window;
    const box = page.locator('#explanation');
    const button = page.getByRole('button', {name: 'Explain: destination, weight, pin'});
    await button.tap();
    assert.deepStrictEqual(await box.locator('dt').allInnerTexts(), ['destination', 'weight', 'pin']);
    const {y, height} = await box.boundingBox();
    const isInside = y >= 0 && y + height <= 668 && await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth);
    assert.ok(isInside, 'the explanation is off the screen');
    assert.deepStrictEqual(await page.evaluate(inaccessible), []);
    await page.getByRole('heading', {name: 'Weights and shares'}).tap();
    assert.strictEqual(await box.innerText(), '', 'a tap elsewhere leaves it open');
    for (const key of ['Escape', 'Tab', 'Enter']) {
      await button.press('Enter');
      await box.getByText('A queue or exchange that is bound to a ring.').waitFor();
      await page.keyboard.press(key);
      assert.strictEqual(await box.innerText(), '', `${key} leaves it open`);
    }
    await window.close();
  },

  /** The queue has tenants, and a member that holds the messages of three keys with long names. */
  async queuePage(browser) {
    const window = await openAt(browser, {}, 'queues', '/', 'orders');
    const {page} = window;
    const card = name => page.getByRole('region', {name, exact: true});
    await card('Stuck keys').getByText('3 stuck keys').waitFor();
    assert.strictEqual(await card('Stuck keys').getByText('may be healthy').count(), 1, 'a note is repeated');
    assert.strictEqual(await card('Stuck keys').locator('[data-stacked]').count(), 0, 'the table does not fit');
    const lines = await card('Stuck keys').locator('td bdi').evaluateAll(all => all.map(name => name.getClientRects().length));
    assert.deepStrictEqual(lines, [1, 1, 1, 1, 1, 1], 'a key or a member is broken');
    assert.strictEqual(await page.locator('#content > .folds summary').filter({visible: true}).count(), 3);

    await page.setViewportSize({width: 390, height: 844});
    assert.ok((await page.locator('header').boundingBox()).height < 60, 'the header has several rows');
    assert.ok((await card('Tenants').boundingBox()).y < (await card('Stuck keys').boundingBox()).y, 'the tenants come late');

    await amend(page, /api\/queues\/%2F\/orders\?/, {messages_ready: 666, problem: 'hanging', problem_severity: 'critical'});
    await page.locator('.queue-summary', {hasText: '666 ready'}).waitFor();
    assert.strictEqual(await page.locator('.legend li', {hasText: 'Ready'}).locator('b').innerText(), '666');
    assert.strictEqual(await card('Members').locator('[data-label="Backlog"]').innerText(), '100.0 %');
    assert.strictEqual(await card('Members').locator('.badge.bad').innerText(), 'hanging');
    const {members: [member]} = await api('GET', ['queues', '/', 'orders', 'members']);
    await amend(page, /orders\/members$/, {members: [{...member, id: 'other', state: 'standby'}]});
    await card('Members').locator('.badge', {hasText: 'hand-over'}).waitFor();
    await page.locator('.chart .area').waitFor({state: 'attached'});
    await page.unrouteAll({behavior: 'wait'});
    await window.close();
  },

  async severities(browser) {
    await api('PUT', ['queues', '/', 'orders'], {durable: true, arguments: {'x-queue-type': 'elastic'}});
    const [node] = await api('GET', ['nodes']);
    const window = await openAt(browser, {}, 'queues', '/', 'orders');
    const {page} = window;
    for (const [severity, tone] of [['info', 'plain'], ['warning', 'change'], ['critical', 'bad']]) {
      await amend(page, /api\/queues\/%2F\/orders\?/, {problem: 'new_kind', problem_severity: severity});
      await amend(page, /orders\/members$/, {verdict: {kind: 'new_kind', summary: 'A bucket waits.', advice: 'Wait.'}});
      await page.reload();
      await page.locator(`.queue-summary .badge.${tone}`, {hasText: 'new kind'}).waitFor();
      const banner = page.locator(`.incident .banner.${severity}`, {hasText: 'A bucket waits. Wait.'});
      assert.deepStrictEqual(await banner.getByRole('button').evaluateAll(all => all.map(one => one.ariaLabel)), ['Explain: bucket, verdict']);
    }
    await amend(page, /orders\/members$/, {});
    await page.locator('.incident .banner.critical', {hasText: 'The queue has the problem “new kind”.'}).waitFor();

    for (const [severity, tone] of [['warning', 'change'], ['critical', 'bad']]) {
      await amend(page, /api\/problems$/, {problems: [{type: 'node', name: node.name, kind: 'out_of_service', severity}]});
      await window.visit('nodes');
      await page.locator(`.nodes .badge.${tone}`, {hasText: 'out of service'}).waitFor();
      assert.strictEqual(await page.locator('.nodes .badge').count(), 1);
    }
    await page.unrouteAll({behavior: 'wait'});
    await window.close();
  },

  async directionalNames(browser) {
    const name = 'node\u202e-\u2067hang';
    const shown = 'node\\u202e-\\u2067hang';
    await api('PUT', ['cluster-name'], {name});
    await declareRing(name, {[name]: 1, other: 1});
    const [node] = await api('GET', ['nodes']);
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    for (const route of [['queues'], ['rings', '/', name], ['exchanges', '/', name], ['queues', '/', name]]) {
      await window.visit(...route);
      await page.getByText('Loading…').waitFor({state: 'detached'});
      await page.locator('#content').getByText(shown).first().waitFor();
      assert.doesNotMatch(await page.locator('html').textContent(), /\p{Bidi_Control}/u, route[0]);
    }
    await press(await choose(page, 'Purge or delete this queue'), 'Purge…');
    await confirmByName(page, shown, 'Purge the queue');
    await page.getByText(`Queue ${shown} had no ready message`).waitFor();

    await window.visit('nodes', node.name);
    const plugins = page.locator('.facts div', {hasText: /^Plugins/}).getByRole('listitem');
    await plugins.first().waitFor();
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      const broken = await plugins.evaluateAll(all => all.filter(one => one.offsetHeight > 30).map(one => one.textContent));
      assert.deepStrictEqual(broken, [], `at ${width}`);
    }
    await window.close();
  },

  async tenants(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    const card = page.getByRole('region', {name: 'Tenants'});
    const row = name => card.getByRole('row').filter({hasText: name});
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'orders');
    await row('<img src=x>\\u202e').waitFor();

    await press(row('__proto__'), 'Manage…');
    await card.getByLabel('Tenant weight').fill('0.5');
    await card.getByLabel('Tenant rate').fill('600/m');
    await press(card, 'Save the overrides');
    await row('__proto__').getByText('weight 0.5, rate 600/m').waitFor();
    await press(row('acme'), 'Manage…');
    await card.getByRole('heading', {name: 'Tenant acme'}).waitFor();
    await card.getByLabel('Pause the tenant for').selectOption('1 h');
    await press(card, 'Pause the tenant');
    await page.locator('.banner', {hasText: 'Tenant \'acme\' is paused'}).waitFor();
    for (const [kind, buttons] of [['slow_member', []], ['keeps_up', ['Resume the tenant']]]) {
      await amend(page, /orders\/members/, {verdict: {kind, summary: `It is ${kind}.`, advice: '', limited_tenant: 'acme'}});
      const banner = page.locator('.banner', {hasText: `It is ${kind}.`});
      await banner.waitFor();
      assert.deepStrictEqual(await banner.locator('.actions button').allInnerTexts(), buttons);
    }
    await row('acme').locator('.badge.plain', {hasText: 'tenant paused'}).waitFor();
    for (const width of [390, 1280]) {
      await page.setViewportSize({width, height: 900});
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      await card.screenshot({path: path.join(shots, `tenants-${width}.png`)});
      assert.deepStrictEqual(await page.evaluate(clipped), []);
    }

    await press(card, 'Purge the tenant…');
    await destroy(page.locator('dialog[open]'), 'Purge');
    await card.getByText(/Dropped \d+ messages/).waitFor();
    await press(row('acme'), 'Resume');
    await card.locator('.badge', {hasText: 'paused'}).waitFor({state: 'detached'});
    await window.close();
  },

  async running(browser) {
    for (const width of [1280, 390]) {
      const window = await openAt(browser, {width}, 'queues', '/', 'orders');
      const {page} = window;
      const card = page.getByRole('region', {name: 'Running deliveries'}).first();
      const rows = () => card.locator('tbody tr').allInnerTexts();
      await card.getByText('12 running').waitFor();
      assert.match((await rows())[0], /^<b>acme\.order-0\s+<b>acme\s+\d+ (s|min)\s.*<img src=x.*127\.0\.0\.1:\d+/s);
      await page.locator('.scroll[aria-label="Members"]').getByRole('link', {name: '<img src=x'}).waitFor();
      assert.deepStrictEqual(await page.evaluate(inaccessible), []);
      assert.deepStrictEqual(await page.evaluate(clipped), []);
      await page.screenshot({path: path.join(shots, `running-${width}.png`), fullPage: true});

      await press(card, 'Next');
      await eventually(async () => assert.strictEqual((await rows()).length, 2));
      await card.getByLabel('Search deliveries by key').fill('ORDER-1');
      await card.getByText('3 matching').waitFor();
      await window.close();
    }
  },

  async types(browser) {
    const window = await Window.open(browser);
    const {page} = window;
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues');
    let form = await unfold(page, 'Declare a queue');
    await form.getByLabel('Name', {exact: true}).fill('orders');
    await form.getByLabel('Type', {exact: true}).selectOption('elastic, quorum');
    await form.getByLabel('Key header').fill('customer');
    await form.getByRole('button', {name: 'Declare'}).click();
    await page.getByText('Queue orders declared.').waitFor();
    assert.deepStrictEqual(
      (await api('GET', ['queues', '/', 'orders'])).arguments,
      {'x-queue-type': 'quorum', 'x-elastic': true, 'x-hash-header': 'customer'},
    );

    await form.getByLabel('Name', {exact: true}).fill('jobs');
    await form.getByLabel('Type', {exact: true}).selectOption('elastic');
    await form.getByRole('button', {name: 'Declare'}).click();
    await page.getByText('Queue jobs declared.').waitFor();
    await api('PUT', ['policies', '/', 'even'], {pattern: '^jobs$', definition: {balance: 'load'}});
    await api('PUT', ['policies', '/', 'short'], {pattern: '^jobs$', definition: {'max-length': 5}});
    await page.locator('tr', {hasText: /^jobs.*elastic.*keeps up/}).waitFor();
    await page.getByRole('link', {name: 'jobs', exact: true}).click();
    await unfold(page, 'Details and settings');
    await page.locator('tr', {hasText: /balance.*load.*policy even/}).waitFor();
    await page.locator('tr', {hasText: /delayed-retry-max.*300,000 ms.*default/}).waitFor();
    await page.getByText("Policy 'even' displaces 'short' on queue 'jobs'").waitFor();
    await window.visit('policies');
    await page.locator('tr', {hasText: /^short.*displaces/}).waitFor();

    await api('PUT', ['vhost-limits', '/', 'max-queues'], {value: 9});
    await window.visit('limits');
    await destroy(page.locator('tr', {hasText: 'max-queues'}), 'Remove…');
    await destroy(page.getByRole('dialog'), 'Remove');
    form = await unfold(page, 'Add a user limit');
    await form.getByLabel('User').fill('guest');
    await form.getByLabel('Value').fill('7');
    await form.getByRole('button', {name: 'Add'}).click();
    await page.locator('tr', {hasText: /guest.*max-connections.*7/}).waitFor();
    await page.locator('tr', {hasText: 'max-queues'}).waitFor({state: 'detached'});

    await api('PUT', ['exchanges', '/', 'later'], {type: 'x-delayed-message', arguments: {'x-delayed-type': 'fanout'}});
    const message = {properties: {headers: {'x-delay': 3_600_000}}, routing_key: '', payload: '', payload_encoding: 'string'};
    await api('POST', ['exchanges', '/', 'later', 'publish'], message);
    await window.visit('exchanges', '/', 'later');
    await page.getByRole('link', {name: 'peek with due times'}).click();
    await (await choose(page, 'Peek at a message')).getByRole('button', {name: 'Peek'}).click();
    await page.locator('.message', {hasText: /Due\d/}).waitFor();
    await window.close();
  },

  async ignored(browser) {
    await api('PUT', ['exchanges', '/', 'ring'], {type: 'x-consistent-hash', arguments: {[HOSTILE]: 1}});
    await api('POST', ['bindings', '/', 'e', 'ring', 'q', 'orders'], {routing_key: '1', arguments: {region: 'eu'}});
    await api('PUT', ['policies', '/', 'limits'], {pattern: '', definition: {'target-group-size': 3, 'ha-mode': 'all'}});
    const window = await Window.open(browser);
    const {page} = window;
    const note = text => page.locator('.banner', {hasText: text}).waitFor();
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'orders');
    await note('The key target-group-size of policy limits has no effect: it applies only to quorum queues.');
    await note('Use manual acknowledgement');
    await note('The argument x-stream-offset has no effect');
    await note('The argument region has no effect');
    await page.screenshot({path: path.join(shots, 'ignored.png'), fullPage: true});
    await window.visit('exchanges', '/', 'ring');
    await note(`The argument ${HOSTILE} has no effect`);
    await window.visit('policies');
    await note('only quorum queues are replicated');
    const ids = {'x-message-deduplication': true, 'x-deduplication-window': 600000};
    await api('PUT', ['queues', '/', 'once'], {durable: true, arguments: ids});
    await window.visit('queues', '/', 'once');
    await note('set x-deduplication-window');
    await page.getByText('Duplicates discarded').waitFor({state: 'attached'});
    await window.close();
  },

  async refresh(browser) {
    await api('PUT', ['queues', '/', 'watched'], {});
    const window = await Window.open(browser);
    const {page} = window;
    await page.clock.install();
    await window.login();
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    await window.visit('queues', '/', 'watched');
    const messages = count => page.locator('.queue-summary', {hasText: ` ${count} ready`}).waitFor();
    const publish = () => api('POST', ['exchanges', '/', 'amq.default', 'publish'], {
      routing_key: 'watched', payload: 'x', payload_encoding: 'string', properties: {},
    });
    await messages(0);
    await publish();
    await eventually(async () => assert.strictEqual((await api('GET', ['queues', '/', 'watched'])).messages, 1));
    await page.clock.runFor(3000);
    await messages(1);

    const hide = hidden => page.evaluate(value => {
      Object.defineProperty(document, 'hidden', {configurable: true, get: () => value});
      document.dispatchEvent(new Event('visibilitychange'));
    }, hidden);
    await page.waitForLoadState('networkidle');
    await hide(true);
    let asked = 0;
    page.on('request', () => { asked++; });
    await page.clock.runFor(60_000);
    assert.strictEqual(asked, 0, 'a hidden page goes on asking');
    await publish();
    await hide(false);
    await messages(2);

    const interval = page.getByLabel('Refresh');
    const refreshEvery = async text => {
      await Promise.all([page.waitForResponse(/\/bindings$/), interval.selectOption(text)]);
      await page.waitForLoadState('networkidle');
    };
    await refreshEvery('Refresh: off');
    await page.reload();
    await messages(2);
    assert.strictEqual(await interval.inputValue(), 'off');
    await publish();
    await eventually(async () => assert.strictEqual((await api('GET', ['queues', '/', 'watched'])).messages, 3));
    await page.waitForLoadState('networkidle');
    asked = 0;
    await page.clock.runFor(60_000);
    await api('GET', ['overview']);
    assert.strictEqual(asked, 0, 'the page refreshes although refreshing is off');
    await refreshEvery('Refresh: 3 s');
    await messages(3);

    // A broker that is gone is told of, and so is its return.
    window.unreachable = true;
    await page.route('**/api/**', route => route.abort());
    await page.clock.runFor(3000);
    const banner = page.getByText('Cannot reach the broker.');
    await banner.waitFor();
    await page.unroute('**/api/**');
    await page.clock.runFor(3000);
    await banner.waitFor({state: 'detached'});

    // A page continues to refresh after the broker has refused to delete its object.
    const deleteQueue = async name => {
      await page.getByRole('button', {name: 'Delete…'}).click();
      await confirmByName(page, name, 'Delete the queue');
    };
    window.expected.add(400);
    await choose(page, 'Purge or delete this queue');
    await page.getByLabel('Only if it is empty').check();
    await deleteQueue('watched');
    await page.locator('#notices .problem').waitFor();
    await publish();
    await eventually(async () => {
      await page.clock.runFor(3000);
      assert.match(await page.locator('.queue-summary').innerText(), / 4 ready/);
    });

    // A page does not ask for its object while it waits for the answer to the object's deletion.
    await api('PUT', ['queues', '/', 'doomed'], {durable: true});
    await window.visit('queues', '/', 'doomed');
    await messages(0);
    await page.route(/\/doomed$/, async route => {
      if (route.request().method() !== 'DELETE') return route.continue();
      const response = await route.fetch();
      await page.clock.runFor(60_000);
      await api('GET', ['overview']);
      return route.fulfill({response});
    });
    await choose(page, 'Purge or delete this queue');
    await deleteQueue('doomed');
    await page.getByText('Queue doomed deleted.').waitFor();
    assert.deepStrictEqual(window.faults, []);
    await window.visit('queues', '/', 'watched');
    await messages(4);

    // A page reports that another client has deleted its object.
    window.expected.add(404);
    await api('DELETE', ['queues', '/', 'watched']);
    await page.clock.runFor(3000);
    await page.locator('.banner.problem').waitFor();
    await window.close();
  },

  async keyboard(browser) {
    await declareRing('keys', {keys1: 1, keys2: 2});
    const window = await Window.open(browser, {width: 400, height: 800});
    const {page} = window;
    await page.goto(base);
    await page.keyboard.type('guest');
    await page.keyboard.press('Tab');
    await page.keyboard.type('guest');
    await page.keyboard.press('Enter');
    await page.getByRole('heading', {name: 'Overview'}).waitFor();
    const menu = page.getByRole('button', {name: 'Menu'});
    await menu.press('Enter');
    assert.strictEqual(await menu.getAttribute('aria-expanded'), 'true');
    await page.getByRole('link', {name: 'Rings'}).press('Enter');
    await page.getByRole('heading', {name: 'Rings', level: 1}).waitFor();
    assert.strictEqual(await page.evaluate(() => document.activeElement.tagName), 'H1', 'the focus is not on the new page');
    await page.getByRole('link', {name: 'keys', exact: true}).press('Enter');
    const slider = page.getByLabel('Weight of keys1, by dragging');
    await slider.press('ArrowRight');
    await slider.press('ArrowRight');
    await page.locator('.moved').waitFor();
    // A refresh takes neither the focus nor what is being chosen.
    const refreshed = page.waitForResponse(response => response.url().endsWith('/nodes'));
    await refreshed;
    await slider.press('ArrowRight');
    assert.strictEqual(await page.getByLabel('Weight of keys1', {exact: true}).inputValue(), '4');
    const moved = (await api('POST', ['rings', '/', 'keys', 'preview'], {weights: {keys1: 4}})).moved;
    await page.getByRole('status').getByText(`This change moves ${(moved * 100).toFixed(1)} % of the keys.`).waitFor({state: 'attached'});
    await page.getByRole('button', {name: 'Apply…'}).press('Enter');
    await page.getByRole('dialog').waitFor();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await eventually(async () =>
      assert.strictEqual((await api('GET', ['rings', '/', 'keys'])).destinations[0].weight, 4));
    await menu.press('Enter');
    const theme = page.getByRole('button', {name: /^Theme/});
    const background = () => page.evaluate(() => getComputedStyle(document.documentElement).backgroundColor);
    const light = await background();
    await theme.press('Enter');
    await theme.press('Enter');
    assert.strictEqual(await theme.innerText(), 'Theme: dark');
    assert.notStrictEqual(await background(), light);
    await page.reload();
    assert.notStrictEqual(await background(), light);
    await window.close();
  },
};

/** How far the two nearest of these colours are from each other, in OKLab. */
function closest(colours) {
  const all = colours.map(colour => {
    const [r, g, b] = colour.match(/\d+/g).map(value => value / 255)
        .map(value => (value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4));
    const l = Math.cbrt(0.4122214708 * r + 0.5363325363 * g + 0.0514459929 * b);
    const m = Math.cbrt(0.2119034982 * r + 0.6806995451 * g + 0.1073969566 * b);
    const s = Math.cbrt(0.0883024619 * r + 0.2817188376 * g + 0.6299787005 * b);
    return [
      0.2104542553 * l + 0.793617785 * m - 0.0040720468 * s,
      1.9779984951 * l - 2.428592205 * m + 0.4505937099 * s,
      0.0259040371 * l + 0.7827717662 * m - 0.808675766 * s,
    ];
  });
  let least = Infinity;
  all.forEach((one, i) => all.slice(0, i).forEach(other => {
    least = Math.min(least, Math.hypot(...one.map((value, k) => value - other[k])));
  }));
  return least;
}

/** Runs in the page: the elements whose content is cut off, spills over or needs sideways scrolling. */
function clipped() {
  const page = document.documentElement;
  const faults = page.scrollWidth > page.clientWidth ? [`the page is ${page.scrollWidth} pixels wide`] : [];
  // The header shortens its two names on purpose, and form fields scroll their own text.
  for (const element of document.querySelectorAll('#shell :not(input, select, textarea, svg *, #cluster, #whoami)')) {
    let isShown = element.checkVisibility();
    for (let at = element; at; at = at.parentElement) isShown &&= getComputedStyle(at).clipPath === 'none';
    if (isShown && element.clientWidth > 0 && element.scrollWidth > element.clientWidth + 1) {
      faults.push(`${element.scrollWidth} pixels in ${element.clientWidth}: ${element.outerHTML.slice(0, 120)}`);
    }
  }
  for (const text of document.querySelectorAll('svg text')) {
    const [own, drawing] = [text, text.ownerSVGElement].map(element => element.getBoundingClientRect());
    if (own.width > 0 && (own.left < drawing.left - 1 || own.right > drawing.right + 1)) faults.push(`outside its drawing: ${text.textContent}`);
  }
  return faults;
}

/** Runs in the page: what somebody could not use, or not read. */
function inaccessible() {
  const faults = [];
  const seen = element => element.checkVisibility({visibilityProperty: true, opacityProperty: true});
  const say = (element, what) => faults.push(`${what}: ${element.outerHTML.slice(0, 160)}`);
  for (const control of document.querySelectorAll('input, select, textarea')) {
    if (seen(control) && control.labels.length === 0 && !control.getAttribute('aria-label')) say(control, 'no label');
  }
  for (const button of document.querySelectorAll('button, a, summary')) {
    if (seen(button) && button.innerText.trim() === '' && !button.getAttribute('aria-label')) say(button, 'no name');
  }
  for (const image of document.querySelectorAll('img')) {
    if (!image.hasAttribute('alt')) say(image, 'no alternative text');
  }
  for (const drawing of document.querySelectorAll('svg')) {
    if (!drawing.hasAttribute('aria-hidden') && !drawing.getAttribute('aria-label')) say(drawing, 'drawing without a label');
  }
  for (const table of document.querySelectorAll('table')) {
    if (!table.caption || [...table.querySelectorAll('th')].some(head => !head.scope)) say(table, 'table without caption or scopes');
  }
  const ids = [...document.querySelectorAll('[id]')].map(element => element.id);
  if (new Set(ids).size !== ids.length) faults.push('an id twice');
  for (const [attribute] of [['for'], ['aria-labelledby'], ['aria-describedby'], ['aria-controls'], ['list']]) {
    for (const element of document.querySelectorAll(`[${attribute}]`)) {
      if (!document.getElementById(element.getAttribute(attribute))) say(element, `${attribute} names nothing`);
    }
  }
  if ([...document.querySelectorAll('h1')].filter(seen).length !== 1) faults.push('not one h1');
  if ([...document.querySelectorAll('main')].filter(seen).length !== 1) faults.push('not one main');
  if (document.documentElement.lang === '') faults.push('no language');

  const channels = colour => {
    const parts = /^rgba?\(([^)]+)\)$/.exec(colour);
    return parts && parts[1].split(/[ ,/]+/).map(Number);
  };
  const luminance = ([r, g, b]) => [r, g, b].map(value => value / 255)
      .map(value => (value <= 0.03928 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4))
      .reduce((sum, value, i) => sum + value * [0.2126, 0.7152, 0.0722][i], 0);
  const behind = element => {
    for (let at = element; at; at = at.parentElement) {
      const colour = channels(getComputedStyle(at).backgroundColor);
      if (colour && (colour.length < 4 || colour[3] === 1)) return colour;
    }
    return [255, 255, 255];
  };
  for (const element of document.querySelectorAll('body *')) {
    const text = [...element.childNodes].some(node => node.nodeType === 3 && node.nodeValue.trim() !== '');
    if (!text || !seen(element) || element.disabled || element.tagName === 'OPTION') continue;
    const style = getComputedStyle(element);
    const colour = channels(element.namespaceURI.endsWith('svg') ? style.fill : style.color);
    if (!colour) continue;
    const [light, dark] = [luminance(colour), luminance(behind(element))].sort((a, b) => b - a);
    const contrast = (light + 0.05) / (dark + 0.05);
    if (contrast < 4.5) say(element, `contrast ${contrast.toFixed(2)}`);
  }
  return faults;
}

play(scenarios);
