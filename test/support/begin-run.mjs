export { default } from './jest/begin-run.mjs';
