// A JSX runtime that compiles elements to plain objects.
export const Fragment = 'Fragment';
export const jsx = (type: unknown, props: unknown, key: unknown) => ({ type, props, key });
export { jsx as jsxs, jsx as jsxDEV };
