// Creates the README's animated SVG by exporting each step of a scenario from the player. Usage:
//
// node src/site/animate-cluster.mjs dist/site/play/lin-kv.html 'leader cut off' src/site/cluster.svg
import { readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

/** How long to show a step without a caption and with a caption. */
const [STEP_SECONDS, CAPTION_SECONDS] = [0.7, 3.6];

const [page, scenario, output] = process.argv.slice(2);
const executablePath = process.env.CHROMIUM_BIN ?? '/usr/bin/chromium';
const browser = await chromium.launch({ executablePath });
const tab = await browser.newPage();
await tab.goto(`${pathToFileURL(resolve(page))}#${scenario.replaceAll(' ', '+')}`);

const steps = [];
for (let isLastStep = false; !isLastStep;) {
  const download = tab.waitForEvent('download');
  await tab.getByRole('button', { name: 'Save SVG' }).click();
  const drawing = readFileSync(await (await download).path(), 'utf8');
  const step = await tab.locator('.sentence').evaluate(({ dataset }) => ({ ...dataset }));
  isLastStep = step.scenarioEnd === 'true';
  // Default descriptions of message deliveries and elapsed time don't count as captions.
  const hasCaption = step.hasCaption === 'true' || !['deliver', 'drop', 'pass'].includes(step.verb);
  steps.push({ drawing, hasCaption, seconds: hasCaption ? CAPTION_SECONDS : STEP_SECONDS });
  await tab.locator('.controls .main').click();
  await tab.waitForTimeout(200);
}
writeFileSync(output, await tab.evaluate(composeAnimation, steps));
await browser.close();

/**
 * Combines the steps into one animated SVG. Each distinct element appears once, and CSS keyframes
 * control its visibility. This function runs in the browser because it needs `DOMParser`.
 */
function composeAnimation(snapshots) {
  const elements = new Map();
  let head = '';
  let captions = [];
  for (const [step, { drawing, hasCaption }] of snapshots.entries()) {
    const svg = new DOMParser().parseFromString(drawing, 'image/svg+xml').documentElement;
    const centerX = String(svg.viewBox.baseVal.width / 2);
    const texts = [...svg.children].filter(
      (element) => element.tagName === 'text' && element.getAttribute('x') === centerX,
    );
    if (hasCaption) captions = texts;
    for (const text of texts) text.remove();
    const empty = svg.cloneNode(false).outerHTML;
    head ||= empty.replace(/ width="\d+" height="\d+"|\/>$|><\/svg>$/g, '');
    for (const [layer, { outerHTML }] of [...svg.children, ...captions].entries()) {
      const text = outerHTML.replaceAll(' xmlns="http://www.w3.org/2000/svg"', '');
      const { seen: visibleSteps } = elements.get(text) ?? { seen: [] };
      elements.set(text, { seen: [...visibleSteps, step], layer });
    }
  }
  const total = snapshots.reduce((sum, { seconds }) => sum + seconds, 0);
  /** Returns a step's start time as a percentage of the whole animation. */
  const getStartPercent = (step) => {
    const before = snapshots.slice(0, step).reduce((sum, { seconds }) => sum + seconds, 0);
    return `${((100 * before) / total).toFixed(2)}%`;
  };
  const rules = new Map();
  // Draw links below nodes.
  const layered = [...elements].toSorted(([, a], [, b]) => a.layer - b.layer);
  const body = layered.map(([text, { seen: visibleSteps }]) => {
    if (visibleSteps.length === snapshots.length) return text;
    const key = visibleSteps.join();
    const name = rules.get(key)?.name ?? `s${rules.size}`;
    const frames = snapshots.map((_, step) => {
      const isVisible = visibleSteps.includes(step);
      if (step > 0 && isVisible === visibleSteps.includes(step - 1)) return '';
      return `${getStartPercent(step)}{visibility:${isVisible ? 'visible' : 'hidden'}}`;
    });
    const rule = `@keyframes ${name}{${frames.join('')}}.${name}{animation-name:${name}}`;
    rules.set(key, { name, rule });
    return `<g class="${name}">${text}</g>`;
  });
  const css = [...rules.values()].map(({ rule }) => rule).join('');
  const timing = `animation-duration:${total.toFixed(1)}s;animation-timing-function:step-end;animation-iteration-count:infinite`;
  return `${head}><style>g[class]{${timing}}${css}</style>${body.join('')}</svg>\n`;
}
