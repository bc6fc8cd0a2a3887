import type { Plugin } from 'rolldown';

/** Matches a constant's value if it is a regular expression with a Unicode property, such as `\p{L}`. */
const LITERAL = /(?<=const \w+ = )\/(.*\\p\{.*)\/(i?u);/g;

/** Matches the constructor of a constant that combines such expressions. */
const CONSTRUCTOR = /(?<=const \w+ = )new RegExp(?=\([^;]*, 'u'\);)/g;

/** The methods of `RegExp.prototype`, such as `test`, work on any object that has `exec`. */
const LAZY_REGEXP = `
function __lazyRegExp(source, flags) {
  let compiled;
  const exec = (text) => (compiled ??= new RegExp(source, flags)).exec(text);
  return { __proto__: RegExp.prototype, source, flags, exec };
}`;

/**
 * Makes TypeBox compile its Unicode expressions on first use. V8 builds the set of each property as soon
 * as it parses one, which takes milliseconds in all, and few nodes validate international host names.
 */
export const lazyPatterns: Plugin = {
  name: 'lazy-patterns',
  transform: {
    filter: { id: /[\\/]node_modules[\\/]typebox[\\/]/, code: '\\p{' },
    handler(code) {
      const create = '/* @__PURE__ */ __lazyRegExp';
      const edited = code
        .replaceAll(
          LITERAL,
          (_, source, flags) => `${create}(${JSON.stringify(source)}, '${flags}');`,
        )
        .replaceAll(CONSTRUCTOR, create);
      return { code: edited + LAZY_REGEXP, map: null }; // No line moves.
    },
  },
};
