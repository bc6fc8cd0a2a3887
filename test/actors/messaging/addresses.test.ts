import { expect, test } from '@jest/globals';
import { UsageError } from '../../../src/node/wire/usage-error.ts';
import { parseAddresses } from '../../../src/actors/messaging/addresses.ts';

test.each([
  ['', {}],
  ['a=http://token=@host:1/api', { a: { address: 'http://token=@host:1/api' } }],
  ['a=nats://host:4222', { a: { nats: 'nats://host:4222', cluster: 'default' } }],
  ['a=tls://[::1]:4222/prod', { a: { nats: 'tls://[::1]:4222', cluster: 'prod' } }],
  [
    'a=nats://x:1,tls://y:2,z:3/prod, b=https://host,',
    {
      a: { nats: 'nats://x:1,tls://y:2,nats://z:3', cluster: 'prod' },
      b: { address: 'https://host' },
    },
  ],
  ['a=nats://x:1/prod,nats://y:2/prod', { a: { nats: 'nats://x:1,nats://y:2', cluster: 'prod' } }],
])('parseAddresses accepts "%s"', (text, expected) => {
  expect(Object.fromEntries(parseAddresses(text))).toEqual(expected);
});

test.each([
  'http://SECRET@host:1',
  'http://SECRET=@host:1',
  'a=SECRET',
  'a=htp://SECRET@host:1',
  'a=http://SECRET@host:port',
  'a=http://SECRET/more@host:1',
  'a=http://host:1/?token=SECRET',
  'a=http://host:1,http://SECRET@host:2',
  'a=nats://SECRET@host:1',
  'a=nats://host:1,nats://user:SECRET@host:2',
  'a=nats://host:1,http://host:2',
  'a=nats://x:1/one,nats://y:1/two',
])('parseAddresses rejects "%s" without echoing a token', (text) => {
  expect(() => parseAddresses(text)).toThrow(UsageError);
  expect(() => parseAddresses(text)).not.toThrow(/secret/i);
});
