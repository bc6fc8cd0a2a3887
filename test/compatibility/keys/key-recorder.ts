import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'devalue';

/** Fields whose string values are identifiers, such as state names, rather than data or message text. */
const ENUM_FIELDS = new Set('type status state role kind f end way shape'.split(' '));

/** Fields whose string values contain serialized JSON or devalue text. */
const SERIALIZED_FIELDS = new Set('text happened event packed chart renamed'.split(' '));

/** Fields that are keyed by data, such as state names of the test machines or transaction keys. */
const MAP_FIELDS = new Set(['context', 'fields', 'states', 'historyValue']);

const DEVALUE_TYPES = new Set('Date Set Map RegExp Object BigInt null'.split(' '));

/** Starts a string that stands for a value that JSON cannot represent, such as a date. */
const MARKER = '\u007F';

/** Decodes devalue text. A value of a custom type becomes `{ '<Type>': value }`, so the type name is recorded. */
function parseDevalue(text: string): unknown {
  const types = (JSON.parse(text) as unknown[])
    .map((item) => Array.isArray(item) && item[0])
    .filter((type) => typeof type === 'string' && !DEVALUE_TYPES.has(type));
  const revivers = types.map((type) => [type, (value: unknown) => ({ [`<${type}>`]: value })]);
  return parse(text, Object.fromEntries(revivers));
}

/** Node IDs, actor IDs, numbers, and UUIDs are data. All of them contain a digit. */
const isName = (key: string) => /^[a-z_<][a-z_.?<> -]*$/i.test(key);

/**
 * Collects the keys in values, and compares them with a committed list. An entry has the form `parent.key`, or
 * `parent.key=value` for an identifier. `*` replaces keys that are data.
 */
export class KeyRecorder {
  readonly #keys = new Set<string>();

  add(entry: string): void {
    this.#keys.add(entry);
  }

  /** Records all keys in `value`. `parent` names the value itself. */
  record(parent: string, value: unknown, seen = new Set<unknown>()): void {
    if (typeof value === 'string' && value.startsWith(MARKER)) this.add(`marker=${value[1]}`);
    if (typeof value !== 'object' || value === null || seen.has(value)) return;
    seen.add(value);
    if (Symbol.iterator in value) {
      for (const item of value as Iterable<unknown>) this.record(parent, item, seen);
    } else {
      for (const [key, field] of Object.entries(value)) this.#recordField(parent, key, field, seen);
    }
    seen.delete(value);
  }

  /** Records serialized text: plain JSON, JSON with markers, or devalue. */
  recordText(parent: string, text: string): void {
    if (text.startsWith('[{')) this.record(parent, parseDevalue(text));
    else if (/^ ?\{/.test(text)) this.record(parent, JSON.parse(text));
  }

  /** Records a message body under its type. */
  recordMessage(body: { type: string }): void {
    this.record(body.type, JSON.parse(JSON.stringify(body)));
  }

  /** Records the header and every frame of a log. A frame has a 9-byte header with the length at offset 1. */
  recordLog(dataDir: string): void {
    const log = readFileSync(join(dataDir, 'n0/log'));
    let offset = log.indexOf('\n') + 1;
    this.add(`header=${log.toString('utf8', 0, offset - 1)}`);
    while (offset + 9 < log.length) {
      const end = offset + 9 + log.readUInt32LE(offset + 1);
      if (end > log.length) break; // The node is still writing this frame.
      this.record('frame', JSON.parse(log.toString('utf8', offset + 9, end)));
      offset = end;
    }
  }

  #recordField(parent: string, key: string, value: unknown, seen: Set<unknown>): void {
    if (parent === 'traffic' && key.startsWith('[')) this.add(`traffic[0]=${JSON.parse(key)[0]}`);
    if (!isName(key) || MAP_FIELDS.has(parent)) {
      this.record(parent.endsWith('.*') ? parent : `${parent}.*`, value, seen);
      return;
    }
    this.add(`${parent}.${key}`);
    if (typeof value === 'string') {
      if (ENUM_FIELDS.has(key) && isName(value)) this.add(`${parent}.${key}=${value}`);
      if (SERIALIZED_FIELDS.has(key)) this.recordText(key, value);
    }
    this.record(key, value, seen);
  }

  /**
   * Compares the recorded keys with the list `name`. With `UPDATE_KEYS=1`, adds new keys to the list.
   *
   * @returns a description of the keys that are only listed or only recorded, or `undefined` if there are none
   */
  compareWithList(name: string): string | undefined {
    const file = join(import.meta.dirname, `${name}.json`);
    const listed: string[] = JSON.parse(readFileSync(file, 'utf8'));
    const added = [...this.#keys].filter((key) => !listed.includes(key)).toSorted();
    const missing = listed.filter((key) => !this.#keys.has(key));
    if (missing.length > 0) {
      return (
        `Keys in test/compatibility/keys/${name}.json are no longer written:\n  ${missing.join('\n  ')}\n` +
        `Keys that are written but not listed:\n  ${added.join('\n  ') || '(none)'}\n` +
        'Stored data, nodes of earlier releases, and clients depend on the listed keys. Restore the old names ' +
        'instead of editing the list. See test/compatibility/README.md.'
      );
    }
    if (added.length === 0) return undefined;
    if (!process.env['UPDATE_KEYS']) {
      return (
        `Keys are written, but not listed in test/compatibility/keys/${name}.json:\n  ${added.join('\n  ')}\n` +
        'A name can never change after its release. If these names are final, list them with UPDATE_KEYS=1.'
      );
    }
    writeFileSync(file, `${JSON.stringify([...listed, ...added].toSorted(), null, 2)}\n`);
    return undefined;
  }
}
