/** Checks what a newcomer sees of a failure without scrolling, and the tabs below the diagram. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { ReportModel } from '../../reports/report-model.ts'
import type { Recipe } from './example-pages.ts'

/** What these checks use of a page of puppeteer. Code for the page is given as text. */
export interface Page {
  evaluate<T>(code: string): Promise<T>
  click(selector: string): Promise<void>
  screenshot(options: { path: string }): Promise<unknown>
  readonly keyboard: { press(key: string): Promise<void> }
}

interface Subject {
  readonly page: Page
  /** The source of axe. */
  readonly axe: string
  readonly file: string
  readonly recipe?: Recipe
  /** Where to save a picture of the page. */
  readonly picture?: string
}

const { troubleInDrawing } = (await import('./drawing.mjs' as string)) as { troubleInDrawing(): string[] }

const LAPTOP = { width: 1440, height: 900 }

/** The selectors of which no element is wholly in the window, or something covers or clips its last line. */
const outOfSight = (selectors: readonly string[]): string => `${JSON.stringify(selectors)}.filter(selector => {
  const element = document.querySelector(selector)
  if (element === null || element.textContent.trim() === '') return true
  const { top, bottom, left, right } = element.getBoundingClientRect()
  const isOnTop = element.contains(document.elementFromPoint((left + right) / 2, bottom - 3))
  return scrollY > 0 || top < 0 || bottom > innerHeight || right > innerWidth || !isOnTop
})`

export const SERIOUS = `axe.run(document, { resultTypes: ['violations'] }).then(({ violations }) => violations
  .filter(({ impact }) => impact === 'serious' || impact === 'critical')
  .map(({ id, nodes }) => id + ': ' + nodes[0].target))`

const verdictOf = (page: string): ReportModel['verdict'] =>
  (JSON.parse(readFileSync(join(dirname(page), 'report.json'), 'utf8')) as ReportModel).verdict

async function checkFirstScreen({ page, axe, file, recipe, picture }: Subject): Promise<void> {
  if (picture !== undefined) await page.screenshot({ path: picture })
  const verdict = verdictOf(file)
  const { whatHappened: steps, causes = [] } = verdict
  const wanted = ['h1', '#cluster', '.step', '.moment .title']
  assert.ok(
    await page.evaluate(`document.querySelector('.step.decisive[aria-current]') !== null`),
    'it opens at the decisive step',
  )
  if (recipe?.hasCause === true || causes.length > 0) wanted.push('#cause')
  if (recipe?.hasCause === true || causes.some(({ fix }) => fix !== undefined)) wanted.push('#fix')
  if (verdict.settings !== undefined) wanted.push('#settings')
  if (causes.some(({ source }) => source !== undefined)) wanted.push('#source')
  assert.deepEqual(await page.evaluate(outOfSight(wanted)), [], 'these are visible without scrolling')
  assert.equal(await page.evaluate(`document.querySelector('.badge.good')`), null, 'a failure is not green')
  const marks = await page.evaluate<{ text: string; bottom: number }[]>(`drawn.texts
    .filter(({ text }) => /^\\d+$/.test(text))
    .map(({ text, bottom }) => ({ text, bottom: bottom + document.querySelector('canvas').getBoundingClientRect().top }))`)
  assert.deepEqual(
    marks.flatMap(({ text, bottom }) => (bottom <= LAPTOP.height ? Number(text) : [])).sort((a, b) => a - b),
    steps.map((_, index) => index + 1),
    'each step has its numbered mark',
  )
  assert.deepEqual(await page.evaluate(`(${troubleInDrawing})()`), [], 'no labels overlap')
  await page.evaluate(axe)
  assert.deepEqual(await page.evaluate(SERIOUS), [], 'axe finds nothing serious')
}

const OPEN = `[
  document.activeElement.getAttribute('aria-controls'),
  ...[...document.querySelectorAll('[aria-selected=true]')].map(tab => tab.getAttribute('aria-controls')),
  ...[...document.querySelectorAll('.panel')].filter(one => one.checkVisibility()).map(({ id }) => id),
]`
const CURSOR = `document.querySelector('.count').textContent`

