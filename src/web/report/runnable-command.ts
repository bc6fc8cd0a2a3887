/** The prefix that replaces a directory outside the working directory in a report. */
const OMITTED_DIRECTORY = '…/';

/** The place of a command in `run.json`. */
export type CommandField = 'command' | 'next.command' | 'play';

/**
 * Returns a command that runs in the test's working directory. A report omits other directories, so
 * a command that names one is read from `run.json` instead. Returns `undefined` if that file is in
 * such a directory too.
 *
 * @param file The path of `run.json`, as the report has it.
 */
export function toRunnableCommand(
  command: string,
  field: CommandField,
  file: string,
): string | undefined {
  if (!command.includes(OMITTED_DIRECTORY)) return command;
  if (file.includes(OMITTED_DIRECTORY)) return undefined;
  const path = `'./${file.replaceAll("'", String.raw`'\''`)}'`;
  return `sh -c "$(node -p 'require(process.argv[1]).${field}' ${path})"`;
}
