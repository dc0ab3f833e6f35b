/**
 * `npm run test:e2e -- browser`: uses reports as a reader would, in Chromium and Firefox. Makes the reports first, most
 * from plans in `test/corpus`.
 *
 *   npm run test:e2e -- browser [--only WORDS] [--self-test] [--long] [--pages FOLDER] [--screenshots FOLDER]
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Command } from 'commander'
import { checksOf } from './browser/checks.mjs'
import { LABELS } from './browser/check-looks.mjs'
import { KEYBOARD, UNITS } from './browser/check-small.mjs'
import { ControlList } from './browser/control-list.mjs'
import {
  DRAWN,
  failureOf,
  KINDS,
  KNOWN,
  LONG,
  OTHERS,
  pageOf,
  pagesOf,
  SERVICE,
  SHRUNK,
  TABLE,
} from './browser/make-pages.mjs'
import { runCheck } from './browser/run-checks.mjs'
import { findChromium, findFirefox, loadTools, startBrowser } from './browser/tools.mjs'

const { FIRST_SCREEN } = await import('./browser/check-first-screen.ts')
const { STEPS } = await import('./browser/check-steps.ts')
const { EXAMPLES, LANGUAGE_EXAMPLES, OWN_CHECK, REAL_PROCESS, SUITE } = await import('./browser/example-pages.ts')

const { only, selfTest, long, pages, screenshots } = new Command('check-browser')
  .description('does the report page do what it says?')
  .option('--only <WORDS>', 'only checks whose line contains this', '')
  .option('--self-test', 'break the page first, and then each control alone: a check must notice')
  .option('--long', 'add the examples in Python, Go and Java; takes minutes')
  .option('--pages <FOLDER>', 'keep the runs here, and take those that are here: only script and style are new')
  .option('--screenshots <FOLDER>', 'save the first screen of each failure here')
  .parse()
  .opts()

const programs = { Chromium: findChromium(), Firefox: findFirefox() }
if (programs.Chromium === undefined) {
  console.error(
    "error: no Chromium was found\nhint: install Debian's package `chromium`, or name one in the variable CHROMIUM",
  )
  process.exit(64)
}
if (programs.Firefox === undefined)
  console.log("Firefox is left out: install Debian's package `firefox-esr`, or name one in the variable FIREFOX")

const folder = pages === undefined ? mkdtempSync(join(tmpdir(), 'kafka-trial-browser-')) : resolve(pages)
mkdirSync(folder, { recursive: true })
if (screenshots !== undefined) mkdirSync(screenshots, { recursive: true })
const { puppeteer, axe } = await loadTools()
const controls = new ControlList()
/** Failures whose labels can be read, each as its story. */
const drawn = new Set()
const FAILURES = 20
let passed = 0
let failed = 0

function tell(name, problem, start) {
  const seconds = ((performance.now() - start) / 1000).toFixed(1).padStart(5)
  if (problem === null) passed++
  else failed++
  console.log(`${problem === null ? 'ok    ' : 'FAILED'} ${seconds} s  ${name}`)
  if (problem !== null) console.log(problem.replace(/^/gm, '    '))
}

/** Pages with their browser and checks, the longest first. */
const work = [
  { browser: 'Chromium', recipe: SHRUNK, checks: checksOf('run') },
  { browser: 'Firefox', recipe: SHRUNK, checks: checksOf('run') },
  { browser: 'Chromium', recipe: LONG, checks: checksOf('long') },
  { browser: 'Chromium', recipe: SERVICE, checks: checksOf('service') },
  { browser: 'Chromium', recipe: OWN_CHECK, checks: checksOf('own') },
  { browser: 'Chromium', recipe: SUITE, checks: checksOf('suite') },
  ...[TABLE, REAL_PROCESS, ...EXAMPLES, ...(long ? LANGUAGE_EXAMPLES : []), ...KNOWN].map(recipe => ({
    browser: 'Chromium',
    recipe,
    checks: checksOf('failure'),
  })),
  ...KINDS.map(recipe => ({ browser: 'Chromium', recipe, checks: checksOf(recipe.kind) })),
  ...OTHERS.map(recipe => ({ browser: 'Chromium', recipe, checks: checksOf('looks') })),
  ...DRAWN.map(recipe => ({ browser: 'Chromium', recipe, checks: checksOf('drawing') })),
]
  .slice(0, selfTest ? 1 : undefined)
  .filter(({ browser }) => programs[browser] !== undefined)