async function checkTabs(subject: Subject): Promise<void> {
  const { page, axe } = subject
  const ids = await page.evaluate<string[]>(`[...document.querySelectorAll('.panel')].map(({ id }) => id)`)
  const expectOpen = async (id: string, how: string): Promise<void> =>
    assert.deepEqual(await page.evaluate(OPEN), [id, id, id], `${how}: ${id} has the focus and is the only open tab`)
  await page.evaluate(axe)
  for (const id of ids) {
    await page.click(`#tab-${id}`)
    await expectOpen(id, 'a click')
    assert.deepEqual(await page.evaluate(SERIOUS), [], `axe finds nothing serious in ${id}`)
  }
  const cursor = await page.evaluate(CURSOR)
  const first = ids[0]!
  const second = ids[1]!
  const last = ids.at(-1)!
  for (const [key, id] of Object.entries({ ArrowRight: first, ArrowLeft: last, Home: first, End: last })) {
    await page.keyboard.press(key)
    await expectOpen(id, key)
  }
  assert.equal(await page.evaluate(CURSOR), cursor, 'the keys of the tabs leave the cursor at its moment')
  await page.click(`#tab-${second}`)
  await page.keyboard.press('Tab')
  assert.notEqual(await page.evaluate(`document.activeElement.getAttribute('role')`), 'tab', 'Tab leaves the tabs')
  await checkFilter(subject)
}

/** Each list ends at the chosen step. */
async function checkFilter({ page, file }: Subject): Promise<void> {
  const lists = await page.evaluate<string[]>(
    `[...document.querySelectorAll('.panel:has([data-time])')].map(({ id }) => id)`,
  )
  const timesIn = (id: string, filter: string): Promise<number[]> =>
    page.evaluate(`[...document.querySelectorAll('#${id} [data-time]')].filter(one => ${filter})
      .map(one => Number(one.dataset.time))`)
  const steps = await page.evaluate<string[]>(
    `[...document.querySelectorAll('a.step:has(time)')].map(({ hash }) => hash)`,
  )
  for (const hash of [steps.at(-1)!, steps[0]!]) {
    await page.click(`a.step[href="${hash}"]`)
    const time = verdictOf(file).whatHappened[Number(hash.slice('#step='.length)) - 1]!.time!
    for (const id of lists) {
      await page.click(`#tab-${id}`)
      const until = (await timesIn(id, 'true')).filter(one => one <= time)
      const shown = await timesIn(id, 'one.checkVisibility()')
      assert.deepEqual(shown, until.slice(-Math.max(1, shown.length)), `${id} ends at the step ${hash}`)
    }
  }
  await page.click('#later')
  assert.deepEqual(await timesIn(lists.at(-1)!, '!one.checkVisibility()'), [], 'later lines can be shown, too')
}

async function checkOwnCheck({ page }: Subject): Promise<void> {
  const textOf = (selector: string): Promise<string> =>
    page.evaluate(`document.querySelector('${selector}').textContent`)
  assert.equal(await page.evaluate(`document.querySelector('.promise a')`), null, 'no guarantee of Kafka is quoted')
  assert.match(await textOf('.story'), /"?cents"?: ?500/, 'the story has the value of the input')
  assert.match(await textOf('.exchange'), /POST http.*"cents":500/s, 'the decisive step shows its call')
  assert.match(await textOf('#http'), /"cents":500.*idempotency-key: [\da-f-]{36}/s, 'a call has headers and body')
  assert.match(await textOf('#http'), /authorization: Bearer \[masked\]/, 'a credential is masked')
}

const before = (code: string): string => `addEventListener('DOMContentLoaded', () => { ${code} })`

export const FIRST_SCREEN = {
  name: 'the first screen',
  run: checkFirstScreen,
  options: { size: LAPTOP },
  broken: before(`document.querySelector('h1').style.height = '900px'`),
}

export const TABS = {
  name: 'tabs',
  run: checkTabs,
  options: { size: LAPTOP },
  broken: `addEventListener('keydown', event => event.stopImmediatePropagation(), true)`,
}

export const OWN_FINDING = {
  name: 'input, calls and secrets',
  run: checkOwnCheck,
  broken: before(`document.querySelector('.story').textContent = ''`),
}
