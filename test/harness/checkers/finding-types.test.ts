import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from '@jest/globals';
import { kafkaAnomalies } from '../../../src/harness/checkers/kafka/kafka-anomaly.ts';
import { ANOMALIES } from '../../../src/harness/checkers/transactions/anomalies/anomaly-types.ts';
import { MISSED_OWN_WRITE } from '../../../src/harness/checkers/transactions/anomalies/missed-own-writes.ts';
import { ProtocolWarningCollector } from '../../../src/harness/cluster/network/protocol-warnings.ts';
import { FINDING_TYPES } from '../../../src/harness/checkers/finding-types.ts';

const root = join(import.meta.dirname, '../../..');
const read = (...path: string[]) => readFileSync(join(root, ...path), 'utf8');

const documented = [
  ...read('docs/reference/findings.md').matchAll(/^\| (`.*?)\|(.*?)\|/gm),
].flatMap(([, types = '', label = '']) =>
  [...types.matchAll(/`(.+?)`/g)].map(([, type]) => [type, label.trim()] as const),
);

/** Matches the type in a call that creates a finding, or in a finding's object literal. */
const CREATION =
  /(?:new Suspicion|create\w*Finding|createNodeViolation|reportUnexpected)\(\s*'(.+?)'|type: '(.+?)',\s+problem\b/g;

it('the reference lists exactly the finding types in the source', () => {
  const literals = readdirSync(join(root, 'src/harness'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => [...read('src/harness', file).matchAll(CREATION)])
    .map(([, argument, property]) => argument ?? property);
  const types = new Set([
    ...literals,
    ...Object.keys({ ...ANOMALIES, ...kafkaAnomalies }),
    ...new ProtocolWarningCollector().findings.map(({ type }) => type),
    MISSED_OWN_WRITE,
  ]);
  expect(documented.map(([type]) => type).toSorted()).toEqual([...types].toSorted());
});

it('the reference lists the labels that summaries show', () => {
  const labels = Object.entries(FINDING_TYPES).flatMap(([type, traits]) =>
    'label' in traits ? [[type, traits.label] as const] : [],
  );
  expect(new Map(documented.filter(([, label]) => label !== ''))).toEqual(new Map(labels));
});