/** Does jobs until none is left. Each worker has a browser of its own, because a browser shows one page at a time. */
async function inTurn(jobs, run) {
  let running
  const browserOf = async name => {
    if (running?.name === name) return running.browser
    // A browser that waits needs the processor, too.
    await running?.browser.close()
    const browser = await startBrowser(puppeteer, name, programs[name])
    running = { name, browser }
    return browser
  }
  try {
    for (let next = jobs.shift(); next !== undefined; next = jobs.shift()) await run(next, browserOf)
  } finally {
    await running?.browser.close()
  }
}

const withTwo = (jobs, run) => Promise.all([inTurn(jobs, run), inTurn(jobs, run)])

async function lookAtPage({ browser, recipe, checks }, browserOf) {
  for (const check of checks) {
    const name = `${browser}, ${recipe.name}: ${check.name}`
    if (!name.includes(only) || (browser === 'Firefox' && check.isChromiumOnly === true)) continue
    let start = performance.now()
    for (const { name: part, file } of await pagesOf(recipe, folder)) {
      const picture =
        screenshots && join(screenshots, `${`${browser} ${part || recipe.name}`.replace(/\W+/g, '-')}.png`)
      const page = { browser: await browserOf(browser), file, axe, kind: recipe.kind ?? 'run', recipe, picture }
      await lookOnce(check, page, { name: part === '' ? name : `${name}, ${part}`, browser, start })
      start = performance.now()
    }
  }
}

async function lookOnce(check, page, { name, browser, start }) {
  const result = await runCheck(check, page)
  if (result.isSkipped) return
  // These look at many pages whose other controls no check uses.
  if (![FIRST_SCREEN, STEPS, UNITS, ...(page.recipe === SHRUNK ? [] : KEYBOARD)].includes(check))
    controls.add(`${browser}, ${page.kind}`, { ...result, check, recipe: page.recipe })
  tell(name, result.problem, start)
  if (LABELS.includes(check) && result.problem === null) drawn.add(failureOf(page.file))
  if (!selfTest) return
  const { problem } = await runCheck(check, { ...page, isBroken: true, picture: undefined })
  tell(`${name}, broken`, problem === null ? 'the check does not notice it' : null, start)
}

/** Makes one control do nothing. Then a check that uses it must fail. */
async function breakControl({ name, uses }, browserOf) {
  const start = performance.now()
  for (const { check, recipe } of uses) {
    const file = await pageOf(recipe, folder)
    const page = { browser: await browserOf('Chromium'), file, axe, kind: recipe.kind ?? 'run', dead: name }
    if ((await runCheck(check, page)).problem !== null) return tell(`${name} does nothing: ${check.name}`, null, start)
  }
  return tell(`${name} does nothing`, 'no check notices it', start)
}

/** What only all checks together can show. */
function tellSums() {
  const start = performance.now()
  drawn.delete(null)
  if (!selfTest) tell(`${drawn.size} different failures are drawn`, drawn.size >= FAILURES ? null : 'too few', start)
  for (const { place, unused, count } of controls.places())
    tell(
      `${place}: each of ${count} controls is used`,
      unused.length === 0 ? null : `unused:\n${unused.join('\n')}`,
      start,
    )
}

function checkMatrix() {
  const name = 'Chromium, the page of guarantees'
  if (selfTest || !name.includes(only)) return
  const start = performance.now()
  const [hook, script] = ['run-typescript.mjs', 'browser/check-matrix.ts'].map(file => new URL(file, import.meta.url))
  const args = ['--import', hook.href, fileURLToPath(script)]
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  tell(name, status === 0 ? null : stderr, start)
}

try {
  checkMatrix()
  await withTwo(work, lookAtPage)
  if (only === '' || only in programs) tellSums()
  if (selfTest) await withTwo(controls.all(), breakControl)
} catch (error) {
  tell('the check itself', error.stack, performance.now())
} finally {
  if (pages === undefined) rmSync(folder, { recursive: true, force: true })
}
console.log(`${passed} checks passed, ${failed} failed`)
process.exitCode = failed === 0 && passed > 0 ? 0 : 1
