// The twin exists only for compatibility. A simulated program needs it if its invariant uses the
// module's classes, symbols, or variables, and not just the plain data that `view.node` returns.
// Without it, such a program would get wrong verdicts. It is frozen, so add no patterns or patched
// functions.
export { definesOwnInvariant, runWithTwin } from './invariant-twin.ts';
export { runTwinTrials } from './twin-trials.ts';
