/**
 * Uses the page of `trial guarantees` as a reader would, in Chromium: follows its links, and checks its layout and
 * accessibility, light and dark, wide and on a phone. Part of `npm run test:e2e -- browser`; alone, after a build:
 *
 *   node --import ./scripts/run-typescript.mjs scripts/browser/check-matrix.ts [--from FILE] [--screenshots FOLDER]
 *
 * `--from` takes the page of an earlier `trial guarantees --reporter json=FILE`, in the folder where that ran.
 */
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { parseArgs } from 'node:util'

/** What this check uses of puppeteer, which is no dependency of the project. Code for the page is given as text. */
interface Page {
  readonly complaints: readonly string[]
  evaluate<T>(code: string): Promise<T>
  screenshot(options: { path: string; fullPage: boolean }): Promise<unknown>
  close(): Promise<void>
}
interface Browser {
  close(): Promise<void>
}
interface Size {
  readonly width: number
}
const { findChromium, loadTools, startBrowser } = (await import('./tools.mjs' as string)) as {
  findChromium(): string | undefined
  loadTools(): Promise<{ puppeteer: unknown; axe: string }>
  startBrowser(puppeteer: unknown, browser: string, program: string): Promise<Browser>
}
const { openPage, PHONE, WIDE } = (await import('./open-page.mjs' as string)) as {
  openPage(
    browser: Browser,
    file: string,
    options?: { size?: Size; scheme?: string; hasScript?: boolean },
  ): Promise<Page>
  PHONE: Size
  WIDE: Size
}
const { UNITS } = (await import('./check-small.mjs' as string)) as {
  UNITS: { run(opened: { page: Page }): Promise<void>; options: { size: Size } }
}

interface Results {
  readonly page: string
  readonly rows: readonly {
    readonly id: string
    readonly trials: number
    readonly trialsWithKnownIssues: number
    readonly witness: { readonly anomaly: string; readonly report: string } | null
    readonly knownIssues: readonly { readonly id: string; readonly report: string | null }[]
  }[]
}

const MAIN = fileURLToPath(new URL('../../dist/src/cli/main.js', import.meta.url))

/** A counterexample, and a row with a footnote. */
function measure(folder: string): string {
  const file = join(folder, 'results.json')
  const args = [
    'guarantees',
    '--row',
    'acks-1,idempotent',
    '--jobs',
    '1',
    '--out',
    folder,
    '--reporter',
    `json=${file}`,
  ]
  const { status, stdout, stderr } = spawnSync(process.execPath, [MAIN, ...args], { encoding: 'utf8' })
  assert.equal(status, 0, stdout + stderr)
  return file
}

async function checkLinks(browser: Browser, { page: file, rows }: Results): Promise<void> {
  const page = await openPage(browser, resolve(file))
  const shown = await page.evaluate<{ id: string; trials: number; links: string[] }[]>(`
    [...document.querySelectorAll('tbody tr[id]')].map(row => ({
      id: row.id,
      trials: parseInt(row.querySelector('.number').textContent),
      links: [...document.querySelectorAll('#' + row.id + ' a, [data-row=' + row.id + '] a')]
        .map(link => link.href).filter(href => href.endsWith('/report.html')),
    }))`)
  await page.close()
  const reportsOf = ({ witness, knownIssues }: Results['rows'][number]): { names: string; report: string }[] => [
    ...(witness === null ? [] : [{ names: witness.anomaly, report: resolve(witness.report) }]),
    ...knownIssues.flatMap(({ id, report }) => (report === null ? [] : { names: id, report: resolve(report) })),
  ]
  const addressesOf = (row: Results['rows'][number]): string[] =>
    reportsOf(row).map(({ report }) => pathToFileURL(report).href)
  assert.deepEqual(
    new Set(shown),
    new Set(rows.map(row => ({ id: row.id, trials: row.trials - row.trialsWithKnownIssues, links: addressesOf(row) }))),
  )
  assert.ok(rows.some(({ witness }) => witness !== null))
  for (const { names, report } of rows.flatMap(reportsOf)) {
    const linked = await openPage(browser, report, { hasScript: false })
    const text = await linked.evaluate<string>('document.body.textContent')
    assert.ok(text.includes(names), `${report} names ${names}`)
    const back = await linked.evaluate<string>(`document.getElementById('campaign').href`)
    assert.equal(
      back,
      `${pathToFileURL(resolve(file)).href}#${basename(dirname(report))}`,
      `${report} links back to its row`,
    )
    await linked.close()
  }
}

async function checkLooks(page: Page, axe: string): Promise<void> {
  await page.evaluate(`document.querySelectorAll('details').forEach(one => (one.open = true)); ${axe}`)
  const violations = await page.evaluate<string[]>(
    'axe.run().then(({ violations }) => violations.map(({ id, nodes }) => `${id}: ${nodes[0].target}`))',
  )
  assert.deepEqual(violations, [])
  assert.ok(await page.evaluate('document.documentElement.scrollWidth <= innerWidth'), 'nothing is cut off')
  assert.deepEqual(page.complaints, [])
}

const { from, screenshots } = parseArgs({
  options: { from: { type: 'string' }, screenshots: { type: 'string' } },
}).values
const chromium = findChromium()
assert.ok(chromium !== undefined, "no Chromium was found: install Debian's package, or set the variable CHROMIUM")
const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-matrix-'))
let browser: Browser | undefined
try {
  const results = JSON.parse(readFileSync(from ?? measure(folder), 'utf8')) as Results
  const { puppeteer, axe } = await loadTools()
  browser = await startBrowser(puppeteer, 'Chromium', chromium)
  if (screenshots !== undefined) mkdirSync(screenshots, { recursive: true })
  for (const size of [WIDE, PHONE])
    for (const scheme of ['light', 'dark']) {
      const page = await openPage(browser, resolve(results.page), { size, scheme })
      if (screenshots !== undefined)
        await page.screenshot({ path: join(screenshots, `matrix-${size.width}-${scheme}.png`), fullPage: true })
      await checkLooks(page, axe)
      await page.close()
    }
  const small = await openPage(browser, resolve(results.page), UNITS.options)
  await UNITS.run({ page: small })
  await small.close()
  await checkLinks(browser, results)
  console.log('the page of guarantees is readable, and links to every report')
} finally {
  await browser?.close()
  rmSync(folder, { recursive: true, force: true })
}
