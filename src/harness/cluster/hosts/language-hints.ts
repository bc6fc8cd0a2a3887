import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import { readHead, parseShebang } from '../../../bundler/node-file.ts';

/** Code snippets that show how to log to stderr and flush stdout in one programming language. */
interface LanguageSnippets {
  log: string;
  flush?: string;
}

/** Snippets for each language, matched against the interpreter's file name. */
const languages: [interpreter: RegExp, words: LanguageSnippets][] = [
  [/^(node|deno|bun|tsx|ts-node)/, { log: 'console.error, not console.log' }],
  [
    /^(python|pypy)/,
    { log: 'print(…, file=sys.stderr), not print(…)', flush: 'print(…, flush=True)' },
  ],
  [/^j?ruby/, { log: 'warn or $stderr.puts, not puts', flush: '$stdout.sync = true' }],
  [/^perl/, { log: 'print STDERR …, not print …', flush: '$| = 1' }],
  [/^(sh|bash|zsh|dash|ksh|fish)$/, { log: 'echo … >&2, not echo …' }],
  [/^php/, { log: 'fwrite(STDERR, …) or error_log(…), not echo' }],
  [/^lua/, { log: 'io.stderr:write(…), not print(…)', flush: 'io.stdout:flush()' }],
  [/^(bb|clojure|clj)/, { log: '(binding [*out* *err*] (println …)), not (println …)' }],
  [/^elixir/, { log: 'IO.puts(:stderr, …), not IO.puts(…)' }],
  [
    /^(racket|guile)/,
    { log: '(display … (current-error-port)), not (display …)', flush: '(flush-output)' },
  ],
  [/^(runghc|runhaskell)/, { log: 'hPutStrLn stderr …, not putStrLn …', flush: 'hFlush stdout' }],
];

/**
 * Returns a hint to write logs to stderr, with an example in the node's language if it can be
 * detected.
 *
 * @param bin The node's executable, or the interpreter of a script in `args`.
 */
export function getLoggingHint(bin: string, args: readonly string[] = []): string {
  const log = findLanguageSnippets(bin, args)?.log;
  return `Write logs to stderr${log ? `: use ${log}` : ''}.`;
}

/**
 * Returns a hint on flushing stdout in the node's language, or an empty string if none is
 * available.
 */
export function getFlushHint(bin: string, args: readonly string[] = []): string {
  const flush = findLanguageSnippets(bin, args)?.flush;
  return flush ? `To flush stdout, use ${flush}.` : '';
}

/**
 * Detects the node's language from the interpreter name or the shebang line, and returns its
 * snippets.
 */
function findLanguageSnippets(bin: string, args: readonly string[]): LanguageSnippets | undefined {
  const isPythonModule = args.includes('-m') && basename(bin).startsWith('python');
  const runsScript = isPythonModule || args.some((arg) => existsSync(arg));
  const name = basename(runsScript ? bin : (parseShebang(readHead(bin)).at(-1) ?? ''));
  return languages.find(([interpreter]) => interpreter.test(name))?.[1];
}
