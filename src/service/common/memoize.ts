export { memoize } from '../../node/wire/memoize.ts';
