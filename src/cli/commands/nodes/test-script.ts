import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { UsageError } from '../../../node/wire/usage-error.ts';

/** The `test` script that `npm init` writes. */
const PLACEHOLDER = 'echo "Error: no test specified" && exit 1';

/** The `package.json` in the current directory. */
export interface Manifest {
  /** The `test` script, unless there is none or it is npm's placeholder. */
  testScript: string | undefined;
  /** Writes the `test` script, and keeps the file's indentation and line endings. */
  setTestScript(script: string): void;
}

/**
 * Reads the `package.json` in the current directory, if there is one.
 *
 * @throws UsageError if it is not a JSON object
 */
export function readManifest(): Manifest | undefined {
  if (!existsSync('package.json')) return undefined;
  const text = readFileSync('package.json', 'utf8');
  try {
    const manifest: { scripts?: Record<string, string> } = JSON.parse(text.trim());
    const { scripts = {} } = manifest;
    return {
      testScript: scripts.test === PLACEHOLDER ? undefined : scripts.test,
      setTestScript(test) {
        const indent = /^[ \t]+/m.exec(text)?.[0] ?? 2;
        const json = JSON.stringify({ ...manifest, scripts: { ...scripts, test } }, null, indent);
        writeFileSync('package.json', `${json}\n`.replaceAll('\n', /\r\n/.exec(text)?.[0] ?? '\n'));
      },
    };
  } catch (error) {
    throw new UsageError(`Cannot read package.json, so no files were written: ${String(error)}`);
  }
}
