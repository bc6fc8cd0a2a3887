import { execFileSync } from 'node:child_process';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { compileFunction } from 'node:vm';
import { CURRENT_RELEASE } from '../../../support/releases.ts';

/*
 * Loads a built checkout once for each simulated process, with replacements for the globals and the
 * built-in modules through which it could reach a real clock or network.
 */

/** The functions that a process provides in place of Node.js. Members that it doesn't list stay real. */
export interface Platform {
  globals: Record<string, any>;
  modules: Record<string, Record<string, any>>;
}

const require = createRequire(import.meta.url);

const BUNDLE_SCRIPT = `
  import { rolldown } from 'rolldown';
  const entry = ['service', 'gossip']
    .map((name) => \`export * as \${name} from \${JSON.stringify(\`\${process.argv[1]}/dist/\${name}.js\`)};\`)
    .join('');
  const plugins = [{ resolveId: (id) => (id === 'entry' ? id : null), load: (id) => (id === 'entry' ? entry : null) }];
  const external = [/^(pg|rolldown|ws|elkjs)/];
  const bundle = await rolldown({ input: 'entry', platform: 'node', external, plugins, logLevel: 'silent' });
  const { output } = await bundle.generate({ format: 'cjs', codeSplitting: false, dynamicImportInCjs: false });
  process.stdout.write(output[0].code);`;

/** The monitor of event loop stalls would only slow the simulation down. The last release has the second form. */
const WITHOUT_STALL_MONITOR = [
  /stalls\.watch\(processMetrics\)|setInterval\(\(\) => setImmediate\(checkForStall\), [\w$]+\)/,
  '({ unref() {} })',
] as const;

/** The length of a message decides when it arrives, so the real process ID would change a seed's run. */
const FIXED_PROCESS_ID = [/process\.pid/g, '1000'] as const;

/** With batches and frames of 3 KB instead of 1 MB, a small map needs many of them. The filler shrinks with them. */
export const SMALL_BATCHES = [
  ['MAX_BYTES_PER_MESSAGE = 1e6', 'MAX_BYTES_PER_MESSAGE = 3e3'],
  ['FRAME_CHARACTERS = 1048576', 'FRAME_CHARACTERS = 3e3'],
  ['FILLER_BYTES = 85e5', 'FILLER_BYTES = 25e3'],
] as const;

/** Leaves the delivery of each write to the links. */
export const WITHOUT_COPIES = ['this.#shareWrites(this.#member, progress)', 'void 0'] as const;

const TIMERS = ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'setImmediate'];
const GLOBALS = [...TIMERS, 'Date', 'performance', 'Math', 'console'];
const PARAMETERS = ['require', 'exports', '__filename', '__dirname', 'globalThis', ...GLOBALS];

/** A loaded copy of the package. */
interface Instance {
  platform: Platform;
  exports: {
    service: typeof import('maelstate/service');
    gossip: typeof import('maelstate/gossip');
  };
}

/** The service and gossip modules of a built checkout. */
export class Build {
  readonly #directory: string;
  readonly #load: Function;
  /** The copies of processes that stopped gracefully. Giving one a new platform is much faster than loading another. */
  readonly #unused: Instance[] = [];

  /** @param edits Replacements in the bundled code. */
  constructor(
    directory = CURRENT_RELEASE,
    edits: readonly (readonly [string | RegExp, string])[] = [],
  ) {
    const options = { cwd: CURRENT_RELEASE, encoding: 'utf8', maxBuffer: Infinity } as const;
    let code = execFileSync(
      process.execPath,
      ['--input-type=module', '-e', BUNDLE_SCRIPT, directory],
      options,
    );
    for (const [pattern, replacement] of [WITHOUT_STALL_MONITOR, FIXED_PROCESS_ID, ...edits]) {
      const edited = code.replace(pattern, replacement);
      if (edited === code) throw new Error(`The build no longer contains ${pattern}`);
      code = edited;
    }
    this.#directory = directory;
    this.#load = compileFunction(code, PARAMETERS, { filename: 'simulated-build.cjs' });
  }

  acquire(platform: Platform): Instance {
    const reused = this.#unused.pop();
    if (reused) return Object.assign(reused, { platform });
    const instance = { platform, exports: {} } as Instance;
    const { modules } = platform;
    const requireModule = (id: string, name = id.replace(/^node:/, '')) =>
      name in modules
        ? { ...require(id), ...forward(() => instance.platform.modules[name]!) }
        : require(id);
    const getGlobals = () => instance.platform.globals;
    const globals: Record<string, unknown> = {
      ...forward(getGlobals),
      Date: class extends Date {
        constructor(...args: [number] | []) {
          super(...((args.length > 0 ? args : [getGlobals().Date.now()]) as [number]));
        }
        static override now = () => getGlobals().Date.now();
      },
      performance: {
        now: () => getGlobals().performance.now(),
        get timeOrigin() {
          return getGlobals().performance.timeOrigin;
        },
      },
      Math: Object.create(Math, { random: { value: () => getGlobals().Math.random() } }),
      console: forward(() => getGlobals().console),
    };
    const globalObject = new Proxy(globalThis, {
      get: (real, key: string) => globals[key] ?? getGlobals()[key] ?? Reflect.get(real, key),
      set: (_, key, value) => Reflect.set(getGlobals(), key, value),
    });
    const dist = join(this.#directory, 'dist');
    const shadowed = GLOBALS.map((name) => globals[name]);
    this.#load(
      requireModule,
      instance.exports,
      join(dist, 'service.js'),
      dist,
      globalObject,
      ...shadowed,
    );
    return instance;
  }

  release(instance: Instance): void {
    this.#unused.push(instance);
  }
}

/** Returns a copy of an object whose functions delegate to the object that is current at the time. */
function forward(getCurrent: () => Record<string, any>): Record<string, unknown> {
  const entries = Object.entries(getCurrent()).map(([name, value]) => {
    const isCallable = typeof value === 'function' && !/^[A-Z]/.test(name);
    return [name, isCallable ? (...args: unknown[]) => getCurrent()[name](...args) : value];
  });
  return Object.fromEntries(entries);
}
