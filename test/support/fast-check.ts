import fc from 'fast-check';

// Jest loads this file before every test file, so the seed also applies to direct imports.
fc.configureGlobal({ seed: Number(process.env.SEED ?? 1) });

export { default } from 'fast-check';
