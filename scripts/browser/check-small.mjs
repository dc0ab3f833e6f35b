/** Reads a report in a window of 360 px, and uses it with the keyboard alone. */
import assert from 'node:assert/strict'
import { deafTo, onceBuilt } from './break-page.mjs'
import { eventually, openTab, settle } from './open-page.mjs'

const SMALL = { width: 360, height: 640 }

/** Runs in the page. @returns the elements of the open tab whose text is cut */
function cutElements() {
  const isCut = one => one.scrollWidth > one.clientWidth + 1 && getComputedStyle(one).overflowX === 'hidden'
  // A caption is only for screen readers, and the command has a button that copies it.
  const all = document.querySelectorAll('.panel:not([hidden]) :not(caption, #what-if-command)')
  return [...all].filter(one => one.checkVisibility() && isCut(one))
}

/** Presses Enter on the control around the element, and expects its whole text somewhere in the tab. */
async function openByKeyboard(page, element) {
  const { text, isFocused } = await element.evaluate(one => {
    const control = one.closest('button')
    control?.focus()
    return { text: one.textContent, isFocused: control?.tabIndex === 0 && document.activeElement === control }
  })
  assert.ok(isFocused, `"${text}" is cut, and takes no focus`)
  await page.keyboard.press('Enter')
  const isWhole = () => {
    const [whole] = document.activeElement.closest('[title]').title.split('\n')
    const opened = [...document.querySelectorAll('.panel:not([hidden]) pre')]
    return opened.some(one => one.textContent.includes(whole) && one.scrollWidth <= one.clientWidth)
  }
  await eventually(page, isWhole, `Enter opens "${text}"`)
  await page.keyboard.press('Enter')
}

async function checkValues({ page }) {
  await page.$$eval('aside a.step', steps => steps.at(-1)?.click())
  for (const id of await page.$$eval('.panel', panels => panels.map(panel => panel.id))) {
    await openTab(page, id)
    const cut = await (await page.evaluateHandle(cutElements)).getProperties()
    // A short value opens too, with its producer and its time.
    const record = await page.$(`#${id} .cell span`)
    for (const element of [...cut.values(), ...(record === null ? [] : [record])]) await openByKeyboard(page, element)
    const isBesideEpoch = value => value.nextElementSibling?.offsetLeft > value.offsetLeft + value.offsetWidth
    for (const element of cut.values()) assert.ok(!(await element.evaluate(isBesideEpoch)), 'a value is cut last')
  }
}

function isFocusInView() {
  const { top, bottom } = document.activeElement.getBoundingClientRect()
  return document.activeElement !== document.body && bottom > 0 && top < innerHeight
}

const isSelected = hash => document.querySelector('.story [aria-current]')?.hash === hash

/** @returns the fragment of the link */
async function follow(page, selector) {
  const hash = await page.$$eval(selector, links => {
    links.at(-1).focus()
    return links.at(-1).hash
  })
  await page.keyboard.press('Enter')
  await eventually(page, isSelected, `Enter selects ${hash}`, hash)
  await settle(page)
  assert.ok(await page.evaluate(isFocusInView), `the focus is in view after Enter on ${selector}`)
  return hash
}

async function checkFocus({ page }) {
  await follow(page, 'aside li:first-child > a.step')
  let last = await follow(page, 'aside a.step')
  // A fault and an input follow from no other step.
  while ((await page.$('.causes a')) === null) last = await follow(page, `aside li:has(+ li > [href="${last}"]) > a`)
  const first = await follow(page, '.causes li:nth-child(2) a')
  assert.notEqual(first, last, '"Why" leads to another step')
  await page.evaluate(() => history.back())
  await eventually(page, isSelected, 'Back returns along the link of "Why"', last)
}

async function checkScrollingKeys({ page }) {
  await page.evaluate(() => scrollTo(0, 0))
  await settle(page)
  await page.keyboard.press(' ')
  await eventually(page, () => scrollY > 0, 'Space scrolls while the diagram is out of view')
  assert.equal(await page.$('.transport .pause'), null, 'and does not play the run')
  if ((await page.$('#picture')) === null) return
  await openTab(page, 'picture')
  await page.focus('.picture')
  await page.keyboard.press('ArrowRight')
  await eventually(page, () => document.querySelector('.picture').scrollLeft > 0, 'an arrow key scrolls the picture')
}

/** Runs in the page. @returns the text around each number whose unit is on the next line, or may wrap to it */
function breakableUnits() {
  const isInline = one => ['inline', 'contents'].includes(getComputedStyle(one).display)
  const blockOf = one => (isInline(one) ? blockOf(one.parentElement) : one)
  // A number and its unit may be in different nodes.
  const blocks = new Map()
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const block = blockOf(node.parentElement)
    if (!block.checkVisibility() || node.parentElement.closest('svg, select') !== null) continue
    if (!blocks.has(block)) blocks.set(block, [])
    for (let at = 0; at < node.length; at++) blocks.get(block).push({ node, at })
  }
  const boxOf = ({ node, at }) => {
    const range = new Range()
    range.setStart(node, at)
    range.setEnd(node, at + 1)
    return range.getBoundingClientRect()
  }
  const beforeUnit = /(?<=\b\d+) (?=(?:[mµ]?s|min|h|(?:second|minute|hour|day|byte)s?|[kKMG]i?B|%)(?!\.?\w))/g
  return [...blocks.values()].flatMap(letters => {
    const text = letters.map(({ node, at }) => node.data[at]).join('')
    const canBreak = ({ index }) =>
      getComputedStyle(letters[index].node.parentElement).textWrapMode !== 'nowrap' ||
      boxOf(letters[index + 1]).top > boxOf(letters[index - 1]).bottom - 1
    return [...text.matchAll(beforeUnit)]
      .filter(canBreak)
      .map(({ index }) => text.slice(Math.max(0, index - 30), index + 8))
  })
}

async function checkUnits({ page }) {
  const found = new Set()
  const look = async () => {
    await page.$$eval('details', all => all.forEach(one => (one.open = true)))
    await settle(page)
    for (const text of await page.evaluate(breakableUnits)) found.add(text)
  }
  await look()
  for (const step of await page.$$('aside a.step')) {
    await step.evaluate(one => one.click())
    await look()
  }
  for (const id of await page.$$eval('.panel', panels => panels.map(panel => panel.id))) {
    await openTab(page, id)
    await look()
  }
  assert.deepEqual([...found], [], 'no number can break from its unit')
}

const small = (name, run, broken) => ({ name: `at 360 px, ${name}`, run, options: { size: SMALL }, broken })

export const VALUES = small('every value is whole or opens by keyboard', checkValues, deafTo(['click']))
const looseUnit = onceBuilt(`document.querySelector('main').append('after 36', ' s')`)
export const UNITS = {
  ...small('no number breaks from its unit', checkUnits, looseUnit),
  kinds: ['run', 'history', 'campaign'],
  isChromiumOnly: true,
}
export const KEYBOARD = [
  VALUES,
  small('the focus stays in view, and Back retraces "Why"', checkFocus, deafTo(['click', 'hashchange'])),
  small('keys scroll', checkScrollingKeys, `addEventListener('keydown', event => event.preventDefault(), true)`),
]
