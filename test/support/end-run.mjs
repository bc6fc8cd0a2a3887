export { default } from './jest/end-run.mjs';
