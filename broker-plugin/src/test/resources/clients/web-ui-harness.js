// What the scenarios for the web pages share. Their arguments are the scenario, the address of the pages, and a folder for screenshots.
'use strict';
const assert = require('assert');
const fs = require('fs');
const {chromium} = require('playwright-core');

const [, , scenario, base, shots] = process.argv;
const CHROMIUM = '/usr/bin/chromium';
const HOSTILE = '<img src=x onerror="window.hacked=1"><script>window.hacked=1</script>\'"&lt;';
const LONG = 'com.example.fulfilment.warehouse_replenishment.OrderLineReservationRequested.v2';
const ALL = {configure: '.*', write: '.*', read: '.*'};

/** Asks the broker directly, to prepare and to compare. */
async function api(method, names, body, user = 'guest:guest') {
  const response = await fetch(`${base}api/${names.map(encodeURIComponent).join('/')}`, {
    method,
    headers: {authorization: `Basic ${Buffer.from(user).toString('base64')}`, 'content-type': 'application/json'},
    body: body === undefined ? undefined : JSON.stringify(body),
  });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${names}: ${response.status} ${text}`);
  return text === '' ? null : JSON.parse(text);
}

async function locate(exchange, key) {
  const answer = await fetch(`${base}api/rings/%2F/${exchange}/locate?key=${encodeURIComponent(key)}`, {
    headers: {authorization: `Basic ${Buffer.from('guest:guest').toString('base64')}`},
  });
  return answer.json();
}

async function declareRing(exchange, weights) {
  await api('PUT', ['exchanges', '/', exchange], {type: 'x-consistent-hash'});
  for (const [queue, weight] of Object.entries(weights)) {
    await api('PUT', ['queues', '/', queue], {durable: true});
    await api('POST', ['bindings', '/', 'e', exchange, 'q', queue], {routing_key: String(weight)});
  }
}

/** Until a condition holds; an assertion's failure is tried again. */
async function eventually(check) {
  const deadline = Date.now() + 60_000;
  for (;;) {
    try {
      return await check();
    } catch (error) {
      if (Date.now() > deadline) throw error;
      await new Promise(resolve => setTimeout(resolve, 50));
    }
  }
}

/** A browser's window in which nothing may go wrong: errors and requests to other hosts are gathered. */
class Window {
  static async open(browser, {width = 1280, height = 900, colorScheme = 'light', hasTouch = false} = {}) {
    const window = new Window();
    window.faults = [];
    window.expected = new Set();
    window.unreachable = false;
    window.context = await browser.newContext({viewport: {width, height}, colorScheme, hasTouch, acceptDownloads: true});
    window.page = await window.context.newPage();
    window.page.setDefaultTimeout(60_000);
    window.page.on('pageerror', error => window.faults.push(`${error.stack}`));
    window.page.on('console', message => {
      const status = /status of (\d+)/.exec(message.text());
      const foreseen =
        (status && window.expected.has(Number(status[1]))) || (window.unreachable && message.text().includes('net::ERR_FAILED'));
      if (['error', 'warning'].includes(message.type()) && !foreseen) {
        window.faults.push(`${message.text()} at ${message.location().url}`);
      }
    });
    window.page.on('request', request => {
      if (!request.url().startsWith(base) && !request.url().startsWith('blob:')) {
        window.faults.push(`asks another host: ${request.url()}`);
      }
    });
    window.page.on('dialog', dialog => {
      window.faults.push(`a dialog: ${dialog.message()}`);
      dialog.dismiss();
    });
    return window;
  }

  async login(user = 'guest', password = 'guest') {
    await this.page.goto(base);
    await this.page.getByLabel('Username').fill(user);
    await this.page.getByLabel('Password').fill(password);
    await this.page.getByRole('button', {name: 'Log in'}).click();
  }

  async visit(...names) {
    await this.page.goto(`${base}#/${names.map(encodeURIComponent).join('/')}`);
    await this.page.locator('#content h1').waitFor();
  }

  async close() {
    assert.strictEqual(await this.page.evaluate(() => window.hacked), undefined, 'a name was executed');
    assert.deepStrictEqual(this.faults, []);
    await this.context.close();
  }
}

const part = (page, summary) => page.locator('details', {has: page.locator('summary', {hasText: summary})}).last();

async function unfold(page, summary) {
  await page.locator('summary', {hasText: summary}).click();
  return part(page, summary);
}

/** Chooses an action on a queue's page, and returns its form. */
async function choose(page, title) {
  await page.getByLabel('Action', {exact: true}).selectOption({label: title});
  return page.getByRole('group', {name: title, exact: true});
}

const press = (where, name) => where.getByRole('button', {name, exact: true}).click();

/** Presses a button that destroys something, which must look like one. */
async function destroy(where, name) {
  const button = where.getByRole('button', {name, exact: true});
  assert.strictEqual(await button.getAttribute('class'), 'danger', `${name} looks harmless`);
  await button.click();
}

async function confirmByName(page, name, button) {
  await page.getByRole('dialog').getByLabel('Name').fill(name);
  await destroy(page.getByRole('dialog'), button);
}

/** Overwrites fields of the broker's answers, for states that are hard to reach or to hold. */
function amend(page, url, fields) {
  return page.route(url, async route => {
    const json = await (await route.fetch()).json();
    await route.fulfill({json: {...json, ...fields}});
  });
}

/** Opens a page of the UI, and waits for its first answers. */
async function openAt(browser, options, ...route) {
  const window = await Window.open(browser, options);
  await window.login();
  await window.page.getByRole('heading', {name: 'Overview'}).waitFor();
  await window.visit(...route);
  await window.page.getByText('Loading…').waitFor({state: 'detached'});
  return window;
}

/** Plays the scenario that the arguments name in a real Chromium. A failure ends the process with an error. */
async function play(scenarios) {
  fs.mkdirSync(shots, {recursive: true});
  const browser = await chromium.launch({executablePath: CHROMIUM, args: ['--no-sandbox']});
  try {
    await scenarios[scenario](browser);
  } finally {
    await browser.close();
  }
  console.log(`${scenario} works`);
}

module.exports = {
  base, shots, HOSTILE, LONG, ALL, api, locate, declareRing, eventually, Window, part, unfold, choose, press, destroy, confirmByName, amend, openAt, play,
};
