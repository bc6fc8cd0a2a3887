export { default } from './jest/environment.mjs';
