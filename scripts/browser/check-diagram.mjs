/** Checks of the diagram: its filters, what hovering and clicking tell, and the panels that depend on the cursor. */
import assert from 'node:assert/strict'
import { deafTo } from './break-page.mjs'
import { eventually, openTab, settle } from './open-page.mjs'

const drawn = page => page.evaluate(() => window.drawn)
const isMessage = ([x0, y0, x1, y1]) => Math.abs(y1 - y0) > 12 && Math.abs(x1 - x0) > 0.01

/** Moves the mouse to a place of the diagram. @returns what the page tells of it */
async function hintAt(page, x, y) {
  const { left, top } = await page.$eval('.canvas canvas', canvas => {
    canvas.scrollIntoView({ block: 'nearest' })
    const { left, top } = canvas.getBoundingClientRect()
    return { left, top }
  })
  await page.mouse.move(left + x, top + y)
  return page.evaluate(
    () => new Promise(done => setTimeout(() => done(document.querySelector('.hint')?.textContent ?? ''), 20)),
  )
}

const middleOf = ([x0, y0, x1, y1], part = 0.5) => [x0 + (x1 - x0) * part, y0 + (y1 - y0) * part]

/** What is told of up to ten messages that are drawn. */
async function messageHints(page) {
  const lines = (await drawn(page)).lines.filter(isMessage)
  const stride = Math.ceil(lines.length / 10)
  const hints = []
  for (const line of lines.filter((_, index) => index % stride === 0)) hints.push(await hintAt(page, ...middleOf(line)))
  // Where two things cross, the event is told.
  return hints.filter(hint => / from .* to /.test(hint))
}

async function checkFilters({ page }) {
  const all = (await drawn(page)).lines.filter(isMessage).length
  const apis = await page.$$eval('[aria-label="Request"] option', options => options.map(({ value }) => value))
  assert.ok(apis.length > 2, 'there are requests to choose from')
  await page.click('.zoom button:nth-child(3)')
  for (const api of ['Fetch', 'Produce'].filter(name => apis.includes(name))) {
    await page.select('[aria-label="Request"]', api)
    await settle(page)
    const hints = await messageHints(page)
    const others = hints.filter(hint => !hint.startsWith(api))
    assert.deepEqual(others, [], `only ${api} is drawn`)
  }
  await page.select('[aria-label="Request"]', '')
  const partitions = await page.$$eval('[aria-label="Partition"] option', options => options.map(({ value }) => value))
  await page.select('[aria-label="Partition"]', partitions.find(name => name.startsWith('__')) ?? partitions[1])
  await settle(page)
  assert.notEqual((await drawn(page)).lines.filter(isMessage).length, all, 'another partition has other messages')
  await page.select('[aria-label="Partition"]', '')
  await settle(page)
  assert.equal((await drawn(page)).lines.filter(isMessage).length, all, 'all partitions, as at first')
  await checkHosts(page)
  await checkRoutine(page)
}

/** Opens the menu, clicks the label, and closes the menu with Escape. */
async function clickLabel(page, text) {
  await page.click('.filters summary')
  const label = await page.evaluateHandle(
    wanted => [...document.querySelectorAll('.filters label')].find(({ textContent }) => textContent.trim() === wanted),
    text,
  )
  await label.asElement().click()
  await page.keyboard.press('Escape')
  assert.equal(await page.$('.filters[open]'), null, 'Escape closes the menu')
}

async function checkScale({ page }) {
  const isToScale = wanted => (document.querySelector('.scale').textContent === '') === wanted
  for (const wanted of [true, false]) {
    await clickLabel(page, 'to scale')
    await eventually(page, isToScale, `the diagram is ${wanted ? '' : 'not '}to scale`, wanted)
  }
}

async function checkHosts(page) {
  const shown = () => page.$$eval('.hosts .host b', names => names.map(({ textContent }) => textContent))
  const before = await shown()
  await clickLabel(page, before[0])
  await eventually(page, name => !document.querySelector('.hosts').textContent.includes(name), 'a host goes', before[0])
  assert.deepEqual(await shown(), before.slice(1), 'only that host is hidden')
  await page.click('.filters summary')
  await page.click('.host-choice button')
  await settle(page)
  const all = await page.$$eval('.host-choice label', labels => labels.map(({ textContent }) => textContent.trim()))
  assert.deepEqual(await shown(), all, 'all hosts have a row')
  await page.click('.filters summary')
}

async function checkRoutine(page) {
  const before = (await drawn(page)).bundled
  await clickLabel(page, 'all messages')
  await eventually(page, points => window.drawn.bundled > points, 'there are more messages', before)
  await clickLabel(page, 'all messages')
  await eventually(page, points => window.drawn.bundled === points, 'as many messages as before', before)
}

