import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { serve } from 'maelstate/service';
import { unpackLog } from '../support/disk/query-stored-log.ts';
import { documentModules } from './renamed-documents.ts';

describe.each(['fcb17e24', 'former-names-2'])('a rejected document in the log of %s', (build) => {
  test.each([
    ['fourth', { status: 'active', tags: ['rejected'] }],
    ['first', { status: 'waiting' }],
  ] as const)('keeps its meaning when the %s module is deployed', async (name, expected) => {
    const log = unpackLog(join(import.meta.dirname, 'stored', build, 'reused-name.log.gz'));
    const dataDir = join(log, '../..');
    const documents = await serve(documentModules[name], { dataDir, log() {} });
    try {
      expect(await documents.get('rejected')).toMatchObject(expected);
    } finally {
      await documents.close();
      rmSync(dataDir, { recursive: true });
    }
  });
});
