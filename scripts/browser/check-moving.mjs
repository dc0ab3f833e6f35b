/** Checks of moving through time: keys, buttons above the diagram, links, the story. */
import assert from 'node:assert/strict'
import { deafTo } from './break-page.mjs'
import { distanceToNext } from './drawing.mjs'
import { eventually, openTab, PHONE, settle } from './open-page.mjs'

/** Where the reader is. */
const placeOf = page =>
  page.evaluate(() => ({
    moment: Number(document.querySelector('.slider input').value),
    last: Number(document.querySelector('.slider input').max),
    step: [...document.querySelectorAll('a.step')].findIndex(step => step.hasAttribute('aria-current')),
    address: location.hash,
  }))

const reach = (page, moment, what) =>
  eventually(page, wanted => Number(document.querySelector('.slider input').value) === wanted, what, moment)

/** Tries what moves the cursor. `press` does one action, by its key or its button. */
async function checkSteps(page, press) {
  const steps = await page.$$eval('aside a.step', links => links.map(link => link.matches('.decisive')))
  const last = steps.length - 1
  const opening = steps.includes(true) ? steps.indexOf(true) : last
  assert.equal((await placeOf(page)).step, opening, 'the cursor starts at the decisive step')
  for (const _ of steps) await press('storyNext')
  await settle(page)
  const start = await placeOf(page)
  await press('back')
  await reach(page, start.moment - 1, 'the previous event')
  await press('next')
  await reach(page, start.moment, 'the next event')
  for (const _ of steps) await press('storyNext')
  for (const [action, wanted] of [
    ['storyBack', last],
    ['storyNext', last + 1],
  ]) {
    await press(action)
    const isThere = number => document.querySelector('a.step[aria-current]')?.hash === `#step=${number}`
    await eventually(page, isThere, `${action} reaches step ${wanted}`, wanted)
  }
  await checkPlaying(page, press, start.moment)
}

/** A short story may end before a slow machine looks, so the page itself notes the moments at which it runs. */
async function checkPlaying(page, press, last) {
  await page.evaluate(() => {
    window.played = []
    const note = () => {
      const isPlaying = document.querySelector('.transport .pause') !== null
      if (isPlaying) window.played.push(Number(document.querySelector('.slider input').value))
    }
    new MutationObserver(note).observe(document.querySelector('.explorer'), { subtree: true, attributes: true })
  })
  await press('play')
  const begins = end => window.played.some(moment => moment < end)
  await eventually(page, begins, 'playing begins anew at the first step', last)
  const isLong = await page.evaluate(end => end - Math.min(...window.played) > 5, last)
  if (isLong) {
    await eventually(page, () => new Set(window.played).size > 2, 'it goes on')
    await press('play')
  }
  const stops = () => document.querySelector('.transport .play') !== null
  await eventually(page, stops, isLong ? 'it pauses' : 'it stops at the end of the story')
}

async function checkZoom(page, press) {
  const distance = () => page.evaluate(distanceToNext)
  /** Waits until it has grown (1), shrunk (-1), or is the same as before (0). */
  const changes = async (sign, before, what) => {
    const isChanged = async () => {
      const by = (await distance()) - before
      return sign === 0 ? Math.abs(by) < 1 : by * sign > 0.5
    }
    for (let time = 0; time < 60; time++) {
      if (await isChanged()) return
      await settle(page)
    }
    assert.fail(`never seen: ${what}`)
  }
  const whole = await distance()
  await press('fit')
  await press('closer')
  await changes(1, whole, 'closer: events stand further apart')
  const close = await distance()
  await press('away')
  await changes(-1, close, 'away: events stand closer together')
  await press('away')
  await press('away')
  await press('fit')
  await changes(0, whole, 'fit: the whole story, as at first')
}

const KEYS = { back: 'ArrowLeft', next: 'ArrowRight', play: ' ', closer: '+', away: '-', fit: 'f' }

async function pressKey(page, action) {
  if (!action.startsWith('story')) return page.keyboard.press(KEYS[action])
  await page.keyboard.down('Shift')
  await page.keyboard.press(action === 'storyBack' ? 'ArrowLeft' : 'ArrowRight')
  await page.keyboard.up('Shift')
}

async function pressButton(page, action) {
  const zoom = ['away', 'closer', 'fit'].indexOf(action) + 1
  const [group, nth] = zoom > 0 ? ['.zoom', zoom] : ['.transport', TRANSPORT.indexOf(action) + 1]
  await page.click(`${group} button:nth-child(${nth})`)
}

