import { readFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { type ESTree, parseSync } from 'rolldown/utils';

/** A top-level declaration in a `.d.ts` file. An overloaded function has one per signature. */
export interface Declaration {
  file: string;
  name: string;
  isType: boolean;
  code: string;
  /** The text of the doc comment, without comment markers. */
  comment: string;
}

/** A name in another module. `module` is an absolute path or a package name. */
interface Reference {
  module: string;
  name: string;
}

interface DeclarationFile {
  declarations: Declaration[];
  imports: Map<string, Reference>;
  exports: Map<string, Reference | string>;
}

/** Resolves names across the declaration files that the build writes to `dist/types`. */
export class DeclarationIndex {
  readonly #files = new Map<string, DeclarationFile>();
  readonly #entryPoints: ReadonlyMap<string, string>;

  /** @param entryPoints The declaration file of each import path, such as `maelstate/raft`. */
  constructor(entryPoints: ReadonlyMap<string, string>) {
    this.#entryPoints = entryPoints;
  }

  listExports(file: string): string[] {
    return [...this.#load(file).exports.keys()];
  }

  /** Returns the declarations of an export, or the name of the dependency that declares it. */
  resolveExport({ module, name }: Reference): Declaration[] | string {
    const file = this.#entryPoints.get(module) ?? module;
    if (!file.endsWith('.d.ts')) return module;
    const target = this.#load(file).exports.get(name);
    if (target === undefined) throw new Error(`${file} does not export "${name}"`);
    return typeof target === 'string' ? this.resolveName(file, target) : this.resolveExport(target);
  }

  /** Like `resolveExport`, for a name that is used in `file`. Globals have no declarations. */
  resolveName(file: string, name: string): Declaration[] | string {
    const { imports, declarations } = this.#load(file);
    const imported = imports.get(name);
    if (imported) return this.resolveExport(imported);
    return declarations.filter((declaration) => declaration.name === name);
  }

  #load(file: string): DeclarationFile {
    const parsed = this.#files.get(file) ?? parseDeclarationFile(file);
    this.#files.set(file, parsed);
    return parsed;
  }
}

function parseDeclarationFile(file: string): DeclarationFile {
  const source = readFileSync(file, 'utf8');
  const { program, comments, errors } = parseSync(file, source);
  if (errors[0]) throw new Error(`Failed to parse ${file}: ${errors[0].message}`);
  const result: DeclarationFile = { declarations: [], imports: new Map(), exports: new Map() };
  const createReference = (path: string, name: ESTree.ModuleExportName): Reference => ({
    module: path.startsWith('.') ? resolve(dirname(file), path.replace(/\.ts$/, '.d.ts')) : path,
    name: getName(name),
  });
  const getComment = (start: number) => {
    const comment = comments.findLast(({ end }) => end <= start);
    const isAttached =
      comment?.value.startsWith('*') && source.slice(comment.end, start).trim() === '';
    return isAttached && comment ? comment.value.replaceAll(/^ *\* ?/gm, '').trim() : '';
  };

  for (const statement of program.body) {
    if (statement.type === 'ImportDeclaration') {
      for (const specifier of statement.specifiers) {
        if (specifier.type !== 'ImportSpecifier') continue;
        const reference = createReference(statement.source.value, specifier.imported);
        result.imports.set(specifier.local.name, reference);
      }
      continue;
    }
    const isExport = statement.type === 'ExportNamedDeclaration';
    if (isExport) {
      for (const { local, exported } of statement.specifiers) {
        const from = statement.source?.value;
        result.exports.set(getName(exported), from ? createReference(from, local) : getName(local));
      }
    }
    const node = isExport ? statement.declaration : statement;
    const id = node?.type === 'VariableDeclaration' ? node.declarations[0]?.id : getId(node);
    if (!node || id?.type !== 'Identifier') continue;
    const isType = node.type === 'TSInterfaceDeclaration' || node.type === 'TSTypeAliasDeclaration';
    const add = (code: string, start: number) =>
      result.declarations.push({ file, name: id.name, isType, code, comment: getComment(start) });
    const overloads = getMethodOverloads(id);
    if (!overloads) add(source.slice(node.start, node.end), statement.start);
    for (const { start, end } of overloads ?? [])
      add(`function ${source.slice(start, end)}`, start);
    if (isExport) result.exports.set(id.name, id.name);
  }
  return result;
}

/** Returns the signatures of a function that is declared as `const f: { f(…); f(…) }['f']`. */
function getMethodOverloads(id: { typeAnnotation?: ESTree.TSTypeAnnotation | null }) {
  const type = id.typeAnnotation?.typeAnnotation;
  const owner = type?.type === 'TSIndexedAccessType' ? type.objectType : undefined;
  return owner?.type === 'TSTypeLiteral' ? owner.members : undefined;
}

const getId = (node: ESTree.Node | null) => (node && 'id' in node ? node.id : undefined);
const getName = (node: ESTree.ModuleExportName) => ('name' in node ? node.name : node.value);
