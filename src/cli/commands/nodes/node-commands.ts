import { basename, extname } from 'node:path';
import { type Command, Option } from 'commander';
import type { DiagramFlags } from './diagram.ts';
import type { NewFlags } from './new.ts';
import { testRunners } from './test-runners.ts';
import { templates } from './templates.ts';
import { starters } from './starters.ts';

/** Adds the commands that write, draw and build nodes. */
export function addNodeCommands(program: Command): void {
  program
    .command('diagram')
    .description('print a statechart diagram to stdout')
    .argument('<file>', 'a module that exports an XState machine or a node, or a built node')
    .argument('[args...]', 'arguments for the node, after --')
    .option('--machine <name>', 'select a machine by its ID or export name')
    .option('--state <path>', 'draw only this state and its descendants, such as running.role')
    .option('--brief', 'omit actions, for use on slides')
    .option(
      '--only <paths>',
      'draw only these comma-separated states and the transitions between them',
    )
    .addOption(
      new Option(
        '--format <format>',
        "output format; stately is code that Stately's editor can import",
      )
        .choices(['svg', 'mermaid', 'stately', 'json'])
        .default('svg'),
    )
    .action(async (file: string, args: string[], flags: Omit<DiagramFlags, 'args'>) => {
      const { runDiagramCommand } = await import('./diagram.ts');
      await runDiagramCommand(file, { ...flags, args });
    });

  program
    .command('new')
    .description('create a node from a template')
    .argument('<name>', 'name of the node')
    .addOption(
      new Option('--lang <language>', 'language of the node; a TypeScript node includes a test')
        .choices(['typescript', ...Object.keys(starters)])
        .default('typescript'),
    )
    .addOption(
      new Option('--like <node>', 'example to copy, TypeScript only (default: echo)').choices(
        Object.keys(templates),
      ),
    )
    .addOption(
      new Option(
        '--test-runner <runner>',
        'test runner, TypeScript only; jest adds a model test (default: the installed one, or node)',
      ).choices(Object.keys(testRunners)),
    )
    .action(async (path: string, flags: NewFlags) => {
      const { runNewCommand } = await import('./new.ts');
      runNewCommand(path, flags);
    });

  program
    .command('build')
    .description('bundle a node module into one executable file, which also runs under Maelstrom')
    .argument('<file>', 'the module that exports the node')
    .option(
      '-o, --output <file>',
      "output file (default: the module's name, in the current directory)",
    )
    .action(async (file: string, { output }: { output?: string }) => {
      const { buildNode } = await import('../../../bundler/build-node.ts');
      const out = output ?? basename(file, extname(file));
      const { name, packagesWithFiles } = await buildNode(file, out);
      if (packagesWithFiles.length > 0) {
        process.stderr.write(
          `Warning: These packages can load files that ${out} doesn't contain: ${packagesWithFiles.join(', ')}. ` +
            'If the node needs those files, it works only where the same versions are installed at the same path.\n',
        );
      }
      process.stdout.write(
        `Built node ${name} as ${out}. You can pass it to --bin, here or in Maelstrom.\n`,
      );
    });
}
