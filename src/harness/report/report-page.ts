import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { packageFolder } from '../../package-folder.ts';
import { renderStaticPage } from '../../transport/http/static-page.ts';
import type { Comparison } from './compare/comparison-data.ts';
import type { ReportData } from './report-data.ts';

/** Attribution required by the licenses of the bundled libraries. */
const LICENSE_NOTICE =
  'Contains Preact, © Jason Miller, and uPlot, © Leon Sorokin, both under the MIT license: https://opensource.org/license/mit';

/** Path of the built script that renders the report page. */
export const SCRIPT_FILE = join(packageFolder, 'dist/report.js');

/**
 * Marks the report format version. Increase it when reports gain content, so that older reports are
 * regenerated.
 */
const VERSION_ATTRIBUTE = 'data-edition="10"';

/** Returns whether a report page has the current format version. */
export function isCurrentReportVersion(page: string): boolean {
  return page.includes(VERSION_ATTRIBUTE);
}

/**
 * Renders a report as a self-contained HTML page.
 *
 * @param script The JavaScript source to embed in the page.
 */
export function toReportPage(data: ReportData, script: string): string {
  const { workload, name, challenge } = data.run;
  return toPage(`${challenge ? `Challenge ${challenge}:` : workload} ${name}`, data, script);
}

/** Renders the page that compares two runs. It uses the same script as the report page. */
export function toComparisonPage(data: Comparison): string {
  return toPage('Run comparison', data, readFileSync(SCRIPT_FILE, 'utf8'));
}

function toPage(title: string, data: ReportData | Comparison, script: string): string {
  return renderStaticPage({
    title,
    notice: LICENSE_NOTICE,
    body: [
      `<main id="report" ${VERSION_ATTRIBUTE}>Loading the report. If it does not appear, JavaScript is disabled or the file is incomplete.</main>`,
      `<script type="text/plain" id="report-data">${compress(data)}</script>`,
    ].join('\n'),
    script,
  });
}

/** Encodes a value as gzipped JSON in base64, which needs no escaping in HTML. */
function compress(value: unknown): string {
  return gzipSync(JSON.stringify(value)).toString('base64');
}
