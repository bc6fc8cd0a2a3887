import { describe, expect, it } from '@jest/globals';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseNodeArguments as parse } from '../../src/node/runtime/options/command-line.ts';
import { toNodeDefinition } from '../../src/node/api/define-node.ts';
import { createCommandLine } from '../support/processes/command-line.ts';
import { createCliRunner } from '../support/processes/cli-runner.ts';

/** The flags and exports of all releases up to `49bed210`. The exported types are in `exports.ts`. */
const released: Record<'commands' | 'nodes' | 'exports', Record<string, string>> = JSON.parse(
  readFileSync(join(import.meta.dirname, 'offered.json'), 'utf8'),
);

const { run } = createCommandLine();
const cli = createCliRunner();

/** Returns the flags that start a line of `--help` output. */
const parseFlags = (help: string) =>
  [...help.matchAll(/^ {2,}(-\w)?(?:, )?(--[\w-]+)?/gm)].flatMap(([, short, long]) => [
    short,
    long,
  ]);

const importNode = async (name: string) =>
  toNodeDefinition((await import(`../../machines/${name}/${name}.ts`)).default);

/** Parses the arguments for an example node and returns everything that it prints. */
async function captureNodeOutput(name: string, args: string[]): Promise<string> {
  const node = await importNode(name);
  const { stdout, stderr } = process;
  const output: string[] = [];
  const writes = [stdout.write, stderr.write] as const;
  stdout.write = stderr.write = (text: unknown) => output.push(String(text)) > 0;
  try {
    parse(node as NonNullable<typeof node>, args);
  } catch {
    // The parser throws after it prints help or a usage error.
  } finally {
    [stdout.write, stderr.write] = writes;
  }
  return output.join('');
}

describe('commands, flags, and exports of releases up to 49bed210', () => {
  it.each(Object.entries(released.commands))(
    'lab %s accepts all released flags',
    async (name, flags) => {
      // A module after the command adds its own flags. Only a separate process can load the module.
      const [command = '', module] = name.split(' ');
      const { stdout, status } = await (module === undefined
        ? run([command, '--help'])
        : cli.run([command, join(import.meta.dirname, '../..', module), '--help']));
      expect(status).toBe(0);
      expect(parseFlags(stdout)).toEqual(expect.arrayContaining(flags.split(' ')));
    },
  );

  it.each(Object.entries(released.nodes))(
    'bin/%s accepts all released flags',
    async (name, flags) => {
      expect(parseFlags(await captureNodeOutput(name, ['--help']))).toEqual(
        expect.arrayContaining(flags.split(' ')),
      );
    },
  );

  it.each(Object.entries(released.exports))('%s has all released exports', async (entry, names) => {
    expect(Object.keys(await import(entry))).toEqual(expect.arrayContaining(names.split(' ')));
  });
});
