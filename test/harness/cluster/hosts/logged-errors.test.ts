import { expect, it } from '@jest/globals';
import {
  isRoutineError,
  parseLoggedErrors,
} from '../../../../src/harness/cluster/hosts/logged-errors.ts';

const python = `no answer to {}
Task exception was never retrieved
Traceback (most recent call last):
  File "/home/me/mine.py", line 49, in handle
    send(values)
  File "/usr/lib/python3.11/json/encoder.py", line 180, in default
    raise TypeError(f'Object of type {o.__class__.__name__} '
TypeError: Object of type set is not JSON serializable
no answer to {}
`;
const pythonSyntaxError = `  File "/home/me/mine.py", line 5
    def main()
              ^
SyntaxError: expected ':'
`;
const javascript = `file:///home/me/mine.mjs:2
async function handle(m) { return m.body.foo.bar; }
                                             ^

TypeError: Cannot read properties of undefined (reading 'bar')
    at handle (file:///home/me/mine.mjs:2:49)
    at process.processTicksAndRejections (node:internal/process/task_queues:95:5)

Node.js v20.20.2
`;
const missingModule = `Error 20: no such key
Error: Cannot find module 'absent'
Require stack:
- /home/me/mine.cjs
    at Module._resolveFilename (node:internal/modules/cjs/loader:1207:15)
    at Object.<anonymous> (/home/me/mine.cjs:1:1) {
  code: 'MODULE_NOT_FOUND',
  requireStack: [ '/home/me/mine.cjs' ]
}
`;
const go = `panic: assignment to entry in nil map

goroutine 7 [running]:
main.(*T).handle(...)
\t/home/me/main.go:11
encoding/json.Marshal(...)
\t/usr/local/go/src/encoding/json/encode.go:11 +0x20

goroutine 1 [chan receive]:
main.main()
\t/home/me/main.go:22 +0x125
`;
const race = `==================
WARNING: DATA RACE
Read at 0x000000663bc0 by goroutine 28:
  main.(*Node).handle()
      /home/me/main.go:78 +0x31e

Previous write at 0x000000663bc0 by goroutine 29:
  runtime.mapassign_fast64()
      /usr/local/go/src/runtime/map_fast64.go:93 +0x0
  main.(*Node).handle()
      /home/me/main.go:80 +0x336

Goroutine 28 (running) created at:
  main.main()
      /home/me/main.go:103 +0x65c
==================
`;
const rust = `thread 'main' (21252) panicked at src/main.rs:1:38:
called \`Option::unwrap()\` on a \`None\` value
note: run with \`RUST_BACKTRACE=1\` environment variable to display a backtrace
`;

it.each([
  [
    'Python',
    python,
    'TypeError: Object of type set is not JSON serializable',
    ['  File "/home/me/mine.py", line 49, in handle', '    send(values)'],
  ],
  [
    'a Python syntax error',
    pythonSyntaxError,
    "SyntaxError: expected ':'",
    ['  File "/home/me/mine.py", line 5', '    def main()', '              ^'],
  ],
  [
    "Go's race detector",
    race,
    'DATA RACE',
    [78, 80].flatMap((line, index) => [
      '  main.(*Node).handle()',
      `      /home/me/main.go:${line} +0x3${index === 0 ? '1e' : '36'}`,
    ]),
  ],
  [
    'JavaScript',
    javascript,
    "TypeError: Cannot read properties of undefined (reading 'bar')",
    ['    at handle (file:///home/me/mine.mjs:2:49)'],
  ],
  [
    'a multiline JavaScript error',
    missingModule,
    "Error: Cannot find module 'absent' Require stack: - /home/me/mine.cjs",
    ['    at Object.<anonymous> (/home/me/mine.cjs:1:1)'],
  ],
  [
    'Go',
    go,
    'panic: assignment to entry in nil map',
    ['main.(*T).handle(...)', '\t/home/me/main.go:11'],
  ],
  [
    'Rust',
    rust,
    "thread 'main' (21252) panicked at src/main.rs:1:38: called `Option::unwrap()` on a `None` value",
    [],
  ],
])(
  'parseLoggedErrors extracts the message and user stack frames from the log of %s',
  (_, log, what, where) => {
    expect(parseLoggedErrors(log)).toEqual([{ what, where }]);
  },
);

it.each([
  'During handling of the above exception, another exception occurred:',
  'The above exception was the direct cause of the following exception:',
])('parseLoggedErrors skips a Python exception that is followed by "%s"', (link) => {
  const raise = (line: number, what: string) =>
    `Traceback (most recent call last):\n  File "mine.py", line ${line}, in handle\n${what}\n`;
  const chain = [
    raise(2, 'KeyError: 1'),
    raise(3, 'ValueError: two\nlines'),
    raise(4, 'NameError'),
  ];
  const errors = parseLoggedErrors(raise(1, 'OSError') + chain.join(`\n${link}\n\n`));
  expect(errors).toEqual([
    { what: 'OSError', where: ['  File "mine.py", line 1, in handle'] },
    { what: 'NameError', where: ['  File "mine.py", line 4, in handle'] },
  ]);
});

it('parseLoggedErrors keeps no frames if none is in user code, and ignores other log lines', () => {
  const [error] = parseLoggedErrors(python.replace('/home/me', '/usr/lib/python3.11'));
  expect(error?.where).toEqual([]);
  expect(parseLoggedErrors('no answer to {"type":"error"}\nError 20: no such key\n')).toEqual([]);
});

it('parseLoggedErrors finds the first error at any position in a long log', () => {
  const noise = '11:02:03 Received {"type":"broadcast","text":"Error: none"}\n'.repeat(1000);
  const where = ['main.(*T).handle(...)', '\t/home/me/main.go:11'];
  const error = { what: 'panic: assignment to entry in nil map', where };
  for (const log of [go + noise, noise + go, noise + go + noise + python + noise]) {
    expect(parseLoggedErrors(log)[0]).toEqual(error);
  }
  expect(parseLoggedErrors(noise)).toEqual([]);
});

it.each([
  ['ReferenceError: timeoutMs is not defined', false],
  ["TypeError: Cannot read properties of undefined (reading 'timeout')", false],
  ["NameError: name 'TIMEOUT' is not defined", false],
  ["KeyError: 'timeout'", false],
  ["KeyError: 'key does not exist'", true],
  ['TimeoutError: no reply from n1', true],
])('isRoutineError(%j) is %s', (message, isRoutine) => {
  expect(isRoutineError(message)).toBe(isRoutine);
});
