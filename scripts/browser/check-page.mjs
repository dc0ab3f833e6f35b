/** Checks of the page around the diagram: copying, colours, operations, what if, printing, phones, no JavaScript. */
import assert from 'node:assert/strict'
import { deafTo, onceBuilt } from './break-page.mjs'
import { ALL } from './check-links.mjs'
import { BOTH } from './check-moving.mjs'
import { eventually, openTab, PHONE, settle } from './open-page.mjs'

/** Pastes what each button has copied, as a reader would. */
async function checkCopying({ page }) {
  const names = await page.$$eval('[data-copy]', buttons => buttons.map(button => button.dataset.copy))
  await openTab(page, 'what-if')
  assert.ok(names.includes('command') && names.includes('summary'), 'command and summary can be copied')
  for (const name of names) {
    const button = await page.$(`[data-copy="${name}"]`)
    await button.evaluate(element => {
      // Each button has its own list, because the button before it may get its label back meanwhile.
      const said = []
      window.said = said
      new MutationObserver(() => said.push(element.textContent)).observe(element, { childList: true })
    })
    assert.match(await button.evaluate(({ textContent }) => textContent), /^Copy /, 'a button says that it copies')
    await button.click()
    await eventually(page, () => window.said[0] === 'Copied', `the button "${name}" says that it has copied`)
    await page.evaluate(() => {
      const area = document.createElement('textarea')
      area.id = 'pasted'
      // So that the page does not scroll to it.
      area.style.position = 'fixed'
      document.body.append(area)
      area.focus()
    })
    await page.keyboard.down('Control')
    await page.keyboard.press('v')
    await page.keyboard.up('Control')
    await eventually(page, () => document.getElementById('pasted').value !== '', `something to paste: ${name}`)
    const [pasted, wanted] = await page.evaluate(id => {
      const area = document.getElementById('pasted')
      area.remove()
      return [area.value, document.getElementById(id).textContent]
    }, name)
    assert.equal(pasted, wanted, `${name} is copied whole`)
  }
}

async function checkCommands({ page }) {
  await page.$$eval('details', all => all.forEach(details => (details.open = true)))
  for (const button of await page.$$('.command button')) {
    await button.click()
    await eventually(page, one => one.textContent === 'Copied', 'the button says that it has copied', button)
    const height = await button.evaluate(one => one.previousElementSibling.offsetHeight)
    assert.ok(height < 40, 'a command takes one line')
  }
}

async function checkColours({ page }) {
  const colour = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor)
  const before = await colour()
  await page.click('#theme')
  assert.notEqual(await colour(), before, 'the button changes light and dark')
  await page.reload()
  await eventually(page, () => document.documentElement.dataset.ready !== undefined, 'it is ready')
  assert.notEqual(await colour(), before, 'the choice outlasts a reload')
  await page.click('#theme')
  assert.equal(await colour(), before, 'and back')
}

const rowsOf = page =>
  page.$$eval('.table [role=row]:not(:first-child), .table [role=rowgroup] + [role=rowgroup] [role=row]', rows =>
    rows.map(row => [...row.children].map(({ textContent }) => textContent)),
  )

async function search(page, text) {
  await page.$eval('#find', field => field.select())
  await page.keyboard.press('Backspace')
  if (text !== '') await page.type('#find', text)
  await settle(page)
  return rowsOf(page)
}

async function checkOperations({ page }) {
  await openTab(page, 'operations')
  await page.click('#find')
  const all = await search(page, '')
  const [client, word] = [all[0][2], all[0][3]]
  const having = await search(page, `${client} ${word}`)
  const isOne = row => row.join(' ').includes(client) && row.join(' ').includes(word)
  assert.ok(having.length > 0 && having.every(isOne), `"${client} ${word}" finds rows with both words`)
  const lacking = await search(page, `!${word}`)
  assert.ok(!lacking.some(row => row.join(' ').includes(word)), `"!${word}" finds rows without it`)
  const counts = await page.$eval('.find [role=status]', ({ textContent }) => textContent)
  assert.match(counts, /^\d+ of \d+$/)
  await search(page, '')
  await checkOutcomes(page, all.length)
  await checkSorting(page)
  await checkPages(page)
}

const OUTCOMES = { ok: 'returned', fail: '✕ failed', info: '? unknown' }