async function checkPointer({ page }) {
  const { dots, lines } = await drawn(page)
  const width = await page.$eval('.canvas canvas', canvas => canvas.clientWidth)
  const dot = dots.findLast(({ x }) => x > 5 && x < width - 5)
  const told = await hintAt(page, dot.x, dot.y)
  assert.match(told, /^\d[\d.,]* (?:s|ms)\s+\S+ ./, 'hovering over an event tells its time, host and words')
  await page.mouse.down()
  await page.mouse.up()
  const [time] = told.split('  ')
  await eventually(
    page,
    wanted => document.querySelector('.now > time').textContent === wanted,
    'the cursor is there',
    time,
  )
  for (const line of lines.filter(isMessage)) {
    const hint = await hintAt(page, ...middleOf(line))
    if (!/ from .* to /.test(hint)) continue
    await page.mouse.down()
    await page.mouse.up()
    await eventually(page, () => /&m=\d+/.test(location.hash), 'the address names the chosen message')
    const title = hint.split('\n')[0]
    const isNamed = wanted => document.querySelector('.exchange').textContent.includes(wanted)
    await eventually(page, isNamed, `the chosen message is named: ${title}`, title)
    const isShown = () => (document.querySelector('.message pre')?.textContent.length ?? 0) > 1
    return eventually(page, isShown, 'the body of the message')
  }
  assert.fail('no message can be pointed at')
}

/** Follows the chain of the decisive step to its last link. */
async function checkWhy({ page }) {
  const link = await page.$eval('.causes li:last-child a', ({ hash }) => hash)
  await page.click('.causes li:last-child a')
  const isSelected = hash => document.querySelector('.story [aria-current]').hash === hash
  await eventually(page, isSelected, 'a cause leads to its step', link)
}

/** A valid run opens at its beginning, when logs are empty. */
async function goToEnd(page) {
  await openTab(page, 'logs')
  const { x, y, width, height } = await (await page.$('.slider input')).boundingBox()
  await page.mouse.click(x + width - 3, y + height / 2)
  await settle(page)
}

async function checkPanels({ page }) {
  await goToEnd(page)
  const sizeOf = () => page.$eval('.partitions', panel => panel.textContent.length)
  const heads = await page.$$('.partitions .head')
  // The last one lists the internal partitions, or shows the replicas.
  for (const button of new Set([...heads.slice(0, 2), heads.at(-1)])) {
    const before = await sizeOf()
    await button.click()
    await settle(page)
    assert.notEqual(await sizeOf(), before, 'a click opens or closes a partition')
    await button.click()
  }
  assert.ok(await hasRecords(page), 'a log of a replica has records')
  assert.doesNotMatch(await page.$eval('.logs', logs => logs.textContent), /v\d+\|/, 'cells have no raw payloads')
  const cluster = () => page.$eval('.cluster', panel => panel.textContent)
  const before = await cluster()
  await page.click('.cluster .fold')
  await settle(page)
  assert.notEqual(await cluster(), before, 'a click opens or closes the quorum')
}

/** Opens partitions, also those in lists that are closed at first, until one shows a record in its logs. */
async function hasRecords(page) {
  while ((await page.$('.logs .cell')) === null) {
    const closed = await page.$('.partitions [aria-expanded=false]')
    if (closed === null) return false
    await closed.click()
    await settle(page)
  }
  return true
}

/** Logs that are longer than the room for them. */
async function checkScrolledLogs({ page }) {
  await goToEnd(page)
  await eventually(page, () => document.querySelector('.scroll') !== null, 'at the end the logs are long')
  const shown = () => page.$eval('.scroll span', ({ textContent }) => textContent)
  const before = await shown()
  for (const [place, opposite] of [
    [':first-child', ':last-child'],
    [':last-child', ':first-child'],
  ]) {
    const isEnabled = await page.$eval(`.scroll button${place}`, ({ disabled }) => !disabled)
    if (!isEnabled) continue
    await page.click(`.scroll button${place}`)
    const isOther = text => document.querySelector('.scroll span').textContent !== text
    await eventually(page, isOther, 'other offsets', before)
    const [first] = (await shown()).match(/\d+/)
    const column = await page.$eval('.logs th[scope=col]', ({ textContent }) => textContent)
    assert.equal(column, `offset ${first}`, 'the table begins with the offset that is told')
    await page.click(`.scroll button${opposite}`)
  }
}

/** For a plan with more faults than the list shows at first. */
async function checkFaults({ page }) {
  const more = await page.$('ul.faults + details > summary')
  if (more === null) return 'skipped'
  const shown = () => page.$$eval('ul.faults li', faults => faults.filter(one => one.checkVisibility()).length)
  const [before, rest] = [await shown(), await more.evaluate(({ textContent }) => parseInt(textContent))]
  await more.click()
  assert.equal(await shown(), before + rest, 'a click shows the other faults')
}

export const FAULTS = {
  name: 'a long list of faults',
  run: checkFaults,
  broken: `addEventListener('click', event => event.preventDefault(), true)`,
}
export const LOGS = { name: 'logs that are longer than the page', run: checkScrolledLogs, broken: deafTo(['click']) }
export const PANELS = { name: 'partitions and their logs', run: checkPanels, broken: deafTo(['click']) }
const SCALE = { name: 'to scale', run: checkScale, broken: deafTo(['change']), kinds: ['run', 'history'] }
export const DIAGRAM = [
  { name: 'filters', run: checkFilters, broken: deafTo(['change']) },
  { name: 'pointing at events and messages', run: checkPointer, broken: deafTo(['pointermove']) },
  { name: 'why did this happen', run: checkWhy, broken: deafTo(['click']) },
  PANELS,
  SCALE,
]
