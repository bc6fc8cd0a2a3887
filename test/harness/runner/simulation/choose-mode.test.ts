import { expect, it } from '@jest/globals';
import {
  chooseMode,
  type SimulationMode,
  type TrialResults,
} from '../../../../src/harness/runner/simulation/choose-mode.ts';

const statelessModule: TrialResults = {
  canReload: true,
  needsIsolation: false,
  isDeterministic: true,
  hasOwnInvariant: false,
  needsRealFiles: false,
  realFilesReason: undefined,
  isDisturbedByTwin: false,
};

it.each<[SimulationMode, Partial<TrialResults>]>([
  ['shared', { canReload: false }],
  ['shared', { canReload: false, isDeterministic: false }],
  ['shared', { canReload: false, hasOwnInvariant: true }],
  ['shared', { canReload: false, hasOwnInvariant: true, isDeterministic: false }],
  ['isolated', {}],
  ['isolated', { needsIsolation: true }],
  ['isolated', { needsIsolation: true, isDeterministic: false }],
  ['isolated with twin', { hasOwnInvariant: true }],
  ['isolated with twin', { hasOwnInvariant: true, needsIsolation: true }],
  ['shared for invariant', { hasOwnInvariant: true, isDisturbedByTwin: true }],
  [
    'isolated without twin',
    { hasOwnInvariant: true, needsIsolation: true, isDisturbedByTwin: true },
  ],
  [
    'isolated without twin',
    { hasOwnInvariant: true, needsIsolation: true, isDeterministic: false },
  ],
])('chooseMode returns "%s" for the trial results %j', (mode, results) => {
  expect(chooseMode({ ...statelessModule, ...results })).toBe(mode);
});
