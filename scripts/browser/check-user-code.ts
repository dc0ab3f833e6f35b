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
  assert.match(await textOf(page, 'ul.faults li'), /^[^\n]*billing-\d crashes[^\n]*$/, 'the one fault is listed')
  await page.click('#tab-operations')
  assert.match(await textOf(page, '#operations'), /feeder-2.*orders ← 1000026/, 'operations name feeder and record')
  await page.click('#tab-input')
  assert.ok((await textOf(page, '#input .about')).includes(CUSTOMER), 'a record is as it is')
  const all = "[...document.querySelectorAll('.verdict, aside, .explorer, .panel:not(#environment)')]"
  const shown = (await page.evaluate(`${all}.map(one => one.textContent).join()`)) as string
  assert.doesNotMatch(shown.replaceAll(CUSTOMER, ''), /client-\d/, 'no host has its id')
  await page.click('#tab-logs')
  assert.deepEqual(await textsOf(page, '.logs .cell span'), ['1000026'], 'the cell has the id of the record')
}

async function checkCursor(page: Page): Promise<void> {
  assert.match(await textOf(page, '#source .marked'), /commitOffsets/, 'the cause has its line')
  await page.click('#tab-step')
  assert.match(await textOf(page, '.code .marked'), /^await consumer\.commitOffsets/m, 'an instance is at its commit')
  assert.match(await textOf(page, '.code .marked + span'), /writeBill/, 'the frame has the line that never ran')
  await page.click('.code summary')
  assert.match(await textOf(page, '.code details[open] .frame'), /consumer\.subscribe/, 'more of the file unfolds')
  const logged = await textOf(page, '#tab-console')
  await page.click('#tab-database')
  assert.deepEqual(await textsOf(page, '#database li'), [], 'no row is written yet')
  await page.click('#later')
  assert.ok((await textOf(page, '#database .later code')).includes(CUSTOMER), 'a row is as it is')
  await clickAndSee(page, '#database .later a', '.code')
  assert.match(await textOf(page, '#database li:not(.later)'), /order_id=1000028/, 'the row is on its way')
  assert.equal((await textsOf(page, '#database .pending')).length, 1, 'it is pending')
  await page.click('#tab-step')
  assert.match(await textOf(page, '.code h3'), /^src\/bills\.ts:\d+/, 'the frame follows the cursor')
  await page.click('#tab-console')
  await clickAndSee(page, '#console .later a', '#console')
  assert.notEqual(await textOf(page, '#tab-console'), logged, 'the console follows the cursor')
  await page.click('#tab-database')
  assert.deepEqual(await textsOf(page, '#database .pending'), [], 'the row is written')
}

async function checkFolds(page: Page): Promise<void> {
  await page.click('#tab-logs')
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
