// Type tests for wrappers of `simulate()`. `npm run typecheck` checks this file.
import { simulate, type SimulatedTest } from 'maelstate/testing';

export const annotated: typeof simulate = (test: SimulatedTest) => simulate({ seed: 2, ...test });

export const inferred: typeof simulate = (test) =>
  simulate({ seed: test.workload === 'echo' ? 1 : 2, ...test });

export const forwarding = (...args: Parameters<typeof simulate>) => simulate(...args);

void simulate({ node: new URL('file:///echo.ts'), workload: 'echo' });

// @ts-expect-error A path must be a URL.
void simulate({ node: 'echo.ts', workload: 'echo' });

// A mock of the module can replace the function.
export const moduleMock: Partial<typeof import('maelstate/testing')> = {};
moduleMock.simulate = simulate;