async function checkOutcomes(page, all) {
  const outcomes = await page.$$eval('[aria-label="Outcome"] option', options => options.map(({ value }) => value))
  for (const outcome of outcomes) {
    await page.select('[aria-label="Outcome"]', outcome)
    await settle(page)
    const rows = await rowsOf(page)
    if (outcome === '') assert.equal(rows.length, all, 'every outcome: all operations again')
    else if (outcome in OUTCOMES)
      assert.ok(
        rows.every(row => row[4] === OUTCOMES[outcome]),
        `the filter "${outcome}"`,
      )
    else {
      const marked = await page.$$eval('.table .evidence, .table .impossible', ({ length }) => length)
      assert.equal(marked, rows.length, 'operations of the finding are marked')
    }
  }
}

/** What a column sorts by, from the text of a cell. */
const number = text => (text === 'no end' ? Infinity : Number.parseFloat(text.replace(/^(?:to )?#?/, '')))
const SORTED = { time: number, took: number }

async function checkSorting(page) {
  const buttons = await page.$$('.header [role=columnheader] button')
  for (const [column, button] of [...buttons.entries()].toReversed()) {
    const name = (await button.evaluate(({ textContent }) => textContent)).trim().split(' ')[0]
    for (const isDescending of [false, true]) {
      await button.click()
      await settle(page)
      const values = (await rowsOf(page)).map(row => (SORTED[name] ?? String)(row[column]))
      const sorted = values.toSorted((a, b) => (a === b ? 0 : a < b !== isDescending ? -1 : 1))
      assert.deepEqual(values, sorted, `a click on "${name}" sorts by it${isDescending ? ', another backwards' : ''}`)
    }
  }
  await buttons[0].click()
}

/** A long table has pages. */
async function checkPages(page) {
  const count = await page.$eval('.table', table => Number(table.getAttribute('aria-rowcount')))
  const has = row => page.$(`.table [aria-rowindex="${row}"]`)
  if ((await has(count)) !== null) return
  await page.click('#operations .scroll button:last-child')
  await settle(page)
  assert.ok((await has(2)) === null && (await has(102)) !== null, 'a button shows the next operations')
  await page.click('#operations .scroll button:first-child')
  await settle(page)
  assert.ok((await has(2)) !== null, 'and another the first ones again')
}

async function checkWhatIf({ page }) {
  await openTab(page, 'what-if')
  const variants = await page.$$('#what-if-runs input[type=radio]')
  if (variants.length === 0) return 'skipped'
  for (const variant of variants.slice(0, 3)) {
    await variant.click()
    await settle(page)
    const isChosen = radio =>
      radio.closest('.chosen') !== null && document.querySelectorAll('.side-by-side tbody tr').length > 0
    assert.ok(await variant.evaluate(isChosen), 'a choice shows its run beside the failing run')
  }
  const chosen = () => page.$$eval('#what-if-runs input', radios => radios.findIndex(({ checked }) => checked))
  const before = await chosen()
  if (variants.length > 1) {
    await eventually(page, number => location.hash.endsWith(`without=${number}`), 'the address has it', before + 1)
    await page.reload()
    await eventually(page, () => document.documentElement.dataset.ready !== undefined, 'it is ready')
    assert.equal(await chosen(), before, 'the choice outlasts a reload')
    // The reload has also cleared the list of the controls that were used.
    await page.click('#what-if-runs input[type=radio]')
    await eventually(page, () => location.hash.endsWith('without=1'), 'another run can be chosen after the reload')
  }
  const folded = await page.$('.folded button')
  if (folded === null) return undefined
  const rows = (await page.$$('.side-by-side tbody tr')).length
  await folded.click()
  const isLonger = count => document.querySelectorAll('.side-by-side tbody tr').length > count
  return eventually(page, isLonger, 'events that are the same unfold', rows)
}

/** Looks at the page while it is being printed. */
async function checkPrinting({ page }) {
  await page.evaluate(() =>
    addEventListener('beforeprint', () => {
      const isSeen = element => element.checkVisibility({ contentVisibilityAuto: true })
      window.printed = {
        closed: document.querySelectorAll('details:not([open])').length,
        explorer: [...document.querySelectorAll('.explorer, #operations')].filter(isSeen).length,
        story: [...document.querySelectorAll('.story, #environment, [data-time]')].every(isSeen),
      }
    }),
  )
  const closed = await page.$$eval('details:not([open])', details => details.length)
  await page.emulateMediaType('print')
  await page.pdf({ format: 'A4' })
  const printed = await page.evaluate(() => window.printed)
  assert.deepEqual(printed, { closed: 0, explorer: 0, story: true }, 'print shows all details and no explorer')
  assert.equal(await page.$$eval('details:not([open])', details => details.length), closed, 'details close again')
}

/** What the page must say without JavaScript. */
async function checkWithoutScript({ page }) {
  const text = await page.evaluate(() => document.body.innerText)
  const title = await page.evaluate(() => document.querySelector('h1')?.innerText ?? '')
  assert.ok(title.length > 10, 'the verdict')
  for (const [what, selector] of [
    ['the guarantee and the cause', '.promise, #cause > p'],
    ['the story', '.story li'],
    ['the input', '#input li'],
    ['the logs', '#logs tbody tr'],
    ['the key events', '.static tbody tr'],
    ['the command', '#command'],
  ]) {
    const seen = await page.$$eval(selector, elements => elements.map(({ innerText }) => innerText))
    assert.ok(seen.length > 0 && seen.every(one => one !== '' && text.includes(one.slice(0, 20))), what)
  }
  const dead = await page.$$eval('button', buttons => buttons.filter(button => button.checkVisibility()).length)
  assert.equal(dead, 0, 'no button that does nothing')
}

/** Runs in the page. @returns the words of table cells that are broken across lines, although they are short */
function brokenWords() {
  const cells = [...document.querySelectorAll('td, th')].filter(cell => cell.checkVisibility())
  return cells.flatMap(cell => {
    const texts = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT)
    const broken = []
    for (let text = texts.nextNode(); text !== null; text = texts.nextNode())
      for (const { 0: word, index } of text.data.matchAll(/(?<!\S)[a-z]{2,12}(?!\S)/g)) {
        const range = new Range()
        range.setStart(text, index)
        range.setEnd(text, index + word.length)
        if (range.getClientRects().length > 1) broken.push(word)
      }
    return broken
  })
}

async function checkNarrow({ page }) {
  assert.deepEqual(await page.evaluate(brokenWords), [], 'no table breaks its words')
  const findWide = () => {
    const room = document.documentElement.clientWidth
    if (document.documentElement.scrollWidth <= room) return []
    return [...document.querySelectorAll('body *')]
      .filter(element => element.getBoundingClientRect().right > room + 1)
      .slice(0, 4)
      .map(element => `${element.tagName}.${element.className}#${element.id}`)
  }
  assert.deepEqual(await page.evaluate(findWide), [], 'nothing is wider than the screen')
  await page.evaluate(() => {
    for (const details of document.querySelectorAll('details')) details.open = true
  })
  assert.deepEqual(await page.evaluate(findWide), [], 'nothing is wider than the screen with all details open')
  for (const id of await page.$$eval('.panel', panels => panels.map(panel => panel.id))) {
    await openTab(page, id)
    assert.deepEqual(await page.evaluate(findWide), [], `nothing in ${id} is wider than the screen`)
    assert.deepEqual(await page.evaluate(brokenWords), [], `no table in ${id} breaks its words`)
  }
}

const wideElement = onceBuilt(`const box = document.createElement('div'); box.textContent = 'wide'
  box.style.width = '500px'; document.querySelector('main').append(box)`)

export const COPYING = { name: 'copy buttons', run: checkCopying, broken: deafTo(['click']) }

export const OPERATIONS = {
  name: 'search, filter and sort operations',
  run: checkOperations,
  broken: deafTo(['input']),
  kinds: BOTH,
}

export const PAGE = [
  COPYING,
  { name: 'light and dark', run: checkColours, broken: deafTo(['click']), kinds: ALL },
  OPERATIONS,
  { name: 'copy a command', run: checkCommands, broken: deafTo(['click']), kinds: ['campaign'] },
  { name: 'what if', run: checkWhatIf, broken: deafTo(['change']) },
  { name: 'printing', run: checkPrinting, broken: deafTo(['beforeprint']), isChromiumOnly: true, kinds: BOTH },
  {
    name: 'without JavaScript',
    run: checkWithoutScript,
    options: { hasScript: false },
    broken: page => page.replace(/<ol class="story">[^]*?<\/ol>/, ''),
    isChromiumOnly: true,
  },
]

export const NARROW = {
  name: 'no sideways scrolling on a phone',
  run: checkNarrow,
  options: { size: PHONE },
  broken: wideElement,
  kinds: ALL,
}
