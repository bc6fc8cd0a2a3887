import { afterAll, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { createMachine, fromPromise, setup } from 'xstate';

const failure = 'out of <b>paper</b>';
const machine = setup({
  actors: { print: fromPromise(() => Promise.reject(new Error(failure))) },
}).createMachine({
  id: 'letter',
  initial: 'draft',
  states: {
    draft: { on: { send: 'post.printing', '</script><b>': 'draft' } },
    post: {
      tags: 'busy',
      initial: 'printing',
      states: { printing: { invoke: { src: 'print' } } },
    },
  },
});

const letters = await serve(machine, { path: '/letters', log: () => {} });
afterAll(() => letters.close());

const get = (path: string, accept = '*/*') =>
  letters.fetch(new Request(`http://shop.example${path}`, { headers: { accept } }), () => true);

test('the service root returns the console to browsers and the actor list to other clients', async () => {
  const page = await get('/letters', 'text/html,*/*;q=0.8');
  const html = await page.text();
  expect([page.status, page.headers.get('content-type'), page.headers.get('vary')]).toEqual([
    200,
    'text/html; charset=utf-8',
    'accept',
  ]);
  expect(page.headers.get('x-frame-options')).toBe('DENY');
  const [, json = ''] = /id="console-data">(.*)<\/script>/.exec(html) ?? [];
  expect(JSON.parse(json)).toMatchObject({
    name: 'letter',
    events: ['send', '</script><b>'],
    tags: ['busy'],
    layout: { states: expect.anything() },
  });
  expect(json).not.toContain('<');
  expect(await (await get('/letters')).json()).toEqual({ actors: [] });
});

test('the console ETag changes when the machine changes', async () => {
  const getEtag = (response: Response) => response.headers.get('etag');
  const etag = getEtag(await get('/letters', 'text/html'));
  expect(etag).toMatch(/^"\w{64}"$/);
  const request = new Request('http://shop.example/letters', {
    method: 'HEAD',
    headers: { accept: 'text/html' },
  });
  expect(getEtag(await letters.fetch(request, () => true))).toBe(etag);
  const otherService = await serve(createMachine({ id: 'letter' }), {
    path: '/letters',
    log: () => {},
  });
  expect(getEtag(await otherService.fetch(request, () => true))).not.toBe(etag);
  await otherService.close();
});

test('the service counts actors by state and status and lists failed actors with their errors', async () => {
  await letters.start('1');
  await letters.send('2', { type: 'send' });
  const failed = { id: '2', value: { post: 'printing' }, status: 'error', error: failure };
  for (let attemptsLeft = 100; attemptsLeft > 0; attemptsLeft--) {
    const { actors } = JSON.parse(await (await get('/letters?status=error')).text());
    if (actors.length === 0) continue;
    expect(actors).toEqual([failed]);
    break;
  }
  expect(await (await get('/letters/letter?count=state')).json()).toEqual({
    statuses: { active: 1, done: 0, error: 1, stopped: 0, waiting: 0 },
    states: { draft: 1, post: 1, 'post.printing': 1 },
    stuck: 0,
  });
});

test('a service without a base path returns the console at the root for any Accept header', async () => {
  const plain = await serve(createMachine({ id: 'plain' }), { log: () => {} });
  const page = await plain.fetch(new Request('http://shop.example/'), () => true);
  expect(await page.text()).toContain('<title>plain</title>');
  await plain.close();
});
