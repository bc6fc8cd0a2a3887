import { afterEach, describe, expect, it, jest } from '@jest/globals';
import { defineNode, defineProtocol, request, Type } from 'maelstate';
import { setup } from 'xstate';
import { parseNodeArguments } from '../../../../src/node/runtime/options/command-line.ts';
import { toKebabCase } from '../../../../src/node/runtime/options/option-variable.ts';

const protocol = defineProtocol({ go: request() });
const machine = setup({ schemas: protocol }).createMachine({ id: 'my-node' });
let receivedOptions: Record<string, unknown> = {};
const definition = defineNode({
  description: 'A node to set up.',
  options: {
    batchSize: Type.Integer({ minimum: 1, default: 10, description: 'how many at once' }),
    ratio: Type.Number({ minimum: 0, maximum: 1, default: 0.5 }),
    mode: Type.Enum(['fast', 'safe'], { default: 'safe' }),
    label: Type.String({ maxLength: 3, default: '' }),
    verbose: Type.Boolean({ default: false }),
  },
  machine: (options) => {
    receivedOptions = options;
    return machine;
  },
});

describe("a node's command line", () => {
  const stderrWrite = jest.spyOn(process.stderr, 'write').mockImplementation(() => true);
  const stdoutWrite = jest.spyOn(process.stdout, 'write').mockImplementation(() => true);
  afterEach(() => {
    stderrWrite.mockClear();
    delete process.env.MY_NODE_BATCH_SIZE;
    delete process.env.MY_NODE_VERBOSE;
  });

  it.each(['noRetry', 'maxRTT'])('passes the option %s under its own name', (key) => {
    let received: unknown;
    const options = { [key]: Type.Boolean({ default: false }) };
    const node = defineNode({
      options,
      machine: (values) => ((received = values), machine),
    });
    parseNodeArguments(node, [`--${toKebabCase(key)}`]);
    expect(received).toEqual({ [key]: true });
  });

  it('uses the defaults from the option schemas', () => {
    expect(parseNodeArguments(definition, [])).toMatchObject({ name: 'my-node', machine });
    expect(receivedOptions).toEqual({
      batchSize: 10,
      ratio: 0.5,
      mode: 'safe',
      label: '',
      verbose: false,
    });
  });

  it('reads flags and environment variables, and prefers flags', () => {
    process.env.MY_NODE_BATCH_SIZE = '3';
    parseNodeArguments(definition, ['--ratio', '0.25', '--mode', 'fast', '--verbose']);
    expect(receivedOptions).toMatchObject({
      batchSize: 3,
      ratio: 0.25,
      mode: 'fast',
      verbose: true,
    });
    parseNodeArguments(definition, ['--batch-size', '4']);
    expect(receivedOptions).toMatchObject({ batchSize: 4 });
  });

  it.each([
    [['false', '0', 'No', ' OFF '], [], false],
    [['true', '1', 'enabled', ''], [], true],
    [['false'], ['--verbose'], true],
  ])('reads the Boolean variables %j with the flags %j as %s', (values, args, verbose) => {
    for (const value of values) {
      process.env.MY_NODE_VERBOSE = value;
      const { optionVariables } = parseNodeArguments(definition, args);
      expect(receivedOptions).toMatchObject({ verbose });
      expect(optionVariables).toEqual(args.length > 0 ? [] : ['MY_NODE_VERBOSE']);
    }
  });

  it.each([
    [['--batch-size', '0'], /--batch-size.*must be an integer greater than or equal to 1/],
    [['--batch-size', '1.5'], /--batch-size.*must be an integer greater than or equal to 1/],
    [
      ['--ratio', 'much'],
      /--ratio.*must be a number greater than or equal to 0 and less than or equal to 1/,
    ],
    [['--mode', 'odd'], /--mode.*Allowed choices are fast, safe/],
    [['--label', 'long'], /--label.*must not have more than 3 characters/],
    [['--unheard'], /unknown option '--unheard'/],
  ])('rejects %j with an explanation', (args, text) => {
    expect(() => parseNodeArguments(definition, args)).toThrow(/invalid|unknown/);
    expect(stderrWrite.mock.calls.join('')).toMatch(text);
  });

  it('prints descriptions, defaults, and environment variables for --help', () => {
    expect(() => parseNodeArguments(definition, ['--help'])).toThrow('(outputHelp)');
    const help = stdoutWrite.mock.calls.join('');
    expect(help).toMatch(/A node to set up/);
    expect(help).toMatch(
      /--batch-size <integer>\s+how many at once \(default: 10, env:\s+MY_NODE_BATCH_SIZE\)/,
    );
  });
});
