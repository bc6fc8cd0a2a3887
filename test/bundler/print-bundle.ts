// Prints a bundle as JSON. Tests run this in a child process, because Rolldown doesn't work in Jest.
import {
  bundle,
  bundleForNodeJs,
  createBuiltinModulesPlugin,
} from '../../src/bundler/rolldown/bundle.ts';

const [file = '', variant] = process.argv.slice(2);
const result = await (variant === 'unedited' ? bundle : bundleForNodeJs)(file, {
  output: { format: 'iife', minify: variant === 'minified' },
  plugins: [createBuiltinModulesPlugin()],
});
process.stdout.write(JSON.stringify(result));