const TRANSPORT = ['storyBack', 'back', 'play', 'next', 'storyNext']

async function checkKeys({ page }) {
  await checkSteps(page, action => pressKey(page, action))
  await checkZoom(page, action => pressKey(page, action))
  await page.keyboard.press('?')
  await eventually(page, () => document.querySelector('dialog[open]') !== null, '? shows the keys')
  await page.keyboard.press('Escape')
  await eventually(page, () => document.querySelector('dialog') === null, 'Escape closes the keys')
  const before = await placeOf(page)
  await page.keyboard.press('/')
  await eventually(page, () => document.activeElement.id === 'find', '/ goes to the search')
  await page.keyboard.type('f ?+')
  await page.keyboard.press('ArrowLeft')
  assert.equal(await page.$eval('#find', field => field.value), 'f ?+', 'letters go into the search')
  assert.equal((await placeOf(page)).moment, before.moment, 'the cursor stays while the reader types')
}

async function checkButtons({ page }) {
  await checkSteps(page, action => pressButton(page, action))
  await checkZoom(page, action => pressButton(page, action))
  await page.click('.zoom [title^="Keys"]')
  await eventually(page, () => document.querySelector('dialog[open]') !== null, 'the button ? shows the keys')
  await page.click('dialog button')
  await eventually(page, () => document.querySelector('dialog') === null, 'Close closes the keys')
  assert.equal(await page.evaluate(() => document.activeElement.title), 'Keys (?)', 'the focus returns to the button')
  const { left, top, width, height } = await page.$eval('.slider input', slider => {
    const { left, top, width, height } = slider.getBoundingClientRect()
    return { left, top, width, height }
  })
  await page.mouse.click(left + width / 2, top + height / 2)
  const { last } = await placeOf(page)
  const isMiddle = end => Math.abs(Number(document.querySelector('.slider input').value) - end / 2) <= end / 20 + 1
  await eventually(page, isMiddle, 'a click into the middle of the slider goes there', last)
}

/** The selected step and the open tab. */
const shownOn = page =>
  page.evaluate(() => [
    document.querySelector('a.step[aria-current]')?.hash,
    document.querySelector('[role=tab][aria-selected=true]')?.id,
  ])

async function checkLinks({ page, open }) {
  const opening = await shownOn(page)
  const entries = await page.evaluate(() => history.length)
  const isAt = link => document.querySelector('a.step[aria-current]')?.hash === link
  for (const link of ['#step=2', '#step=1']) await page.click(`a.step[href="${link}"]`)
  await openTab(page, 'logs')
  const address = opening[1] ? '#step=1&tab=logs' : '#step=1'
  await eventually(page, wanted => location.hash === wanted, 'the address has the step and the tab', address)
  const moved = await shownOn(page)
  assert.equal(await page.evaluate(() => history.length), entries + 1, 'all steps share one entry of the history')
  await page.evaluate(() => history.back())
  await eventually(page, isAt, 'back leads to the opening step', opening[0])
  assert.deepEqual(await shownOn(page), opening, 'back leads to the opening tab')
  await page.evaluate(() => history.forward())
  await eventually(page, isAt, 'forward leads on', '#step=1')

  const linked = await open({ hash: address, size: PHONE })
  await settle(linked)
  assert.deepEqual(await shownOn(linked), moved, 'a shared link shows the same step and tab')
  const top = await linked.$eval('.controls', controls => controls.getBoundingClientRect().top)
  assert.ok(top >= 0 && top < PHONE.height / 2, 'on a phone it opens at the diagram')
  await linked.close()
  for (const hash of ['#t=', '#step=999&tab=none', '#t=999999999999999', '#t=5&m=999999999', '#t=%F0%9F', '#none']) {
    const odd = await open({ hash })
    assert.deepEqual(odd.complaints, [], `opened with ${hash}`)
    assert.ok((await placeOf(odd)).moment >= 0, `opened with ${hash}`)
    await odd.close()
  }
}

/** Kinds of pages with a diagram. */
export const BOTH = ['run', 'history']

export const MOVING = [
  { name: 'keys', run: checkKeys, broken: deafTo(['keydown']), kinds: BOTH },
  { name: 'buttons above the diagram', run: checkButtons, broken: deafTo(['click']), kinds: BOTH },
  { name: 'links to moments, back and forward', run: checkLinks, broken: deafTo(['hashchange']), kinds: BOTH },
]
