import { describe, expect, it } from '@jest/globals';
import type { ViewRecord } from '../../../src/harness/viewer/view-message.ts';
import { ReorderBuffer } from '../../../src/web/inspect/recording/reorder-buffer.ts';

const records = (...times: number[]) =>
  times.map((at) => ({ type: 'node.gone', at }) as ViewRecord);
const getTimes = (taken: ViewRecord[]) => taken.map((record) => 'at' in record && record.at);

describe('ReorderBuffer', () => {
  it('holds back recent records until no earlier record can arrive', () => {
    const buffer = new ReorderBuffer();
    buffer.add(records(1000, 1200, 1050));
    expect(getTimes(buffer.take(false))).toEqual([1000, 1050]);
    buffer.add(records(1190, 1400));
    expect(getTimes(buffer.take(false))).toEqual([1190, 1200]);
    expect(getTimes(buffer.take(true))).toEqual([1400]);
    expect(buffer.take(true)).toEqual([]);
  });
});
