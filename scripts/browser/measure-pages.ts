/** `npm run bench:pages`: measures how long a report takes in Chromium until a reader can use it. */
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Command } from 'commander'

/** What this uses of puppeteer, which is no dependency of the project. Code for the page is given as text. */
interface Page {
  goto(url: string): Promise<unknown>
  waitForFunction(code: string): Promise<{ jsonValue(): Promise<string> }>
  close(): Promise<void>
}
interface Browser {
  newPage(): Promise<Page>
  close(): Promise<void>
}
interface Recipe {
  readonly name: string
  readonly long?: readonly [minutes: number, operations: number]
}
const { findChromium, loadTools, startBrowser } = (await import('./tools.mjs' as string)) as {
  findChromium(): string | undefined
  loadTools(): Promise<{ puppeteer: unknown }>
  startBrowser(puppeteer: unknown, browser: string, program: string): Promise<Browser>
}
const { LONG, SHRUNK, pageOf } = (await import('./make-pages.mjs' as string)) as Record<'LONG' | 'SHRUNK', Recipe> & {
  pageOf(recipe: Recipe, folder: string): Promise<string>
}

const MILLION: Recipe = { name: 'a million trace events', long: [15, 18_000] }
const OPENINGS = 5

async function medianSeconds(browser: Browser, file: string): Promise<number> {
  const seconds: number[] = []
  while (seconds.length < OPENINGS) {
    const page = await browser.newPage()
    await page.goto(pathToFileURL(file).href)
    const ready = await page.waitForFunction('document.documentElement.dataset.ready')
    seconds.push(Number(await ready.jsonValue()) / 1000)
    await page.close()
  }
  return seconds.toSorted((a, b) => a - b)[OPENINGS >> 1]!
}

const program = new Command('bench-pages')
  .option('--long', 'add a page of a million trace events, which takes minutes to make')
  .parse()
const chromium =
  findChromium() ??
  program.error("error: no Chromium was found\nhint: install Debian's `chromium`, or name one in CHROMIUM", {
    exitCode: 64,
  })

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-pages-'))
const browser = await startBrowser((await loadTools()).puppeteer, 'Chromium', chromium)
try {
  for (const recipe of [SHRUNK, LONG, ...(program.opts()['long'] ? [MILLION] : [])]) {
    const file = await pageOf(recipe, folder)
    const seconds = await medianSeconds(browser, file)
    console.log(`${recipe.name}: ${Math.round(statSync(file).size / 1024)} KB, ready in ${seconds.toFixed(2)} s`)
  }
} finally {
  await browser.close()
  rmSync(folder, { recursive: true, force: true })
}
