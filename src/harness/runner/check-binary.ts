import { existsSync, statSync } from 'node:fs';
import { dirname, extname } from 'node:path';
import { assertLowercaseExtension, readHead, parseShebang } from '../../bundler/node-file.ts';
import { isExecutable, isSourceExtension, findProgramPath } from '../../bundler/launch/launch.ts';
import { quoteForShell } from '../../bundler/launch/shell-words.ts';
import { UsageError } from '../../node/wire/usage-error.ts';

/** The UTF-8 byte order mark, read as Latin-1. */
const BYTE_ORDER_MARK = '\u00ef\u00bb\u00bf';

/** Build commands, by the file extension of the source code. */
const BUILD_COMMANDS: Record<string, string> = { '.go': 'go build', '.rs': 'cargo build' };

/**
 * Checks that a node executable can be started, without running it.
 *
 * @throws UsageError that describes the problem and how to fix it
 */
export function checkBinary(bin: string): void {
  const fail = (problem: string, advice: string): never => {
    throw new UsageError(`${bin} ${problem}\n${advice}`);
  };
  if (!existsSync(bin)) {
    fail('does not exist', 'Build the node first, or set --bin to the path of an executable file.');
  }
  if (!statSync(bin).isFile()) {
    fail('is not a file', 'Set --bin to the path of an executable file.');
  }
  const head = readHead(bin);
  // Compiled binaries (ELF, Mach-O) have null bytes in their header. Treat any other file as a
  // script.
  const isCompiled = head.includes('\0');
  if (!isExecutable(bin) || !(isCompiled || head.startsWith('#!')))
    assertLowercaseExtension(bin, (known) => isSourceExtension(known) || known in BUILD_COMMANDS);
  const buildCommand = BUILD_COMMANDS[extname(bin)];
  if (buildCommand && !isCompiled && !head.startsWith('#!')) {
    const build = `(cd ${quoteForShell(dirname(bin))} && ${buildCommand})`;
    fail('is source code', `Compile it, and pass the resulting executable to --bin: ${build}`);
  }
  if (!isExecutable(bin))
    fail('is not executable', `Make it executable: chmod +x ${quoteForShell(bin)}`);
  if (statSync(bin).size === 0) fail('is empty', 'Check that the build succeeded.');

  if (head === '' || isCompiled) return;
  if (head.startsWith(`${BYTE_ORDER_MARK}#!`)) {
    fail(
      'starts with a byte order mark, which hides its shebang line',
      `Remove it: sed -i '1s/^\\xef\\xbb\\xbf//' ${quoteForShell(bin)}`,
    );
  }
  const [interpreter, program] = parseShebang(head);
  if (interpreter === undefined) {
    return fail(
      'has no shebang line',
      'Add a first line that names the interpreter, such as #!/usr/bin/env node',
    );
  }
  if (head.split('\n')[0]?.endsWith('\r')) {
    fail(
      'has Windows (CRLF) line endings, which break its shebang line',
      `Convert it: sed -i 's/\\r$//' ${quoteForShell(bin)}`,
    );
  }
  const shebangAdvice = 'Fix the shebang line, or install the interpreter.';
  if (!existsSync(interpreter)) {
    fail(`requires the interpreter ${interpreter}, which does not exist`, shebangAdvice);
  }
  if (program !== undefined && (program === '' || !findProgramPath(program))) {
    fail(
      program
        ? `requires the interpreter ${program}, which is not on the PATH`
        : 'has no interpreter name in its shebang line',
      shebangAdvice,
    );
  }
}
