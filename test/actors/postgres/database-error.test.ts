import { expect, test } from '@jest/globals';
import { DatabaseError } from '../../../src/actors/postgres/connection/database-error.ts';

const rejected = { isRowRejected: true, mayHaveCommitted: false, isTransient: false };
const failed = { isRowRejected: false, mayHaveCommitted: false };
const unknown = { isRowRejected: false, mayHaveCommitted: true, isTransient: true };

test.each([
  ['23P01', rejected],
  ['P0001', rejected],
  ['42501', { ...failed, isTransient: false }],
  ['55P03', { ...failed, isTransient: true }],
  ['25006', { ...failed, isTransient: true }],
  ['57P01', unknown],
  ['53100', unknown],
  ['25P04', unknown],
  ['08P01', unknown],
])('SQLSTATE %s has the same meaning in every language', (code, expected) => {
  for (const severity of ['ERROR', 'FEHLER', 'ОШИБКА', 'FATAL']) {
    for (const message of ['Zeile abgelehnt', 'violates check constraint "timeout"'])
      expect(new DatabaseError({ code, severity, message }, true)).toMatchObject(expected);
  }
});

test.each([
  ['ExecWithCheckOptions', true],
  ['exec_stmt_raise', true],
  ['aclcheck_error', false],
])('SQLSTATE 42501 from the routine %s rejects a row: %s', (routine, isRowRejected) => {
  for (const message of ['Zeile abgelehnt', 'row-level security']) {
    const error = { code: '42501', severity: 'FEHLER', message, routine };
    expect(new DatabaseError(error, true)).toMatchObject({ isRowRejected });
  }
});

test('a network error whose code looks like an SQLSTATE has an unknown outcome', () => {
  expect(new DatabaseError({ code: 'EPIPE', message: 'write EPIPE' }, true)).toMatchObject(unknown);
});

test.each([
  ['connect', true],
  ['open', false],
])('a file that is missing for %s is transient: %s', (syscall, isTransient) => {
  const error = { code: 'ENOENT', syscall, message: `${syscall} ENOENT /run/timeout` };
  expect(new DatabaseError(error)).toMatchObject({ isTransient });
});

test('a driver error without a message or a code is shown by its name', () => {
  expect(new DatabaseError(new RangeError(), false).message).toBe('PostgreSQL: RangeError');
});
