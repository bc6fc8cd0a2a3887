// Prepares a release. `node src/packaging/release.mjs v1.2.3` checks that the package version and
// the changelog match the tag. With `--fill-in`, it also writes the repository and site URLs to
// package.json and README.md. Those URLs come from environment variables that GitHub Actions sets.
import { readFileSync, writeFileSync } from 'node:fs';
import { parseArgs } from 'node:util';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { 'fill-in': { type: 'boolean' } },
});
const [tag = ''] = positionals;
const manifest = JSON.parse(readFileSync('package.json', 'utf8'));

const problem = validateTag(tag);
if (problem) {
  process.stderr.write(`${problem}\n`);
  process.exit(1);
}
if (values['fill-in']) await writeUrls(process.env);

function validateTag(name) {
  if (!/^v\d+\.\d+\.\d+(-[\w.]+)?$/.test(name))
    return `Invalid release tag "${name}". Use the format v1.2.3.`;
  const version = name.slice(1);
  if (manifest.version !== version) {
    return `The version in package.json is ${manifest.version}, but the tag requires ${version}. Run "npm version ${version}" to set the version and create the tag.`;
  }
  const [, newest] = /^## (.*)$/m.exec(readFileSync('CHANGELOG.md', 'utf8')) ?? [];
  // A date can follow the version.
  const matchesVersion = newest === version || newest?.startsWith(`${version}, 20`);
  return matchesVersion
    ? undefined
    : `The first section of CHANGELOG.md is "${newest}". Rename it to "${version}".`;
}

async function writeUrls({ GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository = '' }) {
  const [owner, name] = repository.split('/');
  if (!server || !name)
    throw new Error(
      '--fill-in requires the GITHUB_SERVER_URL and GITHUB_REPOSITORY environment variables.',
    );
  const repositoryUrl = `${server}/${repository}`;
  const host = `${owner.toLowerCase()}.github.io`;
  const site = name.toLowerCase() === host ? `https://${host}` : `https://${host}/${name}`;
  Object.assign(manifest, {
    repository: { type: 'git', url: `git+${repositoryUrl}.git` },
    homepage: `${site}/`,
    bugs: `${repositoryUrl}/issues`,
  });
  writeFileSync('package.json', `${JSON.stringify(manifest, null, 2)}\n`);

  await import('../../dist/typescript.js'); // Registers the TypeScript loader for the next import.
  const { Repository } = await import('../site/repository.ts');
  const docs = new Repository('.');
  const toAbsoluteUrl = (link) => {
    if (/\.(png|svg)$/.test(link)) return `${repositoryUrl}/raw/${tag}/${link}`;
    if (link === 'LICENSE') return `${repositoryUrl}/blob/${tag}/${link}`;
    const page = docs.resolveLink('README.md', link);
    return page.startsWith('/')
      ? site + page.replace(/(index)?\.md(?=#|$)/, (_, index) => (index ? '' : '.html'))
      : page;
  };
  const readme = readFileSync('README.md', 'utf8');
  writeFileSync('README.md', readme.replace(/(?<=\]\()[^)\s]+(?=\))/g, toAbsoluteUrl));
}
