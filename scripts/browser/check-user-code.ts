/** Checks the parts of the page that only a user's code has, on the failure of examples/billing. */
import assert from 'node:assert/strict'
import { CUSTOMER } from './billing-project.ts'

/** What these checks use of a page of puppeteer. */
interface Page {
  evaluate(expression: string): Promise<unknown>
  waitForFunction(expression: string): Promise<unknown>
  click(selector: string): Promise<void>
}

/** Of the elements that can be seen. */
const textsOf = async (page: Page, selector: string): Promise<string[]> =>
  (await page.evaluate(
    `[...document.querySelectorAll(${JSON.stringify(selector)})]` +
      '.filter(one => one.checkVisibility()).map(one => one.textContent.trim())',
  )) as string[]

const textOf = async (page: Page, selector: string): Promise<string> => (await textsOf(page, selector)).join('\n')

async function clickAndSee(page: Page, control: string, selector: string): Promise<void> {
  const state = `[...document.querySelectorAll(${JSON.stringify(selector)})].map(one => one.outerHTML).join()`
  const before = await page.evaluate(state)
  await page.click(control)
  await page.waitForFunction(`${state} !== ${JSON.stringify(before)}`)
}

async function checkNames(page: Page): Promise<void> {
  assert.match(await textOf(page, '.hosts b'), /^billing-\d$/m, 'a lane has the name of the program')
  assert.match(await textOf(page, '#operations'), /feeder-2.*orders ← 1000026/, 'operations name feeder and record')
  assert.equal(
    await textOf(page, '.output .later code').then(text => text.includes(CUSTOMER)),
    true,
    'a row is as it is',
  )
  const shown = await textOf(page, 'aside, .explorer, #what-if, #operations')
  assert.doesNotMatch(shown.replaceAll(CUSTOMER, ''), /client-\d/, 'no host has its id')
  assert.deepEqual(await textsOf(page, '.logs .cell span'), ['1000026'], 'the cell has the id of the record')
  assert.match(await textOf(page, 'ul.faults li'), /^[^\n]*billing-\d crashes[^\n]*$/, 'the one fault is listed')
}

async function checkCursor(page: Page): Promise<void> {
  assert.match(await textOf(page, '.step .frame .marked'), /commitOffsets/, 'the step has its line')
  assert.match(await textOf(page, '.code .marked'), /^await consumer\.commitOffsets/, 'it crashed after its commit')
  assert.match(await textOf(page, '.code .marked + span'), /writeBill/, 'the frame has the line that never ran')
  assert.deepEqual(await textsOf(page, '.user .output li:not(.later) code'), [], 'no row is written yet')
  await clickAndSee(page, '.user .output .later a', '.code')
  assert.match(await textOf(page, '.code h3'), /^src\/bills\.ts:\d+/, 'the frame follows the cursor')
  assert.match(await textOf(page, '.user .output li:not(.later)'), /order_id=1000028.*pending/, 'the row is on its way')
  const logged = async (): Promise<number> => (await textsOf(page, '.user + .output li:not(.later) code')).length
  const before = await logged()
  await clickAndSee(page, '.user + .output .later a', '.user + .output')
  assert.ok((await logged()) > before, 'the log follows the cursor')
  assert.doesNotMatch(await textOf(page, '.user .output'), /pending/, 'the row is written')
}

async function checkFolds(page: Page): Promise<void> {
  assert.equal((await textsOf(page, '.logs .cell')).length, 1, 'only the log of the leader is shown')
  assert.doesNotMatch(await textOf(page, '.state'), /ISR broker|active controller/, 'ISR and quorum are folded')
  await clickAndSee(page, '.partitions > .fold:last-child', '.logs')
  assert.equal((await textsOf(page, '.logs .cell')).length, 2, 'both replicas are shown')
  await clickAndSee(page, '.cluster .fold', '.cluster')
  assert.match(await textOf(page, '.state'), /ISR broker.*active controller/s, 'ISR and quorum are shown')
}

export const USER_CODE = {
  name: 'names, code, rows, log, and what is folded',
  async run({ page }: { readonly page: Page }): Promise<void> {
    await checkNames(page)
    await checkCursor(page)
    await checkFolds(page)
  },
  broken: `addEventListener('click', event => event.stopImmediatePropagation(), true)`,
}
