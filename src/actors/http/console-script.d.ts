/** The web console's script as a string. `npm run build` bundles it from `src/web/console/`. */
declare module '*/dist/console.js' {
  const script: string;
  export default script;
}
